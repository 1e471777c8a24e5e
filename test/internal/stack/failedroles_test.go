// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// applyPolicies writes three optional arguments of the scenario's "unit" lines into the initial CIB. The arguments
// are "ACTION-fail" (the on-fail policy of an action), "expire" (the failure timeout) and "clone-min".
func (o *orderWorld) applyPolicies() {
	for p := range document.All(o.nodes[0].disk.stored, "primitive") {
		id := document.ID(p)
		u := o.units[strings.TrimRight(id, "x")]
		if u == nil {
			continue
		}
		for op := range document.All(p, "op") {
			if policy := u.text(strings.TrimPrefix(document.ID(op), id+"-")+"-fail", ""); policy != "" {
				document.Set(op, "on-fail", policy)
			}
		}
		if u.has("clone-min") && id == u.name {
			clone := p.Parent()
			if len(u.members) > 1 {
				clone = clone.Parent()
			}
			meta := document.Child(clone, "meta_attributes")
			document.Add(meta, "nvpair", "id", id+"-minimum", "name", "clone-min", "value", u.text("clone-min", ""))
		}
		if u.has("expire") {
			meta := document.Add(p, "meta_attributes", "id", id+"-meta")
			document.Add(meta, "nvpair", "id", id+"-expire", "name", "failure-timeout", "value", u.text("expire", ""))
		}
	}
}

// roleStep is like [orderWorld.step], but it also handles an "unmanage" step that names a unit. That step makes
// the unit's first member unmanaged, or all members if the step has the argument "whole".
func (o *orderWorld) roleStep(l Line) {
	if l.Verb != "unmanage" || !l.has("resource") {
		o.step(l)
		return
	}
	u := o.units[l.text("resource", "")]
	members := u.members
	if !l.has("whole") {
		members = members[:1]
	}
	o.configureFor(l, func(on bool) (string, string) {
		var x xmlText
		for _, name := range members {
			x.add(`<primitive id="%s"><meta_attributes id="%[1]s-meta">`+
				`<nvpair id="%[1]s-managed" name="is-managed" value="%t"/></meta_attributes></primitive>`, name, !on)
		}
		return "", "<resources>" + u.wrap(x.String(), "") + "</resources>"
	})
}

// watchRoles runs a scenario and calls observe after each event. The cluster first runs for one minute. The steps
// then begin, and the scenario continues for the given length of time.
func watchRoles(text string, length time.Duration, observe func(*orderWorld)) *orderWorld {
	o, steps := newOrderWorld(orderLines(text), nil)
	o.applyPolicies()
	o.begin()
	for _, l := range steps {
		o.after(time.Minute+l.duration("at", 0), func() { o.roleStep(l) })
	}
	for o.now < time.Minute+length {
		o.advance()
		// Discard any failure from the simulation's general checkers. They do not know about the order constraints and
		// on-fail policies in these scenarios.
		o.failure = nil
		observe(o)
	}
	return o
}

// This test checks that a dependent resource does not start after its unmanaged prerequisite has failed. The
// resource app is ordered after the start or the promotion of db. That action of db fails while db is unmanaged,
// or while db's node is in maintenance. The cluster must not start app.
func TestDependentWaitsAfterFailureOfUnmanagedPrerequisite(t *testing.T) {
	const promotion = `cluster nodes=3
unit name=db kind=promotable promote=10s
unit name=app
order first=db first-action=promote then=app
ban resource=db role=Promoted node=node2
ban resource=db role=Promoted node=node3
fail-action resource=db action=promote at=30s
set resource=db at=31s
`
	const start = `cluster nodes=3
unit name=db prefer=node1 start=10s
unit name=app prefer=node2
order first=db then=app
fail-action resource=db action=start at=30s
set resource=db at=31s
`
	const resource, node = "unmanage resource=db at=35s for=2m", "unmanage node=node1 at=35s for=2m"
	for _, c := range []struct{ name, text string }{
		{"control/promotion", promotion},
		{"control/promotion succeeds while unmanaged", strings.Replace(promotion, "fail-action", "write", 1) + resource},
		{"control/start", start},
		{"promotion/unmanaged", promotion + resource},
		{"promotion/unmanaged and colocated", strings.Replace(promotion, "then=app", "then=app beside=yes", 1) + resource},
		{"promotion/node in maintenance", promotion + node},
		{"start/unmanaged", start + resource},
		{"start/node in maintenance", start + node},
	} {
		t.Run(c.name, func(t *testing.T) {
			seen := map[*agentRun]bool{}
			watchRoles(c.text, 2*time.Minute, func(o *orderWorld) {
				for _, m := range o.nodes {
					// The simulation normally decides at random whether a failed action takes effect. This test
					// undoes any effect of the failed action.
					if s := m.services["db"]; s != nil && m.fencingStatus.inDoubt["db"] && len(m.agents) == 0 && o.now < 103*time.Second {
						s.promoted, s.started = false, s.spec.kind == "promotable"
					}
					for _, r := range m.agents {
						if !seen[r] && r.op.Resource == "app" && r.op.Action == "start" && o.now > 91*time.Second {
							seen[r] = true
							if problem := o.brokenOrder(r); problem != "" {
								t.Error(problem)
							}
						}
					}
				}
			})
		})
	}
}

