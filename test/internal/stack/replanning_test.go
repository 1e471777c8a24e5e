// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// This test checks that a node does not leave cleanly at shutdown-escalation while some of its probes are outstanding.
// Node3 boots while "db" is starting slowly on node2, and its init system starts "app". The DC probes the fence device
// on node3, but postpones the probes of "db" and "app" until the start has ended. Node3 is then told to shut down.
func TestEscalatedShutdownOfPartlyProbedNodeDoesNotDuplicateService(t *testing.T) {
	for _, c := range sample([]struct{ name, start string }{
		{"control with a start that ends in time", "15m"},
		{"the start outlasts shutdown-escalation", "25m"},
	}) {
		t.Run(c.name, func(t *testing.T) {
			text := `cluster nodes=3
resource name=db prefer=node2 start=` + c.start + `
resource name=app after=db prefer=node1
power-off node=node3 for=20s on=start after=5s
shutdown node=node3 for=2h after=90s`
			hasStarted := false
			_, problem := runWatched(t, text, 30*time.Minute, func(w *world) string {
				node3 := w.machine("node3")
				if !hasStarted && node3.on && node3.boots > 1 {
					hasStarted = true
					node3.startByHand("app")
				}
				if node3.on && node3.services["app"].active() && w.machine("node1").services["app"].active() {
					return "app is active on node1 and on node3, which was neither probed for it nor fenced"
				}
				return ""
			})
			if !hasStarted {
				t.Fatal("node3 has not rebooted")
			}
			if problem != "" {
				t.Error(problem)
			}
		})
	}
}

// This test checks that a failed promotion is retried although unrelated events have caused follow-up plans before.
// The slow start of "warehouse" keeps a transition running all the time. Each of the earlier events starts the
// instances of a unique clone, long after the previous event has settled.
func TestPromotionIsRetriedAfterUnrelatedFollowUpPlans(t *testing.T) {
	run := func(events int) func(*testing.T) {
		text := `cluster
resource name=db kind=promotable max=1
resource name=address kind=unique
resource name=warehouse start=12m
` + strings.Repeat("disable resource=address for=5s after=30s\n", events) + `fail-action resource=db action=promote times=1 after=30s
crash-service resource=db after=1s`
		return mustBePromoted(text)
	}
	runInFullTier(t, "control with one earlier event", run(1))
	t.Run("three earlier events", run(3))
}

// sweepGuestBoots boots the guest g1, whose init system starts "web". The cluster plans to start "app" in the guest, and
// then "web" on node1. An unrelated attribute causes a scheduler run shortly before the guest's container starts. With
// some delays, the container and the connection both start during that run. The DC then aborts the old transition so
// that the guest is probed, but starts the new plan, which has no probes in the guest either.
func sweepGuestBoots(t *testing.T, watch func(w *world) string) {
	t.Helper()
	run := func(ms int) func(*testing.T) {
		return func(t *testing.T) {
			text := fmt.Sprintf(`cluster compute-time=2s timing=%d
resource name=disk prefer=node2 start=3s
resource name=vm guest=g1 prefer=node2 after=disk
resource name=app prefer=g1
resource name=web prefer=node1 after=app`, ms)
			isArmed, hasBooted := true, false
			_, problem := runWatched(t, text, 30*time.Second, func(w *world) string {
				if m := w.machine("node2"); isArmed && m.services["disk"].active() {
					isArmed = false
					up := cib.AttrUpdate{Node: m.name, Name: "master-unrelated", Value: "1"}
					w.after(time.Duration(ms)*time.Millisecond, func() {
						m.cib.post(requestStream, func() { m.cib.setAttr(up, func(cib.Result, error) {}) })
					})
				}
				if guest := w.machine("g1"); !hasBooted && guest.on {
					hasBooted = true
					guest.startByHand("web")
				}
				return watch(w)
			})
			if !hasBooted {
				t.Fatal("g1 has not booted")
			}
			if problem != "" {
				t.Error(problem)
			}
		}
	}
	runInFullTier(t, "control with an earlier change", run(100))
	runInFullTier(t, "control with a later change", run(10000))
	for _, ms := range sampleRange(2400, 2800, 40) {
		t.Run(fmt.Sprint(ms, "ms"), run(ms))
	}
}

