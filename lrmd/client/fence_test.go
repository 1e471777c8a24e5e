// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/server"
)

// recordingAgent is a fence agent that saves its input. A parameter can make the agent hang.
const recordingAgent = `#!/bin/sh
in=$(cat)
case "$in" in
*action=metadata*) echo '<resource-agent name="fence_pdu"><parameters><parameter name="plug"/></parameters><actions><action name="off"/><action name="list"/></actions></resource-agent>' ;;
*action=list*) echo node1; echo node2 ;;
*action=status*) exit 2 ;;
*hang=yes*) exec sleep 1000 ;;
*hang=once*) if mkdir "$(dirname "$0")/hung" 2>/dev/null; then while [ -e "$0" ]; do sleep 0.1; done; fi ;;
*action=off*) echo "$in" >"$(dirname "$0")/asked" ;;
*) echo "no such action" >&2; exit 1 ;;
esac
`

// metadataExecutor is an executor that supports only Metadata.
type metadataExecutor struct {
	lrmd.Executor
	class *fence.Class
}

func (d metadataExecutor) Metadata(ctx context.Context, a lrmd.Agent) (string, error) {
	return d.class.Metadata(ctx, "", a.Type)
}

// setUpFencing returns a fencing client, the directory of the fence agent, and a function that starts the
// executor's server. That start function in turn returns a function that kills the server.
func setUpFencing(t *testing.T, reset func() error) (d *Devices, dir string, start func() (kill func())) {
	t.Helper()
	dir = t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "fence_pdu"), []byte(recordingAgent), 0o755); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "lrmd.sock")
	c, err := Dial(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	log := slog.New(slog.DiscardHandler)
	start = func() func() {
		lis, err := ipc.Listen(path)
		if err != nil {
			t.Error(err)
			return func() {}
		}
		class := fence.New(fence.Config{Dirs: []string{dir}, Env: os.Environ(), Exec: exec.Runner{Clock: clock.Runtime()}})
		srv := server.New(metadataExecutor{class: class}, server.Power{Devices: class, Reset: reset}, log)
		served := make(chan error, 1)
		go func() { served <- ipc.Serve(t.Context(), srv, lis) }()
		kill := sync.OnceFunc(func() { srv.Stop(); <-served })
		t.Cleanup(kill)
		return kill
	}
	return &Devices{Client: c, Clock: clock.Runtime(), Log: log}, dir, start
}

func TestExecutorRunsFenceAgents(t *testing.T) {
	d, dir, start := setUpFencing(t, nil)
	start()
	call := fence.Call{Device: "pdu", Agent: "fence_pdu", Params: map[string]string{"ip": "192.0.2.1"}, Target: "node2", NodeID: 2, Timeout: time.Minute}
	info, err := d.Info(t.Context(), call.Agent)
	if want := (fence.Info{Target: "plug", Actions: []string{"off", "list", "stop", "start"}}); err != nil || !cmp.Equal(info, want) {
		t.Errorf("%+v, %v", info, err)
	}
	if hosts, r := d.Hosts(t.Context(), call); !cmp.Equal(hosts, []string{"node1", "node2"}) || r.Exit != agents.OK {
		t.Errorf("%v, %+v", hosts, r)
	}
	call.Action = "off"
	if r := d.Call(t.Context(), call); r.Exit != agents.OK || r.Status != agents.StatusDone {
		t.Errorf("%+v", r)
	}
	asked, err := os.ReadFile(filepath.Join(dir, "asked"))
	if want := "action=off\nnodename=node2\nnodeid=2\nip=192.0.2.1\nplug=node2\n"; err != nil || string(asked) != want {
		t.Errorf("the agent read %q, %v", asked, err)
	}
	call.Action = "status"
	if r := d.Call(t.Context(), call); !fence.Answers(r) || r.Exit == agents.OK {
		t.Errorf("the call for a powered-off node returned %+v", r)
	}
	call.Action = "dance"
	if r := d.Call(t.Context(), call); r.Exit != agents.GenericError || r.Reason != "no such action" {
		t.Errorf("%+v", r)
	}
	call.Agent = "fence_none"
	if r := d.Call(t.Context(), call); r.Status != agents.StatusNotInstalled {
		t.Errorf("%+v", r)
	}
}

