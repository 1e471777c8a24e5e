// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/cib/document"
	cibengine "github.com/quorate/quorate/cib/engine"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
	"github.com/quorate/quorate/transition/runner"
)

// A testCluster runs three nodes in one process. It has real controllers, CIB replicas,
// schedulers and transition engines on an in-memory ring, and fake executors.
type testCluster struct {
	t     *testing.T
	net   *cibtest.Net
	world *resourceTracker
	nodes []*testNode
}

type testNode struct {
	id    messaging.NodeID
	name  string
	store *cibengine.Engine
	exec  *fakeExecutor
	eng   *Engine
	done  chan error
	stop  context.CancelFunc
}

func newTestCluster(t *testing.T) *testCluster {
	l := &testCluster{t: t, net: cibtest.NewNet(), world: &resourceTracker{active: map[string]map[string]bool{}}}
	for i := 1; i <= 3; i++ {
		l.nodes = append(l.nodes, l.start(messaging.NodeID(i)))
	}
	return l
}

func (l *testCluster) start(id messaging.NodeID) *testNode {
	n := &testNode{id: id, name: fmt.Sprintf("node%d", id), done: make(chan error, 1)}
	log := slog.New(slog.DiscardHandler)
	store, err := cibengine.Open(cibengine.Config{Bus: l.net.Bus(id, n.name), NodeName: n.name, Clock: clock.Runtime(), Log: log})
	if err != nil {
		l.t.Fatal(err)
	}
	n.store, n.exec = store, &fakeExecutor{world: l.world, node: n.name, results: map[string]lrmd.Result{}, recurring: map[string]lrmd.Op{}}
	ids := 0
	cfg := view.DefaultConfig(id, n.name, func() string {
		ids++
		return fmt.Sprintf("%08d-0000-4000-8000-%012d", id, ids)
	})
	n.eng = New(Config{
		Core: cfg, Bus: l.net.Bus(id, n.name), Detector: absentDetector{}, Store: store, Exec: n.exec, Policy: inProcessScheduler{},
		Engine: runner.New(runner.Config{Clock: clock.Runtime(), Log: log}), Fencer: noFencer{},
		Clock: clock.Runtime(), Log: log, Observer: NewMetrics(prometheus.NewRegistry()),
	})
	ctx, cancel := context.WithCancel(context.Background())
	n.stop = cancel
	go func() { n.done <- n.eng.Run(ctx) }()
	return n
}

// close stops all components that are still running.
func (l *testCluster) close() {
	for _, n := range l.nodes {
		n.stop()
		<-n.eng.done
		_ = n.eng.cfg.Engine.Close()
		_ = n.store.Close()
		_ = n.eng.cfg.Bus.Close()
	}
}

func (l *testCluster) configure(xml ...string) {
	l.t.Helper()
	for _, x := range xml {
		section, data, _ := strings.Cut(x, " ")
		if _, err := l.nodes[0].store.Do(l.t.Context(), cib.Request{
			Op: cib.OpModify, Section: section, Data: []byte(data), CanCreate: true, Client: "test",
		}); err != nil {
			l.t.Fatal(err)
		}
	}
}

// waitUntil advances the fake clock until the condition holds.
func (l *testCluster) waitUntil(what string, cond func() bool) time.Duration {
	l.t.Helper()
	began := time.Now()
	for !cond() {
		if time.Since(began) > time.Minute {
			for _, n := range l.nodes {
				st, err := n.eng.Status(l.t.Context())
				l.t.Logf("%s: %+v %v active %v", n.name, st, err, l.world.where("r"))
			}
			l.t.Fatalf("%s: not within a minute", what)
		}
		<-time.NewTimer(10 * time.Millisecond).C
	}
	return time.Since(began)
}

func (l *testCluster) idle() bool {
	for _, n := range l.nodes {
		select {
		case <-n.eng.done:
			continue
		default:
		}
		st, err := n.eng.Status(l.t.Context())
		if err != nil || !st.Idle || st.DC == "" {
			return false
		}
	}
	return true
}