// This test checks that a failed demotion does not leave a resource stopped without a visible reason. A parameter
// change restarts db, and the demotion in that restart fails. With on-fail=stop, two outcomes are acceptable: db
// stays stopped and the status shows the failure, or the cluster clears the failure and starts db. The cluster
// must not clear the failure and leave db stopped.
func TestFailedDemotionDoesNotSilentlyLeaveResourceStopped(t *testing.T) {
	const head = "cluster nodes=3\nunit name=db kind=promotable demote=2s stop=2s "
	const failure = "\nfail-action resource=db action=demote\n"
	for _, c := range []struct{ name, text string }{
		{"control/no failure", head + "demote-fail=stop\nset resource=db at=1s"},
		{"control/no parameter change", head + "demote-fail=stop" + failure + "disable resource=db at=1s for=20s"},
		{"control/default policy", head + failure + "set resource=db at=1s"},
		{"policy of the demotion", head + "demote-fail=stop" + failure + "set resource=db at=1s"},
		{"policy of the monitor", head + "promoted-fail=stop" + failure + "set resource=db at=1s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var silent time.Duration
			next := time.Minute
			watchRoles(c.text, 5*time.Minute, func(o *orderWorld) {
				if o.now < next {
					return
				}
				next += 10 * time.Second
				if slices.ContainsFunc(o.nodes, func(m *machine) bool { return m.services["db"].active() }) {
					return
				}
				root := o.dc().cib.core.Root()
				state, err := status.Unpack(root, status.Settings{Now: o.dc().wall()})
				must(err)
				plan, err := sched.Schedule(sched.Input{CIB: root, Now: o.dc().wall()})
				must(err)
				shown := len(state.Failed) > 0 || slices.ContainsFunc(plan.Changes, func(c sched.Change) bool { return c.Blocked })
				for pair := range document.All(document.Section(root, "status"), "nvpair") {
					shown = shown || strings.HasPrefix(document.Get(pair, "name"), "fail-count") && document.Get(pair, "value") != ""
				}
				if !shown {
					silent += 10 * time.Second
				}
			})
			if silent > time.Minute {
				t.Errorf("db ran nowhere for %v, without a failed action, a fail count or a blocked action in the status", silent)
			}
		})
	}
}

// This test checks that the expiry of a failure does not cancel a recovery that is in progress. The monitor of the
// promoted instance fails, and keeps failing until the instance is restarted. The failure expires while the
// cluster is demoting the instance. The cluster must still restart the instance instead of just promoting it
// again.
func TestRecoveryContinuesWhenFailureExpiresDuringDemotion(t *testing.T) {
	for _, c := range []struct{ name, options string }{
		{"control/no expiry", "demote=25s"},
		{"expiry after 20s", "demote=25s expire=20s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var sickUntil time.Duration
			promotions := map[*agentRun]bool{}
			watchRoles("cluster nodes=3\nunit name=db kind=promotable notify=yes "+c.options+"\ncrash-service resource=db sick=yes", 5*time.Minute,
				func(o *orderWorld) {
					for _, m := range o.nodes {
						if s := m.services["db"]; s != nil && s.sick {
							sickUntil = o.now - time.Minute
							for _, r := range m.agents {
								if r.op.Action == "promote" {
									promotions[r] = true
								}
							}
						}
					}
				})
			if len(promotions) > 0 {
				t.Errorf("the sick instance was promoted %d times without a restart, and was still sick after %v",
					len(promotions), sickUntil.Round(time.Second))
			}
		})
	}
}

