// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrmd"
)

// detachingAgent is a resource agent that starts a detached process, as "su - postgres -c 'pg_ctl start'" does. The
// process has its own session, an empty environment and no parent.
//
// The resource parameter "in" names the action that starts the detached process. All other actions only log
// whether the detached process is alive. The monitor action always reports "not running".
const detachingAgent = `#!/bin/sh
if [ "$1" = "$OCF_RESKEY_in" ]; then
	pid=$(env -i setsid sh -c 'sleep 1000 >/dev/null & echo $!; exec >/dev/null; wait' 2>/dev/null &)
	echo "$pid" >"$OCF_RESKEY_dir/pid"
	echo "$$ $pid" >"$OCF_RESKEY_fifo"
	eval "$OCF_RESKEY_then"
fi
state=gone
kill -0 "$(cat "$OCF_RESKEY_dir/pid")" && state=alive
echo "$1 $state" >>"$OCF_RESKEY_dir/log"
[ "$1" != monitor ] || exit 7
`

// A detachingNode is a node with one resource, whose agent is detachingAgent.
type detachingNode struct {
	*node
	watch           lrmd.Watch
	agent, detached int // pidfds
}

// The detach function creates a node and runs one action of detachingAgent on it. The action starts a detached
// process, and then runs the given shell command.
func detach(t *testing.T, action, then string, timeout time.Duration) (n *detachingNode, call int) {
	t.Helper()
	n = &detachingNode{node: newNode(t)}
	if err := os.WriteFile(filepath.Join(n.root, "usr/lib/ocf/resource.d/test/T"), []byte(detachingAgent), 0o755); err != nil {
		t.Fatal(err)
	}
	n.watch = n.startWatch()
	path, line := n.fifo()
	call = n.execute(lrmd.Op{
		Resource: "db", Action: action, Timeout: timeout,
		Params: map[string]string{"dir": n.root, "fifo": path, "in": action, "then": then},
	})
	var agent, detached int
	_, err := fmt.Sscan(line(), &agent, &detached)
	if err == nil {
		n.detached, err = unix.PidfdOpen(detached, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	n.agent, _ = unix.PidfdOpen(agent, 0) // ignore the error, because the agent may have exited
	t.Cleanup(func() {
		_ = unix.PidfdSendSignal(n.detached, unix.SIGKILL, nil, 0)
		_, _ = unix.Close(n.detached), unix.Close(n.agent)
	})
	return n, call
}

func (n *detachingNode) result(call int) lrmd.Result {
	n.t.Helper()
	for {
		r, err := n.watch.Next(n.ctx)
		if err != nil {
			n.t.Fatal(err)
		}
		if r.CallID == call {
			return r
		}
	}
}

// expect runs an action, and checks its exit code and what the agent has logged.
func (n *detachingNode) expect(action string, code int, log ...string) {
	n.t.Helper()
	path := filepath.Join(n.root, "log")
	_ = os.Remove(path)
	r := n.result(n.execute(lrmd.Op{Resource: "db", Action: action, Timeout: time.Minute, Params: map[string]string{"dir": n.root}}))
	got, _ := os.ReadFile(path)
	if want := strings.Join(log, "\n") + "\n"; int(r.ExitCode) != code || string(got) != want {
		n.t.Errorf("%s: exit code %d (%s) and log %q, want %d and %q", action, r.ExitCode, r.ExitReason, got, code, want)
	}
}

// expectRecovery runs a probe and then a stop. It checks that the detached process survives the probe and is
// killed during the stop. The executor must call the agent's stop action twice: once before it kills the process,
// and once afterward.
func (n *detachingNode) expectRecovery() {
	n.t.Helper()
	n.expect("monitor", 1, "monitor alive")
	n.expect("stop", 0, "stop alive", "stop gone")
	n.expect("monitor", 7, "monitor gone")
}

func TestStopKillsDetachedProcessAfterFailedStart(t *testing.T) {
	t.Parallel()
	for name, then := range map[string]string{"timeout": "sleep 1000", "error": "exit 1", "signal": "kill -9 $$"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, call := detach(t, "start", then, 2*time.Second)
			n.result(call)
			n.expectRecovery()
		})
	}
}

func TestStopKillsDetachedProcessAfterExecutorCrash(t *testing.T) {
	t.Parallel()
	for name, emptied := range map[string]bool{"intact journal": false, "no room for the journal": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, _ := detach(t, "start", "sleep 1000", time.Hour)
			_ = n.cmd.Process.Signal(syscall.SIGKILL)
			_ = n.cmd.Wait()
			if !died(n.agent, 20_000) {
				_ = unix.PidfdSendSignal(n.agent, unix.SIGKILL, nil, 0)
				t.Error("the agent outlives the executor")
			}
			if emptied {
				if err := os.Truncate(filepath.Join(n.root, "run/quorate/lrmd/journal"), 0); err != nil {
					t.Fatal(err)
				}
			}
			n.start()
			n.watch = n.startWatch()
			n.expectRecovery()
		})
	}
}

// This test checks that lrmd kills the processes that a failed migrate_to action leaves behind on the source node.
// Right after the failure, the cluster stops the resource on the target node. If a leftover process completed the
// migration later, the resource would be running on the target node again.
func TestFailedMigrationLeavesNoProcesses(t *testing.T) {
	t.Parallel()
	for name, then := range map[string]string{"timeout": "sleep 1000", "error": "exit 1"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, call := detach(t, "migrate_to", then, 2*time.Second)
			n.result(call)
			n.expect("stop", 0, "stop gone")
		})
	}
	t.Run("crash", func(t *testing.T) {
		t.Parallel()
		n, _ := detach(t, "migrate_to", "sleep 1000", time.Hour)
		_ = n.cmd.Process.Signal(syscall.SIGKILL)
		_ = n.cmd.Wait()
		n.start()
		if !died(n.detached, 20_000) {
			t.Error("the migration continues after it was reported as lost")
		}
	})
}

func TestDemoteFailsIfProcessRemainsAfterFailedPromote(t *testing.T) {
	t.Parallel()
	n, call := detach(t, "promote", "exit 1", time.Minute)
	n.result(call)
	n.expect("demote", 1, "demote alive")
	n.expectRecovery()
}

func TestHarmlessDetachedProcessesAreNotKilled(t *testing.T) {
	t.Parallel()
	for action, then := range map[string]string{"start": "exit 0", "monitor": "sleep 1000"} {
		t.Run(action, func(t *testing.T) {
			t.Parallel()
			n, call := detach(t, action, then, 2*time.Second)
			n.result(call)
			path, _ := n.fifo()
			// Run a reload that starts a second detached process and then fails. After most
			// reload failures, lrmd would run an additional stop with the reload's parameters.
			// The reload exits with code 2 (invalid parameter) to avoid that additional stop.
			n.result(n.execute(lrmd.Op{
				Resource: "db", Action: "reload", Timeout: time.Minute,
				Params: map[string]string{"dir": n.root, "fifo": path, "in": "reload", "then": "exit 2"},
			}))
			n.expect("stop", 0, "stop alive", "stop gone") // the stop must kill the reload's leftover process
			if died(n.detached, 0) {
				t.Error("the process of an earlier operation was killed")
			}
		})
	}
}