var simple = []string{
	`crm_config <crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>`,
	`resources <resources><primitive id="r" class="ocf" provider="test" type="Flag"><operations><op id="rm" name="monitor" interval="10s"/></operations></primitive></resources>`,
}

func TestResourceFailsOverAfterNodeLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newTestCluster(t)
		defer l.close()
		l.waitUntil("cluster", l.idle)
		l.configure(simple...)
		took := l.waitUntil("start", func() bool { return l.idle() && len(l.world.where("r")) == 1 })
		if took > time.Second {
			t.Errorf("configured to started took %v", took)
		}
		was := l.world.where("r")[0]
		n := l.nodes[was[4]-'1']
		n.stop()
		<-n.eng.done
		l.world.died(was)
		l.net.Kill(n.id)
		took = l.waitUntil("failover", func() bool { return l.idle() && len(l.world.where("r")) == 1 })
		if took > time.Second {
			t.Errorf("failover took %v", took)
		}
		if now := l.world.where("r")[0]; now == was || l.world.violated() != "" {
			t.Errorf("r on %s, was on %s: %s", now, was, l.world.violated())
		}
	})
}

func TestCleanShutdownStopsResourcesAndEngine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newTestCluster(t)
		defer l.close()
		l.waitUntil("cluster", l.idle)
		l.configure(simple...)
		l.waitUntil("start", func() bool { return l.idle() && len(l.world.where("r")) == 1 })
		was := l.world.where("r")[0]
		n := l.nodes[was[4]-'1']
		if err := n.eng.RequestShutdown(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := <-n.done; err != nil {
			t.Errorf("run ended with %v", err)
		}
		if slices.Contains(l.world.where("r"), was) {
			t.Error("left with r active")
		}
		l.waitUntil("r elsewhere", func() bool { return l.idle() && len(l.world.where("r")) == 1 })
		if _, err := n.eng.Status(t.Context()); !errors.Is(err, crmd.ErrClosed) {
			t.Errorf("status of a controller that left: %v", err)
		}
	})
}

func TestControllerCanQueryTheStatusOfAnotherNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newTestCluster(t)
		defer l.close()
		l.waitUntil("cluster", l.idle)
		st, err := l.nodes[0].eng.NodeStatus(t.Context(), "node3")
		if err != nil || st.Node != "node3" || st.DC == "" {
			t.Errorf("%+v %v", st, err)
		}
		if _, err := l.nodes[0].eng.NodeStatus(t.Context(), "nobody"); !errors.Is(err, crmd.ErrNoNode) {
			t.Errorf("a node that does not exist: %v", err)
		}
		peers, err := l.nodes[1].eng.Peers(t.Context())
		if err != nil || len(peers) != 3 || !peers[2].Controller {
			t.Errorf("%+v %v", peers, err)
		}
		if err := l.nodes[0].eng.Fence(t.Context(), "node2", "reboot", time.Second, 0); !errors.Is(err, crmd.ErrFencing) {
			t.Errorf("fencing without a device: %v", err)
		}
		var list []crmd.FenceEvent
		l.waitUntil("word of the fencing", func() bool {
			list, err = l.nodes[2].eng.FenceHistory(t.Context(), "*")
			return err != nil || len(list) > 0 && list[0].State != fencing.StatePending
		})
		if err != nil || len(list) != 1 || list[0].State != fencing.StateFailed || list[0].Target != "node2" {
			t.Errorf("history on another node: %+v %v", list, err)
		}
		if err := l.nodes[0].eng.Health(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// This test checks that the engine cancels an old transition when a new transition begins. Late steps of the old
// transition must be ignored, because the new transition reuses the same action IDs. The situation arises when a
// controller loses the DC role during a transition and then wins the role again.
func TestNewTransitionCancelsOldTransition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancelCause(t.Context())
		e := New(Config{Core: view.DefaultConfig(1, "node1", func() string { return "id" }), Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler)})
		e.ctx, e.cancel = ctx, cancel
		engine := &stalledEngine{}
		e.cfg.Engine = engine
		e.beginTransition(step.Begin{Graph: &graph.Graph{}})
		synctest.Wait()
		e.beginTransition(step.Begin{Graph: &graph.Graph{}})
		synctest.Wait()
		if len(engine.begun) != 2 || engine.begun[0].Err() == nil || engine.begun[1].Err() != nil {
			t.Errorf("%d transitions were begun, the first is not the only one that ended", len(engine.begun))
		}
		cancel(errLeft)
		e.wg.Wait()
	})
}

