// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"bufio"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/ocf"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/classes"
	"github.com/quorate/quorate/lrmd/conformance"
	"github.com/quorate/quorate/lrmd/queue"
)

func config(t *testing.T, class classes.Class) Config {
	return Config{
		Classes: classes.Of(classes.Row{Name: "ocf", Class: class}), Queue: queue.DefaultConfig(2), Dir: t.TempDir(),
		Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler),
	}
}

func open(t *testing.T, cfg Config) *Executor {
	t.Helper()
	e, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Close() })
	return e
}

func TestConformance(t *testing.T) {
	conformance.Test(t, func(t *testing.T) conformance.Subject {
		d := conformance.NewDouble()
		return conformance.Subject{Executor: open(t, config(t, d)), Double: d}
	})
}

func TestMonitorIntervalIsMeasuredFromEndOfPreviousRun(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		d := conformance.NewDouble()
		cfg := config(t, d)
		cfg.Dir, cfg.Clock = dir, clock.Runtime()
		e := open(t, cfg)
		if _, err := e.Execute(t.Context(), conformance.Op("web", "monitor", 10*time.Second)); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		for i := range 5 {
			r := <-d.Runs
			if want := time.Duration(i) * 13 * time.Second; time.Since(began) != want {
				t.Errorf("run %d started after %v, want %v", i, time.Since(began), want)
			}
			time.AfterFunc(3*time.Second, func() { r.End(agents.Result{}) })
		}
	})
}

func TestStartDelayPostponesFirstRun(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		d := conformance.NewDouble()
		cfg := config(t, d)
		cfg.Dir, cfg.Clock = dir, clock.Runtime()
		e := open(t, cfg)
		op := conformance.Op("web", "start", 0)
		op.StartDelay = time.Minute
		began := time.Now()
		if _, err := e.Execute(t.Context(), op); err != nil {
			t.Fatal(err)
		}
		(<-d.Runs).End(agents.Result{})
		if took := time.Since(began); took != time.Minute {
			t.Errorf("the operation started after %v", took)
		}
	})
}

