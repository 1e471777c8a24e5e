// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"bufio"
	"context"
	"encoding/binary"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/godbus/dbus/v5"

	"github.com/quorate/quorate/agents"
)

// serveProperties imitates systemd's private D-Bus socket for a single unit. The map holds the unit's
// properties by interface name. Requests for properties and processes are answered, and all other methods
// return an empty reply.
func serveProperties(conn net.Conn, properties map[string]map[string]any, processes []process) {
	in := bufio.NewReader(conn)
	for _, reply := range []string{"REJECTED EXTERNAL\r\n", "OK 0123456789abcdef0123456789abcdef\r\n"} {
		_, _ = in.ReadString('\n')
		_, _ = conn.Write([]byte(reply))
	}
	_, _ = in.ReadString('\n') // BEGIN
	for {
		call, err := dbus.DecodeMessage(in)
		if err != nil {
			return
		}
		reply := dbus.Message{Type: dbus.TypeMethodReply, Headers: map[dbus.HeaderField]dbus.Variant{
			dbus.FieldReplySerial: dbus.MakeVariant(call.Serial()),
		}}
		if call.Headers[dbus.FieldMember].Value() == "GetAll" {
			all := map[string]dbus.Variant{}
			for name, v := range properties[strings.TrimPrefix(call.Body[0].(string), "org.freedesktop.systemd1.")] {
				all[name] = dbus.MakeVariant(v)
			}
			reply.Body, reply.Headers[dbus.FieldSignature] = []any{all}, dbus.MakeVariant(dbus.SignatureOf(all))
		}
		if call.Headers[dbus.FieldMember].Value() == "GetUnitProcesses" {
			reply.Body, reply.Headers[dbus.FieldSignature] = []any{processes}, dbus.MakeVariant(dbus.SignatureOf(processes))
		}
		_ = reply.EncodeTo(conn, binary.LittleEndian)
	}
}

// A joblessBus reads the state of a unit over D-Bus. It reports every job as done without running the job.
type joblessBus struct{ *bus }

func (joblessBus) job(context.Context, string, string) (string, error) { return "done", nil }
func (joblessBus) busy(context.Context, string) (bool, error)          { return false, nil }

// This test checks that a failed unit is not reported as stopped while it has processes that systemd should have ended.
// systemd stops waiting for a service's processes if they survive SIGKILL or if the service has SendSIGKILL=no. The
// unit then enters the state "failed", but the result of the stop job is "done".
func TestUnitWithSurvivingProcessesIsNotReportedAsStopped(t *testing.T) {
	const group, mainPID = "/system.slice/web.service", uint32(200)
	main, child := []process{{PID: mainPID}}, []process{{PID: 201}}
	for name, tc := range map[string]struct {
		state, killMode, group string
		processes              []process
		stopped                bool
	}{
		"processes survive":            {"failed", "control-group", group, child, false},
		"mixed kill mode":              {"failed", "mixed", group, child, false},
		"child survives a clean stop":  {"inactive", "mixed", group, child, false},
		"no processes":                 {"failed", "control-group", group, nil, true},
		"no control group":             {"failed", "control-group", "", nil, true},
		"a spared child does not exit": {"failed", "process", group, child, false},
		"main process survives":        {"failed", "process", group, main, false},
		"nothing is killed":            {"inactive", "none", group, main, false},
		"only the main process exits":  {"inactive", "none", group, child, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				conn, err := dialWith(t.Context(), func(opts ...dbus.ConnOption) (*dbus.Conn, error) {
					client, server := net.Pipe()
					go serveProperties(server, map[string]map[string]any{
						"Unit":    {"LoadState": "loaded", "ActiveState": tc.state, "SubState": "failed"},
						"Service": {"KillMode": tc.killMode, "ControlGroup": tc.group, "ExecMainPID": mainPID, "ExecMainCode": int32(0)},
					}, tc.processes)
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