// stalledEngine is a transition engine whose transitions never make progress.
type stalledEngine struct{ begun []context.Context }

func (s *stalledEngine) Begin(ctx context.Context, _ *graph.Graph, _ transition.Options) (transition.Run, error) {
	s.begun = append(s.begun, ctx)
	return stalledRun{}, nil
}

func (s *stalledEngine) Close() error { return nil }

type stalledRun struct{}

func (stalledRun) Next(ctx context.Context) (transition.Step, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (stalledRun) Confirm(context.Context, transition.Confirm) error { return nil }
func (stalledRun) Abort(context.Context, transition.Abort) error     { return nil }

// The following types are fakes of the nodes' dependencies.

type noFencer struct{}

func (noFencer) Describe(context.Context, string) (fence.Info, error) { return fence.Info{}, nil }

func (noFencer) Fence(context.Context, fencing.Device, string, string, time.Duration) error {
	return errors.New("no device")
}

// inProcessScheduler runs the real scheduler in process.
type inProcessScheduler struct{}

func (inProcessScheduler) Compute(_ context.Context, req pengine.Request) (pengine.Reply, error) {
	root, err := document.Parse(req.CIB)
	if err != nil {
		return pengine.Reply{}, err
	}
	res, err := sched.Schedule(sched.Input{CIB: root, Now: req.Now})
	if err != nil {
		return pengine.Reply{}, err
	}
	return pengine.Reply{Graph: graph.Marshal(res.Graph), RecheckBy: res.RecheckBy}, nil
}

func (inProcessScheduler) Close() error { return nil }

// resourceTracker records which resources are really active on which nodes.
type resourceTracker struct {
	mu        sync.Mutex
	active    map[string]map[string]bool
	violation string
}

func (w *resourceTracker) set(rsc, node string, on bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	m := w.active[rsc]
	if m == nil {
		m = map[string]bool{}
		w.active[rsc] = m
	}
	delete(m, node)
	if on {
		if len(m) > 0 {
			w.violation = fmt.Sprintf("%s started on %s while on %v", rsc, node, m)
		}
		m[node] = true
	}
}

func (w *resourceTracker) where(rsc string) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Sorted(maps.Keys(w.active[rsc]))
}

func (w *resourceTracker) violated() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.violation
}

func (w *resourceTracker) died(node string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, m := range w.active {
		delete(m, node)
	}
}

// fakeExecutor is an executor that records the state of its resources in the shared
// [resourceTracker].
type fakeExecutor struct {
	lrmd.Executor
	gate      hold.Gate
	holds     hold.Ledger
	seals     int
	world     *resourceTracker
	node      string
	mu        sync.Mutex
	calls     int
	results   map[string]lrmd.Result
	recurring map[string]lrmd.Op
	watches   []*fakeWatch
}

func (f *fakeExecutor) Execute(_ context.Context, op lrmd.Op) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if op.Permit != (hold.Permit{}) {
		if err := f.gate.Admit(op.Resource, op.Permit); err != nil {
			return 0, err
		}
	}
	f.calls++
	call := f.calls
	f.holds.Add(op.Holds()...)
	f.announce(f.gate.Update(op.Resource, f.holds.Of(op.Resource)))
	if op.Action == "start" {
		f.world.set(op.Resource, f.node, true)
	}
	time.AfterFunc(20*time.Millisecond, func() { f.finish(op, call) })
	return call, nil
}

