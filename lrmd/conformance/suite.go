// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conformance

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
)

// testTimeout limits the duration of each test in the suite.
const testTimeout = 30 * time.Second

// Op returns an operation for the fake agent.
func Op(resource, action string, interval time.Duration) lrmd.Op {
	return lrmd.Op{
		Resource: resource, Action: action, Interval: interval, Timeout: time.Minute,
		Agent:    lrmd.Agent{Class: "ocf", Provider: "test", Type: "T"},
		Params:   map[string]string{"ip": "192.0.2.1", "CRM_meta_timeout": "60000"},
		UserData: "3:1:0:" + resource,
	}
}

// A Subject is an executor under test, together with the fake class that it uses.
type Subject struct {
	Executor lrmd.Executor
	Double   *Double
}

// Test runs the suite. For each test, it calls its function argument to create a new [Subject].
func Test(t *testing.T, open func(t *testing.T) Subject) {
	for name, f := range map[string]func(*testing.T, *session){
		"WatchDeliversResult":                  testWatchDeliversResult,
		"RecurringOperationReportsChanges":     testRecurringReportsChanges,
		"CanceledRunReportsResult":             testCanceledRunReportsResult,
		"ForgetEndsRecurringAndDropsHistory":   testForget,
		"ExpectedArrivalIsRecorded":            testExpectArrival,
		"PermitsAndHolds":                      testPermitsAndHolds,
		"SnapshotThenResults":                  testSnapshotThenResults,
		"SentinelErrorsArePreserved":           testSentinelErrors,
		"ListsAndMetadata":                     testListsAndMetadata,
		"WatchEndsWhenClosedOrContextEnds":     testWatchEnds,
		"OperationsOfOneResourceRunSerially":   testOperationsRunSerially,
		"AllWatchersGetSameResults":            testTwoWatchers,
		"UnknownClassIsAResultNotAnError":      testUnknownClass,
		"CancelOfUnknownOperationReturnsFalse": testCancelUnknown,
		"RepeatedRequestRunsOnce":              testRepeatedRequest,
		"RepeatedCancelAndForgetDoNothing":     testRepeatedCancelAndForget,
		"EndedRecurringOperationIsReported":    testEndedRecurringIsReported,
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
			t.Cleanup(cancel)
			sub := open(t)
			f(t, &session{Subject: sub, t: t, ctx: ctx})
		})
	}
}

type session struct {
	Subject
	t   *testing.T
	ctx context.Context //nolint:containedctx // lives only as long as one test
}

func (s *session) watch() lrmd.Watch {
	s.t.Helper()
	w, err := s.Executor.Watch(s.ctx)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = w.Close() })
	return w
}

func (s *session) execute(op lrmd.Op) int {
	s.t.Helper()
	call, err := s.Executor.Execute(s.ctx, op)
	if err != nil {
		s.t.Fatal(err)
	}
	return call
}

func (s *session) next(w lrmd.Watch) lrmd.Result {
	s.t.Helper()
	r, err := w.Next(s.ctx)
	if err != nil {
		s.t.Fatal(err)
	}
	return r
}

func (s *session) nextRun() *Run {
	s.t.Helper()
	select {
	case r := <-s.Double.Runs:
		return r
	case <-s.ctx.Done():
		s.t.Fatal("timed out waiting for the executor to run the agent")
		return nil
	}
}

func exitedWith(code agents.ExitCode) agents.Result { return agents.Result{Exit: code} }

func testWatchDeliversResult(t *testing.T, s *session) {
	w := s.watch()
	op := Op("web", "start", 0)
	if call := s.execute(op); call != 1 {
		t.Errorf("the first operation got call ID %d, want 1", call)
	}
	run := s.nextRun()
	if d := cmp.Diff(op.Params, run.Req.Params); d != "" {
		t.Errorf("the agent got the wrong parameters (-want +got):\n%s", d)
	}
	if run.Req.Instance != "web" || run.Req.Action != "start" || run.Req.Timeout != time.Minute ||
		run.Req.Type != "T" || run.Req.Provider != "test" {
		t.Errorf("the agent got the request %+v, want one that matches the operation %+v", run.Req, op)
	}
	began := time.Unix(1000, 5000).UTC()
	run.End(agents.Result{
		Exit: agents.NotInstalled, Reason: "no such program", Stdout: []byte("out\n"), Stderr: []byte("bad \xff\x1b[1m\n"),
		Started: began, Ended: began.Add(time.Second),
	})
	r := s.next(w)
	if d := cmp.Diff(op, r.Op); d != "" {
		t.Errorf("the result contains the wrong operation (-want +got):\n%s", d)
	}
	if r.CallID != 1 || r.ExitCode != 5 || r.Status != lrmd.StatusDone || r.ExitReason != "no such program" || r.Lost {
		t.Errorf("got the result %+v, want call ID 1 and the agent's exit code, status and reason", r)
	}
	if r.Output != "out\nbad \uFFFD [1m\n" {
		t.Errorf("got the output %q, want stdout and stderr with unprintable bytes replaced", r.Output)
	}
	if !r.Started.Equal(began) || !r.Ended.Equal(began.Add(time.Second)) {
		t.Errorf("got the start time %v and end time %v, want the agent's times", r.Started, r.Ended)
	}
	if call := s.execute(Op("web", "stop", 0)); call != 2 {
		t.Errorf("the second operation got call ID %d, want 2", call)
	}
}