// This test checks that a guest is probed before the plan continues, even if it connects during a scheduler run.
// Otherwise a service that already runs in the guest is started a second time.
func TestGuestIsProbedFirstIfItConnectsDuringSchedulerRun(t *testing.T) {
	sweepGuestBoots(t, func(w *world) string {
		if w.machine("g1").services["web"].active() && w.machine("node1").services["web"].active() {
			return "web is active in g1 and on node1"
		}
		return ""
	})
}

// sweepShutdowns asks node3 to shut down shortly before the running transition starts "app" there. With some delays,
// that start begins and ends during the scheduler run that plans the shutdown. The scheduler has not seen the start, so
// its graph lets node3 leave without any stop. The scenario contains no fault.
func sweepShutdowns(t *testing.T, fencing string, watch func(w *world) string) {
	t.Helper()
	run := func(ms int) func(*testing.T) {
		return func(t *testing.T) {
			text := fmt.Sprintf(`cluster compute-time=800ms fencing=%s timing=%d
resource name=db prefer=node2 start=3s
resource name=app after=db prefer=node3
disable resource=db for=15s
shutdown node=node3 for=5m on=start after=%[2]dms`, fencing, ms)
			if _, problem := runWatched(t, text, time.Minute, watch); problem != "" {
				t.Error(problem)
			}
		}
	}
	runInFullTier(t, "control with an earlier shutdown", run(1000))
	runInFullTier(t, "control with a later shutdown", run(4000))
	for _, ms := range sampleRange(2400, 2800, 20) {
		t.Run(fmt.Sprint(ms, "ms"), run(ms))
	}
}

// This test checks that a clean shutdown does not get a node fenced if a resource starts on that node while the
// scheduler is planning the shutdown.
func TestShutdownIsNotFencedAfterStartDuringSchedulerRun(t *testing.T) {
	sweepShutdowns(t, "device", func(w *world) string {
		if m := w.script.fenced; m != nil {
			return m.name + " was fenced, although nothing had failed"
		}
		return ""
	})
}

// This test checks that a clean shutdown stops a resource that starts on the node while the scheduler is planning the
// shutdown. Fencing is disabled, so the resource would otherwise run twice.
func TestShutdownStopsResourceStartedDuringSchedulerRun(t *testing.T) {
	sweepShutdowns(t, "none", func(w *world) string {
		var hosts []string
		for _, m := range w.nodes {
			if m.services["app"].active() {
				hosts = append(hosts, m.name)
			}
		}
		if len(hosts) > 1 {
			return fmt.Sprint("app is active on ", hosts)
		}
		return ""
	})
}

// mustBePromoted checks that the resource "db" is promoted five minutes after the scenario has begun. It calls the
// given functions after each event.
func mustBePromoted(text string, watchers ...func(*world)) func(*testing.T) {
	return func(t *testing.T) {
		t.Helper()
		w, _ := runWatched(t, text, 5*time.Minute, func(w *world) string {
			for _, watch := range watchers {
				watch(w)
			}
			return ""
		})
		isPromoted := func(m *machine) bool { s := m.services["db"]; return s.active() && s.promoted }
		if !slices.ContainsFunc(w.nodes, isPromoted) {
			t.Errorf("db is not promoted at %v; the simulation's checkers report: %v", w.now.Round(time.Second), w.failure)
		}
	}
}

// setScoreDuringStop returns a watcher that sets an unrelated promotion score once, when the stop of "db" has been
// running for the given time. Such a change causes a scheduler run, but lets the running transition continue.
func setScoreDuringStop(delay time.Duration) func(*world) {
	isArmed := true
	return func(w *world) {
		for _, m := range w.nodes {
			if s := m.services["db"]; isArmed && s != nil && s.stopping {
				isArmed = false
				up := cib.AttrUpdate{Node: m.name, Name: "master-unrelated", Value: "1"}
				w.after(delay, func() {
					m.cib.post(requestStream, func() { m.cib.setAttr(up, func(cib.Result, error) {}) })
				})
			}
		}
	}
}