func TestExecutorDisconnectsOnlySlowClients(t *testing.T) {
	d := conformance.NewDouble()
	d.Answer("start", agents.Result{})
	e := open(t, config(t, d))
	slow, err := e.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	fast, err := e.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	op := conformance.Op("web", "start", 0)
	op.UserData = "" // so that no request is treated as a retry
	for range maxResults + 1 {
		if _, err := e.Execute(t.Context(), op); err != nil {
			t.Fatal(err)
		}
		if _, err := fast.Next(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	// Before reading from the slow client, wait until the event loop has tried to send it the last result. Reading
	// earlier would make room in the slow client's queue, and the queue would not overflow. To wait, close the fast
	// client's watch: Close runs on the event loop, so it returns only after the event loop has tried to send the
	// result.
	if err := fast.Close(); err != nil {
		t.Fatal(err)
	}
	for range maxResults {
		if _, err := slow.Next(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := slow.Next(t.Context()); !errors.Is(err, lrmd.ErrCutOff) {
		t.Errorf("the slow watcher got the error %v", err)
	}
}

func TestCleanShutdownEndsOperationsAndClearsHistory(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		d := conformance.NewDouble()
		cfg := config(t, d)
		cfg.Dir, cfg.Clock, cfg.CloseGrace = dir, clock.Runtime(), 10*time.Second
		e := open(t, cfg)
		w, err := e.Watch(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		d.Answer("monitor", agents.Result{})
		for _, op := range []lrmd.Op{
			conformance.Op("c", "monitor", time.Hour), conformance.Op("a", "start", 0),
			conformance.Op("b", "start", 0), conformance.Op("b", "promote", 0),
		} {
			if _, err := e.Execute(t.Context(), op); err != nil {
				t.Fatal(err)
			}
		}
		first := <-d.Runs
		<-d.Runs
		time.AfterFunc(time.Second, func() { first.End(agents.Result{}) })
		began := time.Now()
		if err := e.Close(); err != nil || time.Since(began) != 10*time.Second {
			t.Errorf("Close returned after %v: %v", time.Since(began), err)
		}
		if _, err := e.Execute(t.Context(), conformance.Op("c", "start", 0)); !errors.Is(err, lrmd.ErrClosed) {
			t.Errorf("Execute after Close returned %v", err)
		}
		got := map[string]string{}
		for {
			r, err := w.Next(t.Context())
			if errors.Is(err, lrmd.ErrClosed) {
				break
			}
			if err != nil {
				t.Fatal(err)
			}
			got[r.Op.Resource+" "+r.Op.Action] += fmt.Sprintf("status=%d lost=%v ", r.Status, r.Lost)
		}
		want := map[string]string{
			"c monitor": "status=0 lost=false status=1 lost=false ", "b promote": "status=4 lost=true ",
			"a start": "status=4 lost=true ", "b start": "status=4 lost=true ",
		}
		want[first.Req.Instance+" start"] = "status=0 lost=false "
		if d := cmp.Diff(want, got); d != "" {
			t.Error(d)
		}
		next := open(t, cfg)
		if w, err = next.Watch(t.Context()); err != nil {
			t.Fatal(err)
		}
		if s := w.Snapshot(); len(s.Results)+len(s.Recurring)+len(s.InFlight) != 0 || fmt.Sprint(s.Strays) != "[a b]" {
			t.Errorf("the next executor started with the state %+v", s)
		}
		if call, err := next.Execute(t.Context(), conformance.Op("c", "monitor", 0)); call != 5 || err != nil {
			t.Errorf("call id %d, %v", call, err)
		}
	})
}

// hangingAgent is the script of a test agent that hangs in every action except monitor. Before it
// hangs, it writes three PIDs to a FIFO: its own, its child's, and that of a service that it
// starts in a separate session.
const hangingAgent = `#!/bin/sh
[ "$1" = monitor ] && exit 0
trap '' TERM
sleep 1000 & child=$!
setsid sh -c 'echo "$1 $2 $$" >"$3"; exec sleep 1000' sh $$ $child "$OCF_RESKEY_fifo" &
wait
`

func fifo(t *testing.T) (path string, line func() []int) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "fifo")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	_ = f.SetReadDeadline(time.Now().Add(30 * time.Second))
	r := bufio.NewReader(f)
	return path, func() []int {
		t.Helper()
		s, err := r.ReadString('\n')
		if err != nil {
			t.Fatal(err)
		}
		var pids []int
		for w := range strings.FieldsSeq(s) {
			n, _ := strconv.Atoi(w)
			pids = append(pids, n)
		}
		return pids
	}
}

func waitDead(t *testing.T, pid int) (died func(ms int) bool) {
	t.Helper()
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Close(fd) })
	return func(ms int) bool {
		for {
			n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, ms)
			if !errors.Is(err, unix.EINTR) {
				return n == 1
			}
		}
	}
}

