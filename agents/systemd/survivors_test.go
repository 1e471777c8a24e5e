// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"bufio"
	"context"
	"encoding/binary"
	"math"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/godbus/dbus/v5"

	"github.com/quorate/quorate/agents"
)

// serveProperties answers as systemd does on its private socket. The map holds the properties of the
// only unit by interface name. All other methods succeed without a result.
func serveProperties(conn net.Conn, properties map[string]map[string]any) {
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
		_ = reply.EncodeTo(conn, binary.LittleEndian)
	}
}

// A joblessBus reads the state of a unit over D-Bus. Its jobs are done at once and change nothing.
type joblessBus struct{ *bus }

func (joblessBus) job(context.Context, string, string) (string, error) { return "done", nil }
func (joblessBus) busy(context.Context, string) (bool, error)          { return false, nil }

// If a service's processes survive SIGKILL, or if SendSIGKILL=no spares them, systemd gives up. The
// unit becomes "failed", and the result of the stop job is "done".
func TestFailedUnitIsNotStoppedWhileItsProcessesRun(t *testing.T) {
	for name, tc := range map[string]struct {
		killMode string
		tasks    uint64
		stopped  bool
	}{
		"processes survive":           {"control-group", 3, false},
		"mixed kill mode":             {"mixed", 1, false},
		"no processes":                {"control-group", 0, true},
		"no control group":            {"control-group", math.MaxUint64, true},
		"processes are meant to stay": {"process", 3, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				conn, err := dialWith(t.Context(), func(opts ...dbus.ConnOption) (*dbus.Conn, error) {
					client, server := net.Pipe()
					go serveProperties(server, map[string]map[string]any{
						"Unit":    {"LoadState": "loaded", "ActiveState": "failed", "SubState": "failed"},
						"Service": {"KillMode": tc.killMode, "TasksCurrent": tc.tasks},
					})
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
