// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
)

// playHolds runs steps on the resource fs, and returns the initials of the roles that were announced last.
func playHolds(t *testing.T, script string) string {
	t.Helper()
	c := New(DefaultConfig(1))
	c.Seal("seal", "")
	var announced []hold.Hold
	for i, step := range strings.Split(script, ", ") {
		verb, arg, _ := strings.Cut(step, " ")
		permit := hold.Permit{Seal: "seal", Position: hold.Position(i + 1)}
		var out []Output
		var err error
		switch verb {
		case "exit":
			var res lrmd.Result
			_, err = fmt.Sscan(arg, &res.ExitCode)
			out = c.Finished(0, c.lastRun, res)
		case "hang":
			_, out = c.Abandon(0, c.lastRun, lrmd.Result{ExitCode: 1, Status: lrmd.StatusTimeout})
		case "reap":
			out = c.Unblock(0, "fs")
		case "wait":
			out = c.Tick(time.Hour)
		case "linger":
			out = c.SetLingering("fs", arg == "on")
		case "pin":
			out, err = c.Pin(permit, "fs", arg)
		case "cancel":
			_, out = c.Cancel(0, Key{Resource: "fs", Action: arg})
		case "forget":
			out = c.Forget(0, "")
		case "cleanup":
			out = c.Forget(0, "fs")
		case "restart":
			saved := c.Left()
			if arg == "empty" { // The journal did not fit into its file system.
				saved = Saved{}
			}
			c = restarted(c, saved)
		case "disown":
			out = c.Disown(0, "fs")
		default:
			op := operation(verb, "disk")
			op.Params["CRM_meta_on_fail"] = arg
			if arg == "recurring" {
				op.Interval = time.Second
			}
			_, out, err = c.Submit(0, op)
		}
		if err != nil {
			t.Fatalf("%s: %s: %v", script, step, err)
		}
		for _, o := range out {
			if a, ok := o.(Announce); ok {
				announced = a.Update.Holds
			}
		}
	}
	roles := ""
	for _, h := range announced {
		roles += "APOI"[h.Role : h.Role+1]
	}
	return roles
}

// The expected roles are Active, Promoted, Outgoing and Incoming.
func TestHoldsFollowOperations(t *testing.T) {
	const running, promoted = "start, exit 0, ", "start, exit 0, promote, exit 0, "
	for script, want := range map[string]string{
		"start":                                               "A",
		"start, exit 5":                                       "A",
		"monitor, exit 1":                                     "",
		"monitor, exit 8":                                     "AP",
		"monitor recurring, exit 0":                           "A",
		"monitor recurring, exit 5":                           "A",
		"monitor, start, cancel start":                        "",
		"monitor, start, exit 0, disown":                      "A",
		"monitor recurring, disown, exit 0":                   "",
		"notify, hang, start, wait":                           "",
		running + "forget":                                    "A",
		running + "disown":                                    "",
		running + "monitor recurring, exit 7":                 "A",
		running + "monitor, exit 7":                           "",
		running + "monitor, exit 5":                           "A",
		running + "stop, exit 0":                              "",
		running + "stop, exit 190":                            "A",
		running + "stop, exit 1":                              "A",
		running + "stop ignore, exit 1":                       "",
		running + "stop, start, exit 0":                       "A",
		running + "stop, start, cancel start, exit 0":         "",
		running + "monitor, promote, cancel promote":          "A",
		running + "promote, exit 1":                           "AP",
		promoted + "monitor recurring, exit 0":                "AP",
		promoted + "monitor, exit 0":                          "A",
		promoted + "demote, exit 0":                           "A",
		promoted + "demote, exit 1":                           "AP",
		promoted + "demote ignore, exit 1":                    "A",
		running + "migrate_to":                                "AO",
		running + "migrate_to, exit 1":                        "A",
		running + "migrate_to, hang":                          "AO",
		running + "migrate_to, hang, reap":                    "A",
		running + "migrate_to, linger on, exit 1":             "AO",
		running + "migrate_to, linger on, exit 1, linger off": "A",
		"pin b, stop, exit 0":                                 "AI",
		"pin b, disown":                                       "AI",
		"pin b, stop, pin, exit 0":                            "A",
		"monitor, pin b, pin, exit 7":                         "A",
		"pin b, pin, monitor, exit 7":                         "",
	} {
		if got := playHolds(t, script); got != want {
			t.Errorf("%s: got the roles %q, want %q", script, got, want)
		}
	}
}

func TestEveryAdmittedPermitIsAnswered(t *testing.T) {
	c := New(DefaultConfig(1))
	c.Seal("seal", "")
	for i, tc := range []struct {
		action, key string
		position    hold.Position
		want        error
		isAnswered  bool
	}{
		{"promote", "a", 1, lrmd.ErrInvalid, false},
		{"start", "b", 2, nil, true},
		{"start", "b", 2, nil, false}, // a retry
		{"start", "c", 2, hold.ErrExpired, false},
		{"start", "c", 3, nil, true}, // changes no hold
		{"start", "c", 4, nil, true}, // a retry with a new permit
		{"promote", "d", 5, nil, true},
	} {
		op := operation(tc.action, "disk")
		op.UserData, op.Permit = tc.key, hold.Permit{Seal: "seal", Position: tc.position}
		_, out, err := c.Submit(0, op)
		isAnswered := slices.ContainsFunc(out, func(o Output) bool {
			a, ok := o.(Announce)
			return ok && a.Update.Position == tc.position
		})
		if !errors.Is(err, tc.want) || isAnswered != tc.isAnswered {
			t.Errorf("request %d: got the error %v and the outputs %+v, want %+v", i, err, out, tc)
		}
	}
}

func TestDevicesAndConnectionsHaveNoHolds(t *testing.T) {
	for _, agent := range []lrmd.Agent{{Class: "stonith", Type: "fence_dummy"}, {Class: "ocf", Provider: "pacemaker", Type: "remote"}} {
		c := New(DefaultConfig(1))
		runToEnd(t, c, lrmd.Op{Resource: "r", Agent: agent, Action: "start"}, 0)
		runToEnd(t, c, lrmd.Op{Resource: "r", Agent: agent, Action: "monitor"}, 0)
		if holds := c.Holds("r"); len(holds) > 0 {
			t.Errorf("%v has the holds %v", agent, holds)
		}
	}
}

// The exit codes 2 and 5 say that the agent could not check the resource, which may therefore still be running.
func TestOnlyACleanupLetsAnUncheckedProbeEndAHold(t *testing.T) {
	const running, failedStop = "start, exit 0, ", "start, exit 0, stop, exit 1, "
	for script, want := range map[string]string{
		failedStop + "cleanup, monitor, exit 5":                              "",
		failedStop + "restart, monitor, exit 5":                              "A",
		failedStop + "forget, monitor, exit 5":                               "A",
		running + "monitor, exit 2, restart, monitor, exit 2":                "A",
		running + "stop, cleanup, exit 1, monitor, exit 5":                   "A",
		running + "restart empty, monitor, exit 5":                           "A",
		running + "restart empty, monitor, exit 5, monitor, exit 5":          "A",
		running + "restart empty, monitor, exit 5, cleanup, monitor, exit 5": "",
		"pin b, pin, monitor, exit 5":                                        "A",
		"start, exit 5, cleanup, monitor, exit 5":                            "",
	} {
		if got := playHolds(t, script); got != want {
			t.Errorf("%s: got the roles %q, want %q", script, got, want)
		}
	}
}
