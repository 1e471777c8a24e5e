// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"strings"
)

// A startState applies PCMK_node_start_state once for each start of the stack. The restart of a crashed controller must
// not apply it again, because that would stop the node's resources. A file under /run therefore records that it has
// been applied, until the controller exits for good or the machine reboots.
type startState struct {
	path string
	log  *slog.Logger
}

// standby returns the value that the node's attribute "standby" must get, or "" if the attribute must not change.
func (s startState) standby(setting string) string {
	if _, err := os.Stat(s.path); !errors.Is(err, fs.ErrNotExist) {
		return ""
	}
	switch strings.ToLower(setting) {
	case "standby":
		return "on"
	case "online":
		return "off"
	case "", "default":
	default:
		s.log.Warn("ignoring PCMK_node_start_state, which must be standby, online or default", "value", setting)
	}
	s.markDone() // A setting that is added later is meant for the next start of the stack.
	return ""
}

func (s startState) markDone() {
	if err := os.WriteFile(s.path, nil, 0o600); err != nil {
		s.log.Warn("cannot record the start of the stack; if the controller restarts, it applies PCMK_node_start_state again",
			"error", err.Error())
	}
}

// reset makes the next controller apply the setting.
func (s startState) reset() {
	if err := os.Remove(s.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.log.Warn("cannot record the stop of the stack; its next start ignores PCMK_node_start_state", "error", err.Error())
	}
}
