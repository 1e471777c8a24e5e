// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// This test checks that a node does not leave cleanly at shutdown-escalation while some of its probes are outstanding.
// Node3 boots while "db" is starting slowly on node2, and its init system starts "app". The DC probes the fence device
// on node3, but postpones the probes of "db" and "app" until the start has ended. Node3 is then told to shut down.
func TestEscalatedShutdownOfPartlyProbedNodeDoesNotDuplicateService(t *testing.T) {
	for _, c := range []struct{ name, start string }{
		{"control with a start that ends in time", "15m"},
		{"the start outlasts shutdown-escalation", "25m"},
	} {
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
					node3.services["app"] = &service{
						name: "app", spec: w.cfg.resource("app"), size: "0", started: true, forgotten: true, startedAt: w.now,
					}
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
	t.Run("control with one earlier event", run(1))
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
					guest.services["web"] = &service{
						name: "web", spec: w.cfg.resource("web"), size: "0", started: true, forgotten: true, startedAt: w.now,
					}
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
	t.Run("control with an earlier change", run(100))
	t.Run("control with a later change", run(10000))
	for ms := 2400; ms <= 2800; ms += 40 {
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