func testRecurringReportsChanges(t *testing.T, s *session) {
	w := s.watch()
	s.execute(Op("web", "monitor", time.Millisecond))
	for _, code := range []agents.ExitCode{0, 0, 0, 7, 7, 0} {
		s.nextRun().End(exitedWith(code))
	}
	var got []lrmd.ExitCode
	for range 3 {
		got = append(got, s.next(w).ExitCode)
	}
	if d := cmp.Diff([]lrmd.ExitCode{0, 7, 0}, got); d != "" {
		t.Errorf("the monitor reported the wrong exit codes (-want +got):\n%s", d)
	}
}

func testCanceledRunReportsResult(t *testing.T, s *session) {
	w := s.watch()
	call := s.execute(Op("web", "monitor", time.Hour))
	s.nextRun()
	known, err := s.Executor.Cancel(s.ctx, "web", "monitor", time.Hour)
	if !known || err != nil {
		t.Fatalf("canceling a running monitor returned %t, %v; want true, nil", known, err)
	}
	if r := s.next(w); r.CallID != call || r.Status != lrmd.StatusCancelled || r.Op.UserData != "3:1:0:web" {
		t.Errorf("got the result %+v, want call %d to be reported as canceled", r, call)
	}
}

// testRepeatedRequest repeats each request, as a controller does if its connection breaks before
// the reply arrives.
func testRepeatedRequest(_ *testing.T, s *session) {
	w := s.watch()
	start, stop, monitor := Op("web", "start", 0), Op("web", "stop", 0), Op("web", "monitor", time.Hour)
	var runs []string
	for i, op := range []lrmd.Op{start, monitor, stop} {
		for range 2 {
			if call := s.execute(op); call != i+1 {
				s.t.Errorf("the %s operation got call ID %d, want %d", op.Action, call, i+1)
			}
		}
		run := s.nextRun()
		runs = append(runs, run.Req.Action)
		run.End(exitedWith(agents.ExitCode(i)))
		s.next(w)
		// If a finished request is repeated, the executor must report its result again,
		// because the caller may have missed the first report.
		if call := s.execute(op); call != i+1 {
			s.t.Errorf("retrying %s after it finished returned call ID %d, want %d", op.Action, call, i+1)
		}
		if r := s.next(w); r.CallID != i+1 || int(r.ExitCode) != i {
			s.t.Errorf("the retry reported %+v, want call ID %d with exit code %d", r, i+1, i)
		}
	}
	if d := cmp.Diff([]string{"start", "monitor", "stop"}, runs); d != "" {
		s.t.Errorf("the agent ran the wrong actions (-want +got):\n%s", d)
	}
	start.UserData = "4:1:0:web"
	if call := s.execute(start); call != 4 {
		s.t.Errorf("a request with a new transition key got call ID %d, want 4", call)
	}
	if run := s.nextRun(); run.Req.Action != "start" {
		s.t.Errorf("the agent ran the %s action again, want the new start action", run.Req.Action)
	}
}

func testRepeatedCancelAndForget(t *testing.T, s *session) {
	s.Double.Answer("monitor", exitedWith(0))
	w := s.watch()
	s.execute(Op("web", "monitor", time.Hour))
	s.next(w)
	for i := range 2 {
		if known, err := s.Executor.Cancel(s.ctx, "web", "monitor", time.Hour); known != (i == 0) || err != nil {
			t.Errorf("call %d of Cancel returned %t, %v; want %t, nil", i+1, known, err, i == 0)
		}
	}
	s.next(w)
	for range 2 {
		if err := s.Executor.Forget(s.ctx, "web"); err != nil {
			t.Error(err)
		}
	}
	s.execute(Op("db", "monitor", 0))
	if r := s.next(w); r.Op.Resource != "db" {
		t.Errorf("repeating Cancel or Forget reported the result %+v, want none", r)
	}
}

