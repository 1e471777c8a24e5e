// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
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
	for _, c := range sample([]struct{ name, text string }{
		{"control/promotion", promotion},
		{"control/promotion succeeds while unmanaged", strings.Replace(promotion, "fail-action", "write", 1) + resource},
		{"control/start", start},
		{"promotion/unmanaged", promotion + resource},
		{"promotion/unmanaged and colocated", strings.Replace(promotion, "then=app", "then=app beside=yes", 1) + resource},
		{"promotion/node in maintenance", promotion + node},
		{"start/unmanaged", start + resource},
		{"start/node in maintenance", start + node},
	}) {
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
	for _, c := range sample([]struct{ name, text string }{
		{"control/no failure", head + "demote-fail=stop\nset resource=db at=1s"},
		{"control/no parameter change", head + "demote-fail=stop" + failure + "disable resource=db at=1s for=20s"},
		{"control/default policy", head + failure + "set resource=db at=1s"},
		{"policy of the demotion", head + "demote-fail=stop" + failure + "set resource=db at=1s"},
		{"policy of the monitor", head + "promoted-fail=stop" + failure + "set resource=db at=1s"},
	}) {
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
	for _, c := range sample([]struct{ name, options string }{
		{"control/no expiry", "demote=25s"},
		{"expiry after 20s", "demote=25s expire=20s"},
	}) {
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
	for _, c := range sample(cases) {
		t.Run(c.name, func(t *testing.T) {
			for _, timing := range sample([]string{"0", "1", "2", "3", "4", "5"}) {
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
	for name, text := range sampleMap(map[string]string{
		"a probe fails": `unit name=db
unmanage resource=db at=20s for=5m
fail-action resource=db action=probe at=39s
refresh resource=db at=40s`,
		"a start fails below clone-min": `unit name=db kind=clone max=2 start=10s clone-min=2
ban resource=db node=node3
fail-action resource=db action=start at=30s
unmanage resource=db at=35s for=5m`,
	}) {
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

// reportBrokenOrders runs a scenario, and reports a test error for each action that violates an ordering
// constraint. It also reports an error if, at the end, app is running although no instance of db is promoted.
func reportBrokenOrders(t *testing.T, text string) {
	t.Helper()
	seen := map[*agentRun]bool{}
	o := watchRoles(text, 5*time.Minute, func(o *orderWorld) {
		for _, m := range o.nodes {
			for _, r := range m.agents {
				if seen[r] || r.op.Interval > 0 || r.spec == nil || r.op.Action == "monitor" {
					continue
				}
				seen[r] = true
				if o.now > time.Minute {
					t.Logf("%v: %s of %s on %s", o.now.Round(time.Second), r.op.Action, r.op.Resource, m.name)
				}
				if problem := o.brokenOrder(r); problem != "" {
					t.Error(problem)
				}
			}
		}
	})
	var runs, isPromoted bool
	for _, m := range o.nodes {
		runs = runs || m.services["app"].active()
		isPromoted = isPromoted || m.services["db"].active() && m.services["db"].promoted
	}
	if runs && !isPromoted {
		t.Error("app is still running at the end, although db is promoted nowhere")
	}
}

// This test checks that a failure does not make a formerly promoted instance count as promoted again. The instance
// on node1 is promoted at first. Node1 then goes into standby, so the instance is demoted and stopped. Later, an
// action of the instance on node1 fails. In the control cases, the instance on node1 has never been promoted.
func TestFormerPrimaryDoesNotCountAsPromotedAfterFailure(t *testing.T) {
	const (
		head = `cluster nodes=3
unit name=db kind=promotable start=4s stop=4s promote=2s demote=2s OPTIONS
unit name=app prefer=node2
order first=db first-action=promote then=app
move resource=db to=PRIMARY for=15s
standby node=node1 at=30s for=30s
`
		start = "fail-action resource=db action=start at=55s\n"
		stop  = "fail-action resource=db action=stop at=80s\nstandby node=node1 at=90s for=10m\n"
	)
	for _, c := range sample([]struct{ name, options, steps string }{
		{"no failure", "start-fail=block", ""},
		{"start fails with the default policy", "", start},
		{"start fails with on-fail=block", "start-fail=block", start},
		{"start fails in node maintenance", "", start + "unmanage node=node1 at=62s for=10m"},
		{"later stop fails with on-fail=block", "stop-fail=block", stop},
		{"later stop runs into node maintenance", "", "standby node=node1 at=90s for=10m\nunmanage node=node1 at=92s for=10m"},
	}) {
		for _, primary := range sample([]struct{ name, node string }{{"control/", "node2"}, {"former primary/", "node1"}}) {
			t.Run(primary.name+c.name, func(t *testing.T) {
				reportBrokenOrders(t, strings.NewReplacer("OPTIONS", c.options, "PRIMARY", primary.node).Replace(head)+c.steps)
			})
		}
	}
}

// This test checks that the failed start of a formerly promoted instance does not satisfy an ordering constraint.
// The resource app is ordered after the promotion of db. The instance of db on node1 was promoted earlier, and now
// fails to start while node1 is in maintenance. No instance is promoted, so app must not start.
func TestDependentWaitsAfterFormerPrimaryFailsToStart(t *testing.T) {
	const head = `cluster nodes=3
unit name=db kind=promotable start=4s stop=4s promote=2s demote=2s
unit name=app prefer=node2
order first=db first-action=promote then=app
move resource=db to=node1 for=15s
disable resource=db at=30s for=40s
ban resource=db node=node2 at=60s for=30s
ban resource=db node=node3 at=60s for=30s
`
	const failure, maintenance = "fail-action resource=db action=start at=65s\n", "unmanage node=node1 at=72s for=10m\n"
	for _, c := range sample([]struct{ name, text string }{
		{"control/no failure", head + maintenance},
		{"control/another former primary", strings.Replace(head, "to=node1", "to=node2", 1) + failure + maintenance},
		{"former primary", head + failure + maintenance},
	}) {
		t.Run(c.name, func(t *testing.T) { reportBrokenOrders(t, c.text) })
	}
}

// This test checks that a blocked instance does not affect the promoted instance on another node. The instance on
// node1 was promoted earlier. Its start or stop then fails with on-fail=block. The cluster must not demote the
// healthy instance that is now promoted on another node.
func TestPrimaryStaysPromotedWhenFormerPrimaryIsBlocked(t *testing.T) {
	const head = `cluster nodes=3
unit name=db kind=promotable start=4s stop=4s start-fail=block stop-fail=block
move resource=db to=PRIMARY for=15s
standby node=node1 at=30s for=30s
`
	for _, c := range sample([]struct{ name, steps string }{
		{"start", "fail-action resource=db action=start at=55s"},
		{"stop", "fail-action resource=db action=stop at=80s\nstandby node=node1 at=90s for=10m"},
	}) {
		for _, primary := range sample([]struct{ name, node string }{{"control/", "node2"}, {"former primary/", "node1"}}) {
			t.Run(primary.name+c.name, func(t *testing.T) {
				o := watchRoles(strings.Replace(head, "PRIMARY", primary.node, 1)+c.steps, 5*time.Minute, func(*orderWorld) {})
				for _, m := range o.nodes {
					if s := m.services["db"]; s.active() && s.promoted {
						return
					}
				}
				t.Error("db is promoted nowhere")
			})
		}
	}
}

// This test checks that a failed probe does not make the cluster overlook a running member of a cloned group. An
// administrator refreshes dbx, the second member of the group, and one of the resulting probes fails. The cluster
// must still find the instance of dbx that is really running. The cluster must stop that instance, in the correct
// order, before it starts or promotes the group on another node.
func TestFailedProbeDoesNotHideRunningMemberOfClonedGroup(t *testing.T) {
	for _, kind := range sample([]string{"promotable max=1", "clone max=2"}) {
		for _, c := range sample([]struct{ name, fault string }{{"control", ""}, {"failed probe", "fail-action resource=dbx action=probe at=4s\n"}}) {
			t.Run(kind+"/"+c.name, func(t *testing.T) {
				for _, timing := range sampleTimings(12) {
					text := fmt.Sprintf("cluster nodes=3 timing=%d\nunit name=db members=2 start=4s stop=4s kind=%s\n%srefresh resource=dbx at=5s",
						timing, kind, c.fault)
					seen := map[*agentRun]bool{}
					o := watchRoles(text, 2*time.Minute, func(o *orderWorld) {
						for _, m := range o.nodes {
							for _, r := range m.agents {
								if r.op.Interval == 0 && !seen[r] {
									seen[r] = true
									if problem := o.brokenRole(r); problem != "" {
										t.Errorf("timing %d: %s", timing, problem)
									}
								}
							}
						}
					})
					var active, promoted []string
					for _, m := range o.nodes {
						if s := m.services["dbx"]; s.active() {
							active = append(active, m.name)
							if s.promoted {
								promoted = append(promoted, m.name)
							}
						}
					}
					if len(active) > o.units["db"].number("max", 3) || len(promoted) > 1 {
						t.Errorf("timing %d: at the end, dbx is active on %v and promoted on %v", timing, active, promoted)
					}
				}
			})
		}
	}
}

// This test checks that a failed probe does not lead to two promoted instances of a cloned group. An administrator
// refreshes the group's first member, and refreshes the second member 10 ms later. One probe of the first member
// fails.
func TestFailedProbeDoesNotCauseSecondPromotionOfClonedGroup(t *testing.T) {
	for _, c := range sample([]struct{ name, fault string }{{"control", ""}, {"failed probe", "fail-action resource=db action=probe at=4s\n"}}) {
		t.Run(c.name, func(t *testing.T) {
			for _, timing := range sampleTimings(8) {
				o := watchRoles(fmt.Sprintf("cluster nodes=3 timing=%d\nunit name=db members=2 start=4s stop=4s kind=promotable max=1\n"+
					"%srefresh resource=db at=5s\nrefresh resource=dbx at=5010ms", timing, c.fault), time.Minute, func(*orderWorld) {})
				for _, name := range []string{"db", "dbx"} {
					var promoted []string
					for _, m := range o.nodes {
						if s := m.services[name]; s.active() && s.promoted {
							promoted = append(promoted, m.name)
						}
					}
					if len(promoted) > 1 {
						t.Errorf("timing %d: %s is promoted on %v", timing, name, promoted)
					}
				}
			}
		})
	}
}

// This test checks that a refresh does not keep a surplus instance of a cloned group running. An administrator
// lowers clone-max from 3 to 2, and refreshes a member of the group before the surplus instance has stopped. No
// action fails. At the end, each member must run on exactly two nodes.
func TestSurplusGroupInstanceStopsAfterRefresh(t *testing.T) {
	const head = `cluster nodes=3
unit name=db members=2 kind=clone
unit name=app stop=10s
order first=db then=app
unmanage node=node1 at=1s for=40s
unmanage node=node2 at=1s for=40s
unmanage node=node3 at=1s for=40s
`
	for _, c := range sample([]struct{ name, steps string }{{"control", ""}, {"refresh", "refresh resource=dbx at=20s"}}) {
		t.Run(c.name, func(t *testing.T) {
			isDue := true
			o := watchRoles(head+c.steps, 3*time.Minute, func(o *orderWorld) {
				if isDue && o.now > 70*time.Second {
					isDue = false
					o.configure(Line{}, "", `<resources><clone id="db-clone"><meta_attributes id="db-clone-meta">`+
						`<nvpair id="db-lower" name="clone-max" value="2"/></meta_attributes></clone></resources>`)
				}
			})
			for _, name := range []string{"db", "dbx"} {
				var active []string
				for _, m := range o.nodes {
					if m.services[name].active() {
						active = append(active, m.name)
					}
				}
				if len(active) != 2 {
					t.Errorf("%s is active on %v", name, active)
				}
			}
		})
	}
}