func (f *fakeExecutor) finish(op lrmd.Op, call int) {
	res := lrmd.Result{Op: op, CallID: call, Started: time.Now(), Ended: time.Now()}
	switch op.Action {
	case "stop":
		f.world.set(op.Resource, f.node, false)
	case "monitor":
		if !slices.Contains(f.world.where(op.Resource), f.node) {
			res.ExitCode = 7
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	key := fmt.Sprint(op.Resource, op.Action, op.Interval)
	f.results[key] = res
	if op.Interval > 0 {
		f.recurring[key] = op
	}
	f.holds.Add(res.Found()...)
	if op.Action == "stop" || op.Interval == 0 && res.ExitCode == 7 {
		f.holds.Refute(op.Resource, hold.Active, hold.Promoted)
	}
	f.announce(f.gate.Update(op.Resource, f.holds.Of(op.Resource)))
	for _, w := range f.watches {
		w.ch <- lrmd.Event{Result: &res}
	}
}

func (f *fakeExecutor) announce(u hold.Update) {
	for _, w := range f.watches {
		w.ch <- lrmd.Event{Update: &u}
	}
}

func (f *fakeExecutor) Seal(_ context.Context, tag string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.seals++
	name := hold.Seal(fmt.Sprint(f.seals))
	f.gate.Seal(name)
	f.announce(hold.Update{Seal: name, Holds: f.holds.All(), Tag: tag})
	return nil
}

func (f *fakeExecutor) Cancel(_ context.Context, rsc, action string, every time.Duration) (bool, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	key := fmt.Sprint(rsc, action, every)
	_, known := f.recurring[key]
	delete(f.recurring, key)
	return known, nil
}

func (f *fakeExecutor) Forget(_ context.Context, rsc string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.results, func(_ string, r lrmd.Result) bool { return r.Op.Resource == rsc })
	maps.DeleteFunc(f.recurring, func(_ string, op lrmd.Op) bool { return op.Resource == rsc })
	return nil
}

func (f *fakeExecutor) WatchHolds(context.Context) (lrmd.HoldWatch, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	w := &fakeWatch{snap: lrmd.Snapshot{Boot: "1"}, ch: make(chan lrmd.Event, 1000)}
	for _, k := range slices.Sorted(maps.Keys(f.results)) {
		w.snap.Results = append(w.snap.Results, f.results[k])
	}
	for _, k := range slices.Sorted(maps.Keys(f.recurring)) {
		w.snap.Recurring = append(w.snap.Recurring, f.recurring[k])
	}
	f.watches = append(f.watches, w)
	return w, nil
}

func (f *fakeExecutor) Metadata(context.Context, lrmd.Agent) (string, error) {
	return "", lrmd.ErrNoAgent
}

func (f *fakeExecutor) Agents(context.Context, string, string) ([]string, error) { return nil, nil }
func (f *fakeExecutor) Providers(context.Context, string) ([]string, error)      { return nil, nil }
func (f *fakeExecutor) Classes(context.Context) ([]string, error)                { return nil, nil }
func (f *fakeExecutor) Disown(ctx context.Context, resource string) error {
	return f.Forget(ctx, resource)
}
func (f *fakeExecutor) SetUnits(context.Context, []string) error { return nil }
func (f *fakeExecutor) Close() error                             { return nil }

// An absentDetector refuses to watch for silent members.
type absentDetector struct{ messaging.Detector }

func (absentDetector) WatchSilence(context.Context) (messaging.SilenceWatch, error) {
	return nil, messaging.ErrClosed
}

type fakeWatch struct {
	snap lrmd.Snapshot
	ch   chan lrmd.Event
}

func (w *fakeWatch) Snapshot() lrmd.Snapshot { return w.snap }

func (w *fakeWatch) Next(ctx context.Context) (lrmd.Event, error) {
	select {
	case r := <-w.ch:
		return r, nil
	case <-ctx.Done():
		return lrmd.Event{}, ctx.Err()
	}
}

func (w *fakeWatch) Close() error { return nil }
