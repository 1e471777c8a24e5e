// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// runWatched runs a scenario until the given time, and calls watch after each event. It stops at the first problem
// that watch describes, and returns that description. It disregards the simulation's own checkers.
func runWatched(t *testing.T, text string, until time.Duration, watch func(w *world) string) (*world, string) {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	w := newWorld(s, io.Discard)
	w.begin()
	for w.now < until {
		w.advance()
		if problem := watch(w); problem != "" {
			return w, fmt.Sprintf("at %v, %s", w.now.Round(time.Millisecond), problem)
		}
	}
	return w, ""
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
	t.Run("control with an earlier shutdown", run(1000))
	t.Run("control with a later shutdown", run(4000))
	for ms := 2400; ms <= 2800; ms += 20 {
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
	t.Run("control with an earlier change", run(1000))
	t.Run("control with a later change", run(5000))
	for ms := 2400; ms <= 2800; ms += 50 {
		t.Run(fmt.Sprint(ms, "ms"), run(ms))
	}
}

// This test checks that the second attempt of a promotion does not wait for the slow start of an unrelated resource.
func TestRetryOfPromotionDoesNotWaitForUnrelatedStart(t *testing.T) {
	const text = `cluster
resource name=db kind=promotable max=1 start=3s
resource name=warehouse start=%s
fail-action resource=db action=promote times=1 after=0s`
	t.Run("control with a quick start", mustBePromoted(fmt.Sprintf(text, "1s")))
	t.Run("control with an unrelated write", mustBePromoted(fmt.Sprintf(text, "10m")+"\nwrite after=60s"))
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
	t.Run("control without notifications", run(false))
	t.Run("scenario", run(true))
}

// This test checks that a service in a recovered guest is stopped there before it moves. The administrator has turned
// off the service's probes in the guest, so the cluster depends on the history that the guest has recorded.
func TestServiceMovesOutOfRecoveredGuestWhileNotificationWaits(t *testing.T) {
	run := func(notify bool, delay string) func(*testing.T) {
		return func(t *testing.T) {
			s, err := Parse(fmt.Sprintf(recoveredGuest, notify) + "ban resource=app node=g1 after=" + delay)
			if err != nil {
				t.Fatal(err)
			}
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
	for _, delay := range []string{"35s", "45s", "55s", "65s"} {
		t.Run("control without notifications, "+delay, run(false, delay))
		t.Run(delay, run(true, delay))
	}
}