// This test checks that a failed promotion is tried again if the recovery ends during a scheduler run. The scheduler
// marks the recovery's start, so that the DC plans again after it. An unrelated attribute causes a scheduler run, the
// start ends during that run, and the new transition replaces one that is still starting the resource "warehouse". The
// new graph omits the finished start, but the request for another plan must survive.
func TestPromotionIsRetriedIfRecoveryEndsDuringSchedulerRun(t *testing.T) {
	run := func(ms int) func(*testing.T) {
		return mustBePromoted(fmt.Sprintf(`cluster compute-time=800ms timing=%d
resource name=db kind=promotable max=1 stop=3s
resource name=warehouse start=30s
fail-action resource=db action=promote times=1 after=0s`, ms), setScoreDuringStop(time.Duration(ms)*time.Millisecond))
	}
	runInFullTier(t, "control with an earlier change", run(1000))
	runInFullTier(t, "control with a later change", run(5000))
	for _, ms := range sampleRange(2400, 2800, 50) {
		t.Run(fmt.Sprint(ms, "ms"), run(ms))
	}
}

// This test checks that the second attempt of a promotion does not wait for the slow start of an unrelated resource.
func TestRetryOfPromotionDoesNotWaitForUnrelatedStart(t *testing.T) {
	const text = `cluster
resource name=db kind=promotable max=1 start=3s
resource name=warehouse start=%s
fail-action resource=db action=promote times=1 after=0s`
	runInFullTier(t, "control with a quick start", mustBePromoted(fmt.Sprintf(text, "1s")))
	runInFullTier(t, "control with an unrelated write", mustBePromoted(fmt.Sprintf(text, "10m")+"\nwrite after=60s"))
	t.Run("scenario", mustBePromoted(fmt.Sprintf(text, "10m")))
}

// recoveredGuest is a scenario in which one transition recovers the guest g1 and slowly stops a clone instance on node3.
// The clone uses notifications, and had an instance in the guest. The guest is back, and "app" runs in it again, long
// before the notification that follows the slow stop can be sent.
const recoveredGuest = `cluster
resource name=vm kind=vm guest=g1 prefer=node2
resource name=store kind=clone notify=%t stop=40s
resource name=app prefer=g1
crash-service resource=vm
ban resource=store node=node3 after=0s
`

// This test checks that a recovered guest is not recorded as fenced again while a notification of the recovery is
// still waiting. Each such record erases the history of the services that run in the guest.
func TestRecoveredGuestKeepsItsHistoryWhileNotificationWaits(t *testing.T) {
	run := func(notify bool) func(*testing.T) {
		return func(t *testing.T) {
			var recorded *service
			_, problem := runWatched(t, fmt.Sprintf(recoveredGuest, notify), 3*time.Minute, func(w *world) string {
				app, dc := w.machine("g1").services["app"], w.dc()
				if dc == nil || !w.machine("g1").on || !app.healthy() {
					return ""
				}
				state := document.ChildWith(document.Section(dc.cib.core.Root(), "status"), "node_state", "id", "g1")
				history := document.ChildWith(document.At(state, "lrm", "lrm_resources"), "lrm_resource", "id", "app")
				switch {
				case history != nil:
					recorded = app
				case recorded == app:
					return "app is running in g1, but its history was erased, and g1 has in_ccm=" + document.Get(state, "in_ccm")
				}
				return ""
			})
			if problem != "" {
				t.Error(problem)
			}
		}
	}
	runInFullTier(t, "control without notifications", run(false))
	t.Run("scenario", run(true))
}

// This test checks that a service in a recovered guest is stopped there before it moves. The administrator has turned
// off the service's probes in the guest, so the cluster depends on the history that the guest has recorded.
func TestServiceMovesOutOfRecoveredGuestWhileNotificationWaits(t *testing.T) {
	run := func(notify bool, delay string) func(*testing.T) {
		return func(t *testing.T) {
			s := parse(t, fmt.Sprintf(recoveredGuest, notify)+"ban resource=app node=g1 after="+delay)
			w := newWorld(s, io.Discard)
			document.Set(document.ByID(w.nodes[0].disk.stored, "rsc_location", "prefer-app"), "resource-discovery", "never")
			for w.begin(); w.now < 3*time.Minute && !w.finished && w.failure == nil; {
				w.advance()
			}
			if w.failure != nil {
				t.Error(w.failure)
			}
		}
	}
	for _, delay := range sample([]string{"35s", "45s", "55s", "65s"}) {
		runInFullTier(t, "control without notifications, "+delay, run(false, delay))
		t.Run(delay, run(true, delay))
	}
}

