// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"net"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/godbus/dbus/v5"

	"github.com/quorate/quorate/agents"
)

// A switchingBus is a fake manager that reads the state of a unit over D-Bus but does not run jobs. A request for
// a job only sets the flag hasRunJob.
type switchingBus struct {
	joblessBus
	hasRunJob *atomic.Bool
}

func (b switchingBus) job(context.Context, string, string) (string, error) {
	b.hasRunJob.Store(true)
	return "done", nil
}

// stopWithProperties runs a stop action against a fake systemd and returns the result. The fake reports the first
// map of service properties until the stop job has run, and the second map afterward.
func stopWithProperties(t *testing.T, before, after map[string]any) agents.Result {
	t.Helper()
	var hasRunJob atomic.Bool
	answer := func(call *dbus.Message) any {
		switch call.Headers[dbus.FieldMember].Value() {
		case "GetUnitProcesses":
			return []process{}
		case "GetAll":
			properties, all := before, map[string]dbus.Variant{"LoadState": dbus.MakeVariant("loaded")}
			if hasRunJob.Load() {
				properties = after
			}
			for name, v := range properties {
				all[name] = dbus.MakeVariant(v)
			}
			return all
		}
		return nil
	}
	conn, err := dialWith(t.Context(), func(opts ...dbus.ConnOption) (*dbus.Conn, error) {
		client, server := net.Pipe()
		go serveCalls(server, answer)
		return dbus.NewConn(client, opts...)
	}, false)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.disconnect()
	c, b := class(t, &fake{}), newBus()
	b.conn, c.mgr = conn, switchingBus{joblessBus{b}, &hasRunJob}
	return c.Run(t.Context(), agents.Request{Type: "web", Action: "stop", Timeout: time.Second})
}

// This test checks that a stop fails if the service's main process is still running when the stop times out. The
// process runs outside the unit's control group. The stop must fail even if systemd has unloaded the unit and has
// thereby discarded the PID. The test uses its own process as the main process.
func TestStopFailsIfMainProcessOfUnloadedUnitSurvives(t *testing.T) {
	inState := func(active, sub string) map[string]any {
		return map[string]any{
			"ActiveState": active, "SubState": sub, "ExecMainCode": int32(0), "ExecMainPID": uint32(os.Getpid()),
			"ExecMainStartTimestampMonotonic": uint64(timeSince(0).Microseconds()),
		}
	}
	for name, after := range map[string]map[string]any{
		"control":  inState("inactive", "dead"),
		"unloaded": {"ActiveState": "inactive", "SubState": "dead", "ExecMainCode": int32(0), "ExecMainPID": uint32(0)},
	} {
		t.Run(name, func(t *testing.T) {
			if r := stopWithProperties(t, inState("active", "running"), after); isSuccess(r) {
				t.Error("the stop has succeeded although the main process still runs")
			}
		})
	}
}

// This test checks that the stop of a oneshot service fails if the service's only stop command is killed before it
// finishes. The result must be the same for an ordinary signal and for the out-of-memory killer.
func TestOneshotStopFailsIfCommandRunsOutOfMemory(t *testing.T) {
	type command struct {
		Path                                         string
		Args                                         []string
		MayFail                                      bool
		Began, BeganMonotonic, Ended, EndedMonotonic uint64
		PID                                          uint32
		Code, Status                                 int32
	}
	inState := func(active, sub, result string, stop command) map[string]any {
		return map[string]any{
			"ActiveState": active, "SubState": sub, "Result": result, "Type": "oneshot", "RemainAfterExit": true,
			"ConditionTimestampMonotonic": uint64(1), "InactiveExitTimestampMonotonic": uint64(2),
			"ActiveEnterTimestampMonotonic": uint64(3), "ExecStop": []command{stop},
		}
	}
	for name, result := range map[string]string{"control": "signal", "out of memory": "oom-kill"} {
		t.Run(name, func(t *testing.T) {
			before := inState("active", "exited", "success", command{Path: "/usr/bin/teardown"})
			after := inState("failed", "failed", result, command{Path: "/usr/bin/teardown", Code: killed, Status: 9})
			if r := stopWithProperties(t, before, after); isSuccess(r) {
				t.Error("the stop has succeeded although its command was killed")
			}
		})
	}
}
