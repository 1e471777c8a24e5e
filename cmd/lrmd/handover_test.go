// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrmd"
)

// onceSlowAgent is a resource agent that blocks on its first call, until the test sends it an exit code through a
// FIFO. Like many real agents, it succeeds immediately on later calls.
const onceSlowAgent = `#!/bin/sh
mkdir "$OCF_RESKEY_began.once" || exit 0
echo $PPID >"$OCF_RESKEY_began"
read code <"$OCF_RESKEY_code"
exit $code
`

// An interruptedOp is an operation whose agent was still running when its executor was restarted.
type interruptedOp struct {
	*node
	params    map[string]string
	subreaper int // a pidfd
	watch     lrmd.Watch
}

func interruptOp(t *testing.T, action string, sig syscall.Signal) *interruptedOp {
	t.Helper()
	n := newNode(t)
	if err := os.WriteFile(filepath.Join(n.root, "usr/lib/ocf/resource.d/test/T"), []byte(onceSlowAgent), 0o755); err != nil {
		t.Fatal(err)
	}
	began, line := n.fifo()
	code, _ := n.fifo()
	o := &interruptedOp{node: n, params: map[string]string{"began": began, "code": code}}
	n.startWatch()
	o.request(action)
	pid, _ := strconv.Atoi(line())
	var err error
	if o.subreaper, err = unix.PidfdOpen(pid, 0); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Close(o.subreaper) })
	_ = n.cmd.Process.Signal(sig)
	_ = n.cmd.Wait()
	n.start()
	o.watch = n.startWatch()
	return o
}

func (o *interruptedOp) request(action string) {
	o.execute(lrmd.Op{Resource: "db", Action: action, Timeout: time.Minute, Params: o.params})
}

func (o *interruptedOp) letAgentExitWith(code int) {
	o.t.Helper()
	if err := os.WriteFile(o.params["code"], fmt.Appendln(nil, code), 0o600); err != nil {
		o.t.Fatal(err)
	}
	if !died(o.subreaper, 30_000) {
		o.t.Fatal("the subreaper is still running")
	}
}

func (o *interruptedOp) checkResult(want lrmd.ExitCode) {
	o.t.Helper()
	if r, err := o.watch.Next(o.ctx); err != nil || r.Status != lrmd.StatusDone || r.ExitCode != want {
		o.t.Fatalf("got %+v and error %v, want exit code %d", r, err, want)
	}
}

func TestRetryReturnsResultOfInterruptedOperation(t *testing.T) {
	t.Parallel()
	for _, action := range []string{"stop", "promote", "demote"} {
		for _, sig := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
			t.Run(action+"/"+sig.String(), func(t *testing.T) {
				t.Parallel()
				o := interruptOp(t, action, sig)
				o.request(action)
				o.letAgentExitWith(4)
				o.checkResult(4)
				// The result of the interrupted operation is used only once. A second request runs the agent again.
				o.request(action)
				o.checkResult(0)
			})
		}
	}
}

func TestResultOfInterruptedOperationIsSavedForRetry(t *testing.T) {
	t.Parallel()
	o := interruptOp(t, "stop", syscall.SIGKILL)
	o.letAgentExitWith(4)
	o.request("stop")
	o.checkResult(4)
}

func TestSavedResultIsDiscardedWhenAnotherActionRuns(t *testing.T) {
	t.Parallel()
	for _, action := range []string{"start", "monitor", "demote"} {
		t.Run(action, func(t *testing.T) {
			t.Parallel()
			o := interruptOp(t, "stop", syscall.SIGKILL)
			o.letAgentExitWith(4)
			o.request(action)
			o.checkResult(0)
			o.request("stop")
			o.checkResult(0)
		})
	}
}

func TestDemoteKillsUnfinishedPromotionAfterExecutorCrash(t *testing.T) {
	t.Parallel()
	o := interruptOp(t, "promote", syscall.SIGKILL)
	o.request("demote")
	o.checkResult(0)
	if !died(o.subreaper, 10_000) {
		t.Error("the promotion is still running")
	}
}
