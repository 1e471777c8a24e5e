// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vm

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

const (
	monitorTimeout = 5 * time.Minute // limits a monitor command, and the saving or loading of a guest's memory
	pollInterval   = 100 * time.Millisecond
)

// A monitorReply is a message of the QEMU Machine Protocol (QMP): an answer or an event.
type monitorReply struct {
	ID     string
	Return json.RawMessage
	Error  *struct{ Desc string }
	Event  string
	Data   struct{ Guest bool }
}

// readMonitor reads QEMU's messages until QEMU ends. It calls down if the guest is reset or switches itself off.
func (m *machine) readMonitor(down func(Cause)) {
	socket, cause := m.sockets[monitorSocket], Self
	for messages := json.NewDecoder(socket); ; {
		var r monitorReply
		switch err := messages.Decode(&r); {
		case err != nil:
			return
		case r.Event == "WATCHDOG":
			cause = Watchdog
		case r.Event == "SHUTDOWN" && r.Data.Guest:
			down(cause)
		case r.Event != "":
		case r.Return == nil && r.Error == nil: // the greeting
			fmt.Fprintln(socket, `{"execute": "qmp_capabilities", "id": "ready"}`)
		case r.ID == "ready":
			close(m.ready)
		default:
			select {
			case m.replies <- r:
			default: // the caller has given up
			}
		}
	}
}

// control runs a monitor command, and decodes its answer into result unless that is nil. Calls must not overlap.
func (m *machine) control(ctx context.Context, command string, arguments map[string]any, result any) error {
	ctx, cancel := context.WithTimeout(ctx, monitorTimeout)
	defer cancel()
	request := map[string]any{"execute": command}
	if arguments != nil {
		request["arguments"] = arguments
	}
	if _, err := receive(ctx, m, m.ready); err != nil {
		return fmt.Errorf("connect to QEMU's monitor: %w", err)
	}
	if err := json.NewEncoder(m.sockets[monitorSocket]).Encode(request); err != nil {
		return fmt.Errorf("send %s to QEMU: %w", command, err)
	}
	switch r, err := receive(ctx, m, m.replies); {
	case err != nil:
		return fmt.Errorf("wait for QEMU to answer %s: %w", command, err)
	case r.Error != nil:
		return fmt.Errorf("QEMU refused %s: %s", command, r.Error.Desc)
	case result != nil:
		return json.Unmarshal(r.Return, result)
	}
	return nil
}

// save writes the memory and device state of a paused guest to a file.
func (m *machine) save(ctx context.Context, file string) error {
	if err := m.control(ctx, "migrate-set-parameters", map[string]any{"max-bandwidth": 1 << 40}, nil); err != nil {
		return err
	}
	return m.migrate(ctx, "migrate", "cat >"+shellQuote(file))
}

// load reads what save wrote. The guest stays paused.
func (m *machine) load(ctx context.Context, file string) error {
	return m.migrate(ctx, "migrate-incoming", "cat "+shellQuote(file))
}

func shellQuote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }

func (m *machine) migrate(ctx context.Context, command, pipe string) error {
	ctx, cancel := context.WithTimeout(ctx, monitorTimeout)
	defer cancel()
	err := m.control(ctx, command, map[string]any{"uri": "exec:" + pipe}, nil)
	for err == nil {
		var migration struct{ Status string }
		err = m.control(ctx, "query-migrate", nil, &migration)
		switch migration.Status {
		case "completed":
			return nil
		case "failed":
			return fmt.Errorf("QEMU failed to run %s; check the free disk space", pipe)
		}
		time.Sleep(pollInterval)
	}
	return err
}
