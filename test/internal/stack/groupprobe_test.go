// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"testing"
	"time"
)

// This test checks that a failed probe does not make the cluster overlook a running member of a cloned group. An
// administrator refreshes dbx, the second member of the group, and one of the resulting probes fails. The cluster
// must still find the instance of dbx that is really running. The cluster must stop that instance, in the correct
// order, before it starts or promotes the group on another node.
func TestFailedProbeDoesNotHideRunningMemberOfClonedGroup(t *testing.T) {
	for _, kind := range []string{"promotable max=1", "clone max=2"} {
		for _, c := range []struct{ name, fault string }{{"control", ""}, {"failed probe", "fail-action resource=dbx action=probe at=4s\n"}} {
			t.Run(kind+"/"+c.name, func(t *testing.T) {
				for timing := range 12 {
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
	for _, c := range []struct{ name, fault string }{{"control", ""}, {"failed probe", "fail-action resource=db action=probe at=4s\n"}} {
		t.Run(c.name, func(t *testing.T) {
			for timing := range 8 {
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
	for _, c := range []struct{ name, steps string }{{"control", ""}, {"refresh", "refresh resource=dbx at=20s"}} {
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