// testEndedRecurringIsReported checks that a recurring operation is reported as canceled if it ends before it has
// produced a result. The test ends the operation in three ways: by calling Cancel, by calling Forget, and by
// submitting a replacement.
func testEndedRecurringIsReported(t *testing.T, s *session) {
	w := s.watch()
	op := func(key string, delay time.Duration) lrmd.Op {
		o := Op("web", "monitor", time.Hour)
		o.UserData, o.StartDelay = key, delay
		return o
	}
	cancel := func() error {
		_, err := s.Executor.Cancel(s.ctx, "web", "monitor", time.Hour)
		return err
	}
	for _, c := range []struct {
		how   string
		delay time.Duration
		end   func() error
	}{
		{"cancelled before its first run", time.Hour, cancel},
		{"cancelled while it runs", 0, cancel},
		{"forgotten before its first run", time.Hour, func() error { return s.Executor.Forget(s.ctx, "web") }},
		{"forgotten while it runs", 0, func() error { return s.Executor.Forget(s.ctx, "web") }},
		{"replaced before its first run", time.Hour, func() error {
			s.execute(op("other", time.Hour))
			return nil
		}},
	} {
		call := s.execute(op(c.how, c.delay))
		if c.delay == 0 {
			s.nextRun()
		}
		if err := c.end(); err != nil {
			t.Fatal(err)
		}
		if r := s.next(w); r.CallID != call || r.Status != lrmd.StatusCancelled || r.Op.UserData != c.how {
			t.Errorf("monitor %s: got the result %+v, want call %d to be reported as canceled", c.how, r, call)
		}
	}
}

func testCancelUnknown(t *testing.T, s *session) {
	if known, err := s.Executor.Cancel(s.ctx, "web", "monitor", time.Hour); known || err != nil {
		t.Errorf("canceling an unknown operation returned %t, %v; want false, nil", known, err)
	}
}

func testForget(t *testing.T, s *session) {
	s.Double.Answer("start", exitedWith(0))
	s.Double.Answer("monitor", exitedWith(0))
	w := s.watch()
	s.execute(Op("web", "start", 0))
	s.next(w)
	s.execute(Op("web", "monitor", time.Hour))
	s.next(w)
	s.execute(Op("db", "start", 0))
	s.next(w)
	if err := s.Executor.Forget(s.ctx, "web"); err != nil {
		t.Fatal(err)
	}
	if r := s.next(w); r.Status != lrmd.StatusCancelled {
		t.Errorf("got the result %+v after Forget, want the monitor to be reported as canceled", r)
	}
	snap := s.watch().Snapshot()
	if len(snap.Recurring) != 0 || len(snap.Results) != 1 || snap.Results[0].Op.Resource != "db" {
		t.Errorf("got the snapshot %+v after forgetting web, want only the result for db", snap)
	}
	if err := s.Executor.Forget(s.ctx, ""); err != nil {
		t.Fatal(err)
	}
	if snap := s.watch().Snapshot(); len(snap.Results) != 0 {
		t.Errorf("results remain after forgetting all resources: %+v", snap)
	}
}

func testExpectArrival(t *testing.T, s *session) {
	s.Double.Answer("start", exitedWith(0))
	s.Double.Answer("monitor", exitedWith(agents.NotRunning))
	w := s.watch()
	seal := s.seal(s.watchHolds(), "first").Seal
	for _, op := range []lrmd.Op{Op("vm", "monitor", 0), Op("web", "start", 0)} {
		s.execute(op)
		s.next(w)
		if err := s.Executor.Pin(s.ctx, hold.Permit{Seal: seal, Position: 1}, op.Resource, "node2"); err != nil {
			t.Fatal(err)
		}
	}
	if snap := s.watch().Snapshot(); len(snap.Results) != 2 || len(snap.Instances) != 2 || !snap.Instances[1].Known() {
		t.Errorf("got the snapshot %+v, want both results, an instance for vm, and the unchanged instance of web", snap)
	}
	if err := s.Executor.Forget(s.ctx, "vm"); err != nil {
		t.Fatal(err)
	}
	if strays := s.watch().Snapshot().Strays; !slices.Equal(strays, []string{"vm"}) {
		t.Errorf("Snapshot.Strays is %v after the results of vm were deleted, want [vm]", strays)
	}
	probe := Op("vm", "monitor", 0)
	probe.UserData += "-second" // A request with the old key would count as a retry.
	s.execute(probe)
	s.next(w)
	if strays := s.watch().Snapshot().Strays; len(strays) > 0 {
		t.Errorf("Snapshot.Strays is %v after a probe, want it to be empty", strays)
	}
}

func testSnapshotThenResults(t *testing.T, s *session) {
	s.Double.Answer("monitor", exitedWith(8))
	w := s.watch()
	s.execute(Op("web", "monitor", time.Hour))
	s.next(w)
	s.execute(Op("web", "promote", 0))
	run := s.nextRun()
	late := s.watch()
	snap := late.Snapshot()
	if snap.Boot == "" || snap.Boot != w.Snapshot().Boot {
		t.Errorf("the executor's boot ID changed from %q to %q", w.Snapshot().Boot, snap.Boot)
	}
	if len(snap.Results) != 1 || snap.Results[0].ExitCode != 8 || len(snap.Recurring) != 1 ||
		len(snap.InFlight) != 1 || snap.InFlight[0].Action != "promote" {
		t.Errorf("got the snapshot %+v, want the recurring monitor, its result and the running promote", snap)
	}
	run.End(exitedWith(0))
	if r := s.next(late); r.Op.Action != "promote" || r.ExitCode != 0 {
		t.Errorf("got the result %+v after the snapshot, want a successful promote", r)
	}
}