func TestHungFenceAgentTimesOut(t *testing.T) {
	d, _, start := setUpFencing(t, nil)
	start()
	r := d.Call(t.Context(), fence.Call{
		Device: "pdu", Agent: "fence_pdu", Params: map[string]string{"hang": "yes"}, Action: "off", Target: "node2", Timeout: 100 * time.Millisecond,
	})
	if r.Status != agents.StatusTimeout {
		t.Errorf("%+v", r)
	}
}

func TestFencingWaitsForExecutorToStart(t *testing.T) {
	d, _, start := setUpFencing(t, nil)
	asked := make(chan agents.Result, 1)
	go func() {
		asked <- d.Call(t.Context(), fence.Call{Device: "pdu", Agent: "fence_pdu", Action: "off", Target: "node2", Timeout: time.Minute})
	}()
	start()
	if r := <-asked; r.Exit != agents.OK {
		t.Errorf("%+v", r)
	}
}

// This test checks that fencing succeeds even if the executor is killed while the fence agent is running. The
// client must repeat the call once the executor has restarted.
func TestFencingIsRetriedAfterExecutorRestart(t *testing.T) {
	d, dir, start := setUpFencing(t, nil)
	kill := start()
	asked := make(chan agents.Result, 1)
	go func() {
		asked <- d.Call(t.Context(), fence.Call{
			Device: "pdu", Agent: "fence_pdu", Params: map[string]string{"hang": "once"}, Action: "off", Target: "node2", Timeout: time.Minute,
		})
	}()
	for _, err := os.Stat(filepath.Join(dir, "hung")); err != nil; _, err = os.Stat(filepath.Join(dir, "hung")) {
		runtime.Gosched()
	}
	kill()
	start()
	if r := <-asked; r.Exit != agents.OK || r.Status != agents.StatusDone {
		t.Errorf("%+v", r)
	}
}

// This test checks that the client runs fence agents in its own process if no executor is running. Only the first
// call waits for an executor to appear. Later calls must not repeat that wait.
func TestFencingWorksWithoutExecutor(t *testing.T) {
	d, dir, _ := setUpFencing(t, nil)
	ck := &fastClock{Clock: d.Clock}
	d.Clock = ck
	call := fence.Call{Device: "pdu", Agent: "fence_pdu", Action: "off", Target: "node2", Timeout: time.Hour}
	r := d.Call(t.Context(), call)
	if r.Status != agents.StatusError || !strings.Contains(r.Reason, "does not answer") || ck.now > 2*executorTimeout {
		t.Errorf("after %v: %+v", ck.now, r)
	}
	d.Own = fence.New(fence.Config{Dirs: []string{dir}, Env: os.Environ(), Exec: exec.Runner{Clock: clock.Runtime()}})
	began := ck.now
	if info, err := d.Info(t.Context(), call.Agent); err != nil || info.Target != "plug" {
		t.Errorf("%+v, %v", info, err)
	}
	if hosts, r := d.Hosts(t.Context(), call); !cmp.Equal(hosts, []string{"node1", "node2"}) {
		t.Errorf("%v, %+v", hosts, r)
	}
	if r := d.Call(t.Context(), call); r.Exit != agents.OK {
		t.Errorf("%+v", r)
	}
	if waited := ck.now - began; waited > executorTimeout {
		t.Errorf("the client waited for the executor again, for %v", waited)
	}
}

// fastClock advances by half a second each time it is read.
type fastClock struct {
	clock.Clock
	now time.Duration
}

func (h *fastClock) Now() time.Duration { h.now += time.Second / 2; return h.now }

func TestFailedMachineResetIsReportedToTheClient(t *testing.T) {
	refused := errors.New("the kernel refuses")
	d, _, start := setUpFencing(t, func() error { return refused })
	start()
	if err := d.Reset(t.Context()); err == nil || err.Error() != refused.Error() {
		t.Errorf("got %v", err)
	}
}