// TestAgentsOfCrashedExecutorAreKilled simulates kill -9 of the executor. It leaves the
// old executor running and starts a new executor on a copy of the journal. In the second
// test case, the old executor had not yet recorded the agent's process.
func TestAgentsOfCrashedExecutorAreKilled(t *testing.T) {
	for _, noted := range []bool{true, false} {
		t.Run("noted="+strconv.FormatBool(noted), func(t *testing.T) {
			agentDir := t.TempDir()
			if err := os.MkdirAll(filepath.Join(agentDir, "test"), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(agentDir, "test", "Hang"), []byte(hangingAgent), 0o700); err != nil {
				t.Fatal(err)
			}
			cfg := config(t, ocf.New(ocf.Config{Dirs: []string{agentDir}, Env: os.Environ()}))
			old, err := New(cfg)
			if err != nil {
				t.Fatal(err)
			}
			path, line := fifo(t)
			agent := lrmd.Agent{Class: "ocf", Provider: "test", Type: "Hang"}
			if _, err := old.Execute(t.Context(), lrmd.Op{Resource: "b", Agent: agent, Action: "monitor", Interval: time.Hour}); err != nil {
				t.Fatal(err)
			}
			op := lrmd.Op{Resource: "a", Agent: agent, Action: "start", Timeout: time.Hour, Params: map[string]string{"fifo": path}}
			if _, err := old.Execute(t.Context(), op); err != nil {
				t.Fatal(err)
			}
			pids := line()
			if len(pids) != 3 {
				t.Fatalf("pids %v", pids)
			}
			leader, child, service := waitDead(t, pids[0]), waitDead(t, pids[1]), waitDead(t, pids[2])
			_ = old.Healthy(t.Context()) // waits until the executor has recorded the process
			next := cfg
			next.Dir = copyJournal(t, cfg.Dir, func(l string) string {
				if !noted && strings.Contains(l, "\"process\":") {
					return ""
				}
				return l
			})
			e := open(t, next)
			if !leader(10_000) || !child(10_000) {
				t.Error("the agent or its child is still running")
			}
			if service(0) {
				t.Error("the service that the agent started is dead")
			}
			_ = syscall.Kill(pids[2], syscall.SIGKILL)
			_ = old.Close()
			w, err := e.Watch(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			snap := w.Snapshot()
			if len(snap.Recurring) != 1 || snap.Recurring[0].Resource != "b" {
				t.Errorf("recurring: %+v", snap.Recurring)
			}
			var lost lrmd.Result
			for _, r := range snap.Results {
				if r.Op.Resource == "a" {
					lost = r
				}
			}
			if !lost.Lost || lost.Status != lrmd.StatusError || lost.CallID != 2 {
				t.Errorf("lost: %+v", lost)
			}
			if call, err := e.Execute(t.Context(), op); err != nil || call != 3 {
				t.Errorf("next call id %d: %v", call, err)
			}
			_ = syscall.Kill(line()[2], syscall.SIGKILL)
		})
	}
}

func TestJournalFromPreviousBootIsIgnored(t *testing.T) {
	d := conformance.NewDouble()
	d.Answer("monitor", agents.Result{})
	cfg := config(t, d)
	e := open(t, cfg)
	for i := range 3 {
		if _, err := e.Execute(t.Context(), conformance.Op(fmt.Sprint("web", i), "monitor", time.Hour)); err != nil {
			t.Fatal(err)
		}
	}
	cfg.Dir = copyJournal(t, cfg.Dir, func(l string) string { return strings.ReplaceAll(l, kernelBoot(), "another") })
	next := open(t, cfg)
	w, err := next.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if s := w.Snapshot(); len(s.Recurring)+len(s.Results)+len(s.InFlight) != 0 {
		t.Errorf("%+v", s)
	}
	if call, err := next.Execute(t.Context(), conformance.Op("web", "monitor", 0)); call != 4 || err != nil {
		t.Errorf("call id %d, %v", call, err)
	}
}

// The executor must not restore operations or results from a version 1 journal, because that format does not show
// whether the previous executor crashed or shut down cleanly.
func TestVersion1JournalIsIgnored(t *testing.T) {
	b, err := os.ReadFile("../journal/testdata/v1.journal")
	if err != nil {
		t.Fatal(err)
	}
	cfg := config(t, conformance.NewDouble())
	text := regexp.MustCompile(`"kernel":"[^"]*"`).ReplaceAllString(string(b), `"kernel":"`+kernelBoot()+`"`)
	text = regexp.MustCompile(`(?m)^.*"process":.*\n`).ReplaceAllString(text, "") // these PIDs belong to unrelated processes
	if err := os.WriteFile(filepath.Join(cfg.Dir, "journal"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	e := open(t, cfg)
	w, err := e.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if s := w.Snapshot(); len(s.Results)+len(s.Recurring)+len(s.InFlight) != 0 {
		t.Errorf("%+v", s)
	}
	if call, err := e.Execute(t.Context(), conformance.Op("web", "monitor", 0)); call != 9 || err != nil {
		t.Errorf("call id %d, %v", call, err)
	}
}

// copyJournal copies a journal in the state in which a crash would leave it. Each line is passed
// through the callback, which may modify it.
func copyJournal(t *testing.T, dir string, change func(line string) string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(dir, "journal"))
	if err != nil {
		t.Fatal(err)
	}
	var out []byte
	for l := range strings.Lines(string(b)) {
		out = append(out, change(l)...)
	}
	to := t.TempDir()
	if err := os.WriteFile(filepath.Join(to, "journal"), out, 0o600); err != nil {
		t.Fatal(err)
	}
	return to
}
