// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import (
	"context"
	"os"
	osexec "os/exec"
	"os/user"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/ipc/ping"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/internal/testkit"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/client"
)

const daemonVariable = "QUORATE_TEST_RUNS_LRMD"

func TestMain(m *testing.M) {
	if os.Getenv(daemonVariable) != "" {
		Main()
	}
	os.Exit(m.Run())
}

// A testDaemon is a real lrmd with its own root directory, on a machine with two processors.
type testDaemon struct {
	*osexec.Cmd
	socket, log string
}

func startDaemon(t *testing.T, root string) testDaemon {
	t.Helper()
	if _, err := user.Lookup(ipc.UserName); err != nil && os.Getuid() == 0 {
		t.Skipf("alert agents cannot run: %v", err)
	}
	log, err := os.CreateTemp(root, "log")
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := osexec.Command(os.Args[0], "--root", filepath.Clean(root))
	cmd.Env, cmd.Stderr = []string{daemonVariable + "=1", "GOMAXPROCS=2"}, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	d := testDaemon{cmd, paths.Tree{Root: root}.Socket("lrmd"), log.Name()}
	t.Cleanup(d.kill)
	return d
}

// kill ends only the main process, as systemd does with KillMode=process.
func (d testDaemon) kill() {
	_ = d.Process.Kill()
	_ = d.Wait()
}

// answers reports whether the daemon answers one of the controller's pings within six seconds.
func (d testDaemon) answers(t *testing.T) bool {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second)
	defer cancel()
	for ; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		p, err := ping.New(d.socket)
		if err != nil {
			t.Fatal(err)
		}
		err = p.Ping(ctx)
		p.Close()
		if err == nil {
			return true
		}
	}
	return false
}

// alert sends alerts as the controller does for events.
func (d testDaemon) alert(t *testing.T, agent string, count int) {
	t.Helper()
	if !d.answers(t) {
		t.Fatal("lrmd does not start")
	}
	c, err := client.Dial(d.socket)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for range count {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		_ = c.Alert(ctx, lrmd.Alert{ID: "mail", Path: agent, Timeout: time.Second}) // The daemon may freeze before it replies.
		cancel()
	}
}

// An alert agent is stored on a file system that hangs, and two events occur. The executor must keep working.
func TestAlertAgentOnHungFileSystemDoesNotFreezeExecutor(t *testing.T) {
	d := startDaemon(t, t.TempDir())
	agent, awaitAttempt := testkit.HungProgram(t)
	d.alert(t, agent, 2)
	awaitAttempt()
	if !d.answers(t) {
		t.Error("lrmd answers no ping while the start of an alert agent hangs")
	}
}

// The executor is killed while the start of an alert agent hangs, as systemd does if the executor freezes. The next
// executor must work, because the node otherwise asks to be fenced after 18 s.
func TestExecutorRestartsWhileStartOfAlertAgentHangs(t *testing.T) {
	root := t.TempDir()
	first := startDaemon(t, root)
	agent, awaitAttempt := testkit.HungProgram(t)
	first.alert(t, agent, 1)
	awaitAttempt()
	first.kill()
	if next := startDaemon(t, root); !next.answers(t) {
		log, _ := os.ReadFile(next.log)
		t.Errorf("the restarted lrmd does not answer; its log is:\n%s", log)
	}
}