func testSentinelErrors(t *testing.T, s *session) {
	if _, err := s.Executor.Execute(s.ctx, lrmd.Op{}); !errors.Is(err, lrmd.ErrInvalid) {
		t.Errorf("executing an empty operation returned %v, want ErrInvalid", err)
	}
	if _, err := s.Executor.Metadata(s.ctx, lrmd.Agent{Class: "ocf", Type: "none"}); !errors.Is(err, lrmd.ErrNoAgent) {
		t.Errorf("getting the metadata of an unknown agent returned %v, want ErrNoAgent", err)
	}
	if _, err := s.Executor.Agents(s.ctx, "none", ""); !errors.Is(err, lrmd.ErrNoAgent) {
		t.Errorf("listing the agents of an unknown class returned %v, want ErrNoAgent", err)
	}
}

func testListsAndMetadata(t *testing.T, s *session) {
	text, err := s.Executor.Metadata(s.ctx, lrmd.Agent{Class: "ocf", Provider: "test", Type: "T"})
	if err != nil || text != "<resource-agent name=\"T\"/>" {
		t.Errorf("Metadata returned %q, %v; want the fake agent's metadata", text, err)
	}
	for what, f := range map[string]func() ([]string, error){
		"[ocf]":               func() ([]string, error) { return s.Executor.Classes(s.ctx) },
		"[T U]":               func() ([]string, error) { return s.Executor.Agents(s.ctx, "ocf", "test") },
		"[heartbeat quorate]": func() ([]string, error) { return s.Executor.Providers(s.ctx, "") },
	} {
		names, err := f()
		if got := "[" + strings.Join(names, " ") + "]"; err != nil || got != what {
			t.Errorf("got the list %s and the error %v, want %s and no error", got, err, what)
		}
	}
}

func testWatchEnds(t *testing.T, s *session) {
	w := s.watch()
	ctx, cancel := context.WithCancel(s.ctx)
	cancel()
	if _, err := w.Next(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("reading from a watch with a canceled context returned %v, want context.Canceled", err)
	}
	if err := w.Close(); err != nil {
		t.Error(err)
	}
	if _, err := w.Next(s.ctx); !errors.Is(err, lrmd.ErrClosed) {
		t.Errorf("reading from a closed watch returned %v, want ErrClosed", err)
	}
}

func testOperationsRunSerially(t *testing.T, s *session) {
	w := s.watch()
	s.execute(Op("web", "stop", 0))
	s.execute(Op("web", "start", 0))
	s.execute(Op("db", "start", 0))
	first, second := s.nextRun(), s.nextRun()
	if first.Req.Instance == second.Req.Instance {
		t.Fatal("two operations of one resource ran at once")
	}
	if first.Req.Instance == "db" {
		first, second = second, first
	}
	if first.Req.Action != "stop" {
		t.Errorf("the %s action ran first, want the stop that was submitted before it", first.Req.Action)
	}
	first.End(exitedWith(0))
	if third := s.nextRun(); third.Req.Instance != "web" || third.Req.Action != "start" {
		t.Errorf("the third request to the agent was %+v, want the start of web", third.Req)
	} else {
		third.End(exitedWith(0))
	}
	second.End(exitedWith(0))
	for range 3 {
		s.next(w)
	}
}

func testTwoWatchers(t *testing.T, s *session) {
	s.Double.Answer("start", exitedWith(0))
	a, b := s.watch(), s.watch()
	s.execute(Op("web", "start", 0))
	if d := cmp.Diff(s.next(a), s.next(b)); d != "" {
		t.Errorf("two watchers got different results (-first +second):\n%s", d)
	}
}

func testUnknownClass(t *testing.T, s *session) {
	w := s.watch()
	op := Op("web", "start", 0)
	op.Agent.Class = "nagios"
	s.execute(op)
	if r := s.next(w); r.ExitCode != 5 || r.Status != lrmd.StatusNotInstalled || r.ExitReason == "" {
		t.Errorf("a start with an unknown agent class returned %+v, want \"not installed\" with a reason", r)
	}
	op.Action = "stop" // a failed stop would get the node fenced
	s.execute(op)
	if r := s.next(w); r.ExitCode != 0 || r.Status != lrmd.StatusDone {
		t.Errorf("a stop with an unknown agent class returned %+v, want success", r)
	}
}