// The outage type describes a test scenario that interrupts a managed service. The cluster is expected to start the
// service again.
type outage struct {
	text    string
	service string
	prepare func(w *world) // optional; runs before the cluster starts
	watch   func(w *world) // optional; runs after each event
}

// mustEnd runs the scenario, and checks that the service is running five minutes after the last step. It ignores
// failures of the simulation's own recovery check (G4), because that check expects unmanaged resources to be
// recovered too.
func (o outage) mustEnd(t *testing.T) {
	t.Helper()
	s := parse(t, o.text)
	w := newWorld(s, io.Discard)
	if o.prepare != nil {
		o.prepare(w)
	}
	w.begin()
	for end := time.Hour; w.now < end && !w.finished; w.advance() {
		if w.script.done() {
			end = min(end, w.now+5*time.Minute)
		}
		if o.watch != nil {
			o.watch(w)
		}
		if w.failure != nil && w.failure.Checker != "G4" {
			t.Fatal(w.failure)
		}
	}
	if w.hostOf(o.service) != nil {
		return
	}
	dc := w.dc()
	root := dc.cib.core.Root()
	plan, err := sched.Schedule(sched.Input{CIB: root, Now: dc.wall()})
	if err != nil {
		t.Fatal(err)
	}
	state, err := status.Unpack(root, status.Settings{Now: dc.wall()})
	if err != nil {
		t.Fatal(err)
	}
	t.Errorf("%s is still stopped at %v. The status has %d failed actions, unclean nodes: %t, and the warnings %q. "+
		"A new plan would do this: %+v", o.service, w.now.Round(time.Second), len(state.Failed),
		slices.ContainsFunc(state.Nodes, func(n *status.Node) bool { return n.Unclean }),
		plan.Warnings, plan.Changes)
}

// mustEndByItself checks that the cluster recovers the service without any further event after the scenario's last
// step. It also runs a control case, which adds an unrelated CIB write to the scenario. That write makes the DC run the
// scheduler again.
func (o outage) mustEndByItself(t *testing.T) {
	t.Helper()
	control := o
	control.text += "\nwrite after=60s"
	runInFullTier(t, "control with an unrelated write", control.mustEnd)
	t.Run("scenario", o.mustEnd)
}

func addSetting(w *world, tag, set, name, value string) {
	document.Add(document.ByID(w.nodes[0].disk.stored, tag, set), "nvpair", "id", set+"-"+name, "name", name, "value", value)
}

// This test checks that a group with an unmanaged member is recovered after fencing. An administrator makes the
// group's last member unmanaged, and the group's node then loses power. Once the node has been fenced, the managed
// members must start on another node.
func TestPartlyUnmanagedGroupIsRecoveredAfterFencing(t *testing.T) {
	const text = `cluster
resource name=disk group=g prefer=node2
resource name=db group=g
resource name=app group=g
write
power-off node=node2 for=1h after=10s`
	runInFullTier(t, "control with all members managed", outage{text: text, service: "db"}.mustEnd)
	for _, meta := range sample([][2]string{{"is-managed", "false"}, {"maintenance", "true"}}) {
		t.Run(meta[0], outage{text: text, service: "db", watch: func(w *world) {
			if w.script.next == 1 && w.ledger.last == 1 {
				w.configure(Line{}, "", w.cfg.resource("app").attribute("meta_attributes", "meta", meta[0], meta[1]))
			}
		}}.mustEndByItself)
	}
}

// This test checks that multiple-active=block and multiple-active=stop_only do not prevent the recovery of a VM
// after an interrupted migration. The target node loses power during migrate_from. Only one copy of the VM was
// ever running, and the power loss has ended that copy, so the cluster must start the VM again.
func TestMultipleActivePolicyAllowsRecoveryAfterInterruptedMigration(t *testing.T) {
	const text = `cluster
resource name=vm kind=vm prefer=node2 migrate_from=5s
move resource=vm to=node3
power-off node=node3 for=1h on=migrate_from after=2s`
	runInFullTier(t, "control with the default policy", outage{text: text, service: "vm"}.mustEnd)
	for _, policy := range sample([]string{"block", "stop_only"}) {
		t.Run(policy, outage{text: text, service: "vm", prepare: func(w *world) {
			addSetting(w, "meta_attributes", "vm-meta", "multiple-active", policy)
		}}.mustEndByItself)
	}
}