// This test checks that the cluster does not promote a second instance of db while the probe result of the
// promoted instance is missing. The promoted instance runs on node1, which is in maintenance. An administrator
// refreshes db. A daemon on node1 then dies and stays down, so the result of the probe is never recorded. Finally,
// the administrator stops the cluster stack on node1, and the instance there stays promoted.
func TestNoSecondPromotionAfterUnprobedNodeShutsDown(t *testing.T) {
	const (
		head = `cluster nodes=3
unit name=db kind=promotable monitor=3s
move resource=db to=node1 for=10s
unmanage node=node1 at=15s for=20m
`
		refresh     = "refresh resource=db at=20s\n"
		lrmd, late  = "kill daemon=lrmd for=8m node=node1 at=21s\n", "shutdown node=node1 for=5m at=250s\n"
		cibd, early = "kill daemon=cibd for=8m node=node1 at=20003ms\n", "shutdown node=node1 for=5m at=25s\n"
	)
	cases := []struct{ name, steps string }{
		{"lrmd", refresh + lrmd + late},
		{"cibd", refresh + cibd + early},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			for _, timing := range []string{"0", "1", "2", "3", "4", "5"} {
				found := false
				watchRoles(strings.Replace(head, "nodes=3", "nodes=3 timing="+timing, 1)+c.steps, 7*time.Minute, func(o *orderWorld) {
					var promoted []string
					for _, m := range o.nodes {
						if s := m.services["db"]; m.on && s.active() && s.promoted {
							promoted = append(promoted, m.name)
						}
					}
					if len(promoted) > 1 && !found {
						found = true
						t.Errorf("timing %s: db is promoted on %v at %v", timing, promoted, (o.now - time.Minute).Round(time.Second))
					}
				})
			}
		})
	}
}

// This test checks that a failed instance of an unmanaged resource does not satisfy an ordering constraint. The
// resource app is ordered after db, which is unmanaged. Too few instances of db are running to satisfy the
// constraint. A failed probe or start makes one more instance appear to be started, but the cluster must not start
// app.
func TestFailedUnmanagedInstanceDoesNotSatisfyOrdering(t *testing.T) {
	const dependent = "cluster nodes=3\nunit name=app prefer=node3\norder first=db then=app\ndisable resource=db at=1s for=30s\n"
	for name, text := range map[string]string{
		"a probe fails": `unit name=db
unmanage resource=db at=20s for=5m
fail-action resource=db action=probe at=39s
refresh resource=db at=40s`,
		"a start fails below clone-min": `unit name=db kind=clone max=2 start=10s clone-min=2
ban resource=db node=node3
fail-action resource=db action=start at=30s
unmanage resource=db at=35s for=5m`,
	} {
		t.Run(name, func(t *testing.T) {
			hasStarted := false
			watchRoles(dependent+text, 2*time.Minute, func(o *orderWorld) {
				isStarting := func(m *machine) bool { return isRunningAction(m, "app", "start") }
				hasStarted = hasStarted || o.now > time.Minute && slices.ContainsFunc(o.nodes, isStarting)
			})
			if hasStarted {
				t.Error("app was started")
			}
		})
	}
}

// This test checks that the fail count of a recovered instance expires even if the instance is demoted later. The
// monitor of the promoted instance on node1 fails, and the cluster restarts the instance. A ban later demotes the
// instance. No fail count may remain at the end.
func TestFailCountExpiresAfterRecoveryAndDemotion(t *testing.T) {
	o := watchRoles(`cluster nodes=3
unit name=db kind=promotable expire=60s
move resource=db to=node1 for=5s
ban resource=db role=Promoted node=node2 for=45s
ban resource=db role=Promoted node=node3 for=45s
crash-service resource=db node=node1 sick=yes at=15s
ban resource=db role=Promoted node=node1 at=50s`, 5*time.Minute, func(*orderWorld) {})
	for pair := range document.All(document.Section(o.dc().cib.core.Root(), "status"), "nvpair") {
		if strings.HasPrefix(document.Get(pair, "name"), "fail-count") && document.Get(pair, "value") != "" {
			t.Errorf("%s has not expired", document.ID(pair))
		}
	}
}
