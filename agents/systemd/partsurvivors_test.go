// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"bufio"
	"encoding/binary"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	sd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"

	"github.com/quorate/quorate/agents"
)

// answerForPart returns the reply of a fake systemd to a D-Bus call. In the fake, the unit web.service is inactive
// and has one part, main.service. That part has failed and still has the given processes.
func answerForPart(call *dbus.Message, killMode string, processes []process) any {
	path, _ := call.Headers[dbus.FieldPath].Value().(dbus.ObjectPath)
	switch call.Headers[dbus.FieldMember].Value() {
	case "GetUnitProcesses":
		return processes
	case "ListUnitsByNames":
		return []sd.UnitStatus{{Name: "main.service", LoadState: "loaded", ActiveState: "failed", Path: "/", JobPath: "/"}}
	case "GetAll":
		v := dbus.MakeVariant
		if strings.Contains(string(path), "/web") {
			return map[string]dbus.Variant{"LoadState": v("loaded"), "ActiveState": v("inactive"), "ConsistsOf": v([]string{"main.service"})}
		}
		return map[string]dbus.Variant{
			"LoadState": v("loaded"), "ActiveState": v("failed"), "KillMode": v(killMode), "ControlGroup": v("/system.slice/main.service"),
		}
	}
	return nil
}

func serveCalls(conn net.Conn, answer func(*dbus.Message) any) {
	in := bufio.NewReader(conn)
	for _, reply := range []string{"REJECTED EXTERNAL\r\n", "OK 0123456789abcdef0123456789abcdef\r\n", ""} {
		if _, _ = in.ReadString('\n'); reply != "" {
			_, _ = conn.Write([]byte(reply))
		}
	}
	for {
		call, err := dbus.DecodeMessage(in)
		if err != nil {
			return
		}
		reply := dbus.Message{Type: dbus.TypeMethodReply, Headers: map[dbus.HeaderField]dbus.Variant{
			dbus.FieldReplySerial: dbus.MakeVariant(call.Serial()),
		}}
		if body := answer(call); body != nil {
			reply.Body, reply.Headers[dbus.FieldSignature] = []any{body}, dbus.MakeVariant(dbus.SignatureOf(body))
		}
		_ = reply.EncodeTo(conn, binary.LittleEndian)
	}
}

// This test checks that a resource does not count as stopped while a dependent (PartOf=) unit still has processes.
// Processes can remain if they survive SIGKILL or if the dependent unit has SendSIGKILL=no. systemd stops waiting
// for such processes. The exception is a dependent unit with KillMode=process, whose child processes are meant to
// keep running.
func TestStopAndMonitorFailIfDependentUnitHasProcesses(t *testing.T) {
	for name, tc := range map[string]struct {
		killMode  string
		processes []process
		stopped   bool
	}{
		"processes survive":            {"control-group", []process{{PID: 201}}, false},
		"no processes":                 {"control-group", nil, true},
		"a spared child does not exit": {"process", []process{{PID: 201}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				conn, err := dialWith(t.Context(), func(opts ...dbus.ConnOption) (*dbus.Conn, error) {
					client, server := net.Pipe()
					go serveCalls(server, func(call *dbus.Message) any { return answerForPart(call, tc.killMode, tc.processes) })
					return dbus.NewConn(client, opts...)
				}, false)
				if err != nil {
					t.Fatal(err)
				}
				defer conn.disconnect()
				c, b := class(t, &fake{}), newBus()
				b.conn, c.mgr = conn, joblessBus{b}
				for action, exit := range map[string]agents.ExitCode{"stop": agents.OK, "monitor": agents.NotRunning} {
					if r := run(t, c, action); (r.Status == agents.StatusDone && r.Exit == exit) != tc.stopped {
						t.Errorf("%s: exit code %d, status %v: %s", action, r.Exit, r.Status, r.Reason)
					}
				}
			})
		})
	}
}