// This test checks that a service is recovered after fencing has erased the record of the service's fatal error.
// All settings have their default values. A monitor on node2 returns OCF_ERR_CONFIGURED, which bans the service
// from all nodes. Node2 then loses power, and fencing node2 erases the record of that error. The DC must then run
// the scheduler again. Otherwise the service would stay stopped, and the cluster status would not show why.
func TestServiceRestartsOnceTheNodeWithItsFatalErrorIsFenced(t *testing.T) {
	seen := map[*agentRun]bool{}
	outage{service: "web", text: `cluster
resource name=web prefer=node2 stop=5s
crash-service resource=web sick=1
power-off node=node2 for=1h on=stop`, watch: func(w *world) {
		for _, run := range w.machine("node2").agents {
			if done := run.done; !seen[run] {
				seen[run] = true
				run.done = func(res lrmd.Result) {
					if res.ExitCode == outcome.GenericError {
						res.ExitCode = 6 // OCF_ERR_CONFIGURED
					}
					done(res)
				}
			}
		}
	}}.mustEndByItself(t)
}

// unmanageApp makes the resource "app" unmanaged after the scenario's first step.
func unmanageApp(w *world) {
	if w.script.next == 1 && w.ledger.last == 1 {
		w.configure(Line{}, "", w.cfg.resource("app").attribute("meta_attributes", "meta", "is-managed", "false"))
	}
}

// sweepWrites runs an outage scenario several times, and varies the delay before the scenario's CIB write. The
// write makes the DC run the scheduler, and the goal is for the fencing to finish during that scheduler run. A
// single delay would not hit that moment reliably, because neither the fence device nor the scheduler takes a
// fixed time.
func sweepWrites(t *testing.T, writingAfter func(delay string) outage) {
	t.Helper()
	runInFullTier(t, "control with an earlier write", writingAfter("1s").mustEnd)
	runInFullTier(t, "control with a later write", writingAfter("2500ms").mustEnd)
	for _, ms := range sampleRange(1700, 2000, 30) {
		delay := fmt.Sprint(ms, "ms")
		t.Run(delay, writingAfter(delay).mustEnd)
	}
}

// This test checks that the DC runs the scheduler again if a fencing finishes during a scheduler run. Node2 runs a
// group with one unmanaged member, and loses power. While node2 is being fenced, an unrelated CIB write makes the
// DC run the scheduler, and the fencing succeeds during that run.
//
// The previous transition is still stopping the resource "proxy" at that time. The transition from the new scheduler
// run therefore replaces an unfinished transition, and contains no fencing action of its own. The fencing has erased
// node2's operation history, but the input of the new scheduler run still had that history. The DC must therefore run
// the scheduler once more. In the control cases, the CIB write happens earlier or later.
func TestSchedulerRunsAgainIfFencingFinishesDuringRun(t *testing.T) {
	writingAfter := func(delay string) outage {
		return outage{service: "db", watch: unmanageApp, text: `cluster fence-time=2s compute-time=300ms
resource name=disk group=g prefer=node2
resource name=db group=g
resource name=app group=g
resource name=web prefer=node2
resource name=proxy after=web prefer=node3 stop=10s
write
power-off node=node2 for=1h after=10s
write on=fence after=` + delay}
	}
	sweepWrites(t, writingAfter)
}

// This test checks that the recovery of a group does not wait for the slow start of an unrelated resource. The
// group has one unmanaged member, and can be recovered only after its node has been fenced.
func TestRecoveryAfterFencingDoesNotWaitForUnrelatedStart(t *testing.T) {
	outage{service: "db", watch: unmanageApp, text: `cluster
resource name=disk group=g prefer=node2
resource name=db group=g
resource name=app group=g
resource name=warehouse prefer=node2 start=10m
write
power-off node=node2 for=1h after=10s`}.mustEndByItself(t)
}

// This test checks that failures expire on time while an unrelated resource is starting slowly. The resource db
// fails to start on every node. The cluster must start db after the failure timeout, without waiting for the
// unrelated start to finish.
func TestFailureExpiresDuringUnrelatedStart(t *testing.T) {
	outage{service: "db", text: `cluster
resource name=db failure-timeout=30s
resource name=warehouse start=10m
fail-action resource=db action=start times=3 after=0s`}.mustEndByItself(t)
}
