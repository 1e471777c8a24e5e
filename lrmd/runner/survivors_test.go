// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"context"
	"os"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/ocf"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/classes"
	"github.com/quorate/quorate/lrmd/queue"
)

// TestHelperLooksUpADirectoryInASecondThread is not a test. An agent runs it as a command.
func TestHelperLooksUpADirectoryInASecondThread(*testing.T) {
	dir := os.Getenv("OCF_RESKEY_dir")
	if dir == "" {
		return
	}
	for range 2 { // Start two goroutines, so that at least one runs outside the main thread.
		go func() {
			runtime.LockOSThread()
			if syscall.Gettid() != os.Getpid() {
				_, _ = os.Stat(dir)
			}
			select {}
		}()
	}
	time.Sleep(time.Hour) // This helper process waits to be killed.
}

// An interruptedClass is an agent class that kills its running agents when its interrupt channel is closed.
// This simulates a timeout.
type interruptedClass struct {
	classes.Class
	interrupt chan struct{}
}

func (c interruptedClass) Run(ctx context.Context, req agents.Request) agents.Result {
	if req.Action == "start" {
		var cancel context.CancelFunc
		ctx, cancel = context.WithCancel(ctx)
		defer cancel()
		go func() { <-c.interrupt; cancel() }()
	}
	return c.Class.Run(ctx, req)
}

func TestUnkillableChildOfAgentBlocksResource(t *testing.T) {
	if !inMountNamespace(t) {
		return
	}
	commands := map[string]string{
		"own-group":     `timeout 1h test -d "$OCF_RESKEY_dir"`,
		"own-session":   `setsid -w test -d "$OCF_RESKEY_dir"`,
		"second-thread": os.Args[0] + " -test.run=TestHelperLooksUpADirectoryInASecondThread",
	}
	dir := t.TempDir()
	installAgent(t, dir, "Dir", "#!/bin/sh\n[ $1 = stop ] || eval \"$OCF_RESKEY_command\"\n")
	class := interruptedClass{ocf.New(ocf.Config{Dirs: []string{dir}, Env: os.Environ()}), make(chan struct{})}
	cfg := config(t, class)
	e := open(t, cfg)
	w, err := e.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for resource, command := range commands {
		hung, accept := mountHungFilesystem(t)
		op := dirOp(resource, "start", hung, time.Hour)
		op.Params["command"] = command
		if _, err := e.Execute(t.Context(), op); err != nil {
			t.Fatal(err)
		}
		accept()
	}
	close(class.interrupt)
	for range commands {
		if _, err := w.Next(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	for restarts := range 2 {
		_ = e.runInLoop(t.Context(), e.reapStuck)
		for resource := range commands {
			if res := runOp(t, e, dirOp(resource, "stop", dir, 10*time.Millisecond)); res.ExitReason != queue.BlockedReason {
				t.Errorf("after %d restarts, the stop of %s ran, although its start can still complete", restarts, resource)
			}
		}
		_ = e.Close()
		e = open(t, cfg)
	}
}

// groupingAgent runs a command through timeout(1), which creates a process group. The agent exits
// with 0 when it gets SIGUSR1.
const groupingAgent = `#!/bin/sh
trap 'exit 0' USR1
timeout 100 sh -c 'echo "$1 $$" >"$OCF_RESKEY_fifo"; exec sleep 100' sh $$ >/dev/null 2>&1 &
while :; do sleep 0.05; done
`

// This test checks that a new executor kills the commands of a crashed executor's agent, even if those commands run in
// other process groups. The test simulates the crash by starting the next executor on a copy of the journal.
func TestCommandsStartedByAgentAreKilledAfterExecutorCrashes(t *testing.T) {
	dir := t.TempDir()
	installAgent(t, dir, "Group", groupingAgent)
	cfg := config(t, ocf.New(ocf.Config{Dirs: []string{dir}, Env: os.Environ()}))
	old := open(t, cfg)
	w, err := old.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	path, line := fifo(t)
	op := lrmd.Op{
		Resource: "a", Agent: lrmd.Agent{Class: "ocf", Provider: "test", Type: "Group"}, Action: "start",
		Timeout: time.Hour, Params: map[string]string{"fifo": path},
	}
	if _, err := old.Execute(t.Context(), op); err != nil {
		t.Fatal(err)
	}
	pids := line()
	commandDied := waitDead(t, pids[1])
	for recorded := false; !recorded; {
		_ = old.runInLoop(t.Context(), func() { recorded = len(old.procs) > 0 })
	}
	next := cfg
	next.Dir = copyJournal(t, cfg.Dir, func(line string) string { return line })
	// Make the agent exit normally. If the agent died from a signal, the old executor would kill the agent's command,
	// and leave nothing for the new executor to kill.
	_ = syscall.Kill(pids[0], syscall.SIGUSR1)
	if _, err := w.Next(t.Context()); err != nil {
		t.Fatal(err)
	}
	open(t, next)
	if !commandDied(10_000) {
		_ = syscall.Kill(pids[1], syscall.SIGKILL)
		t.Error("the command still runs, and can complete the start after a stop")
	}
}
