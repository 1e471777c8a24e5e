// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// checkStopFollowsRevocation runs a scenario, revokes the ticket, and checks that the resource
// db stops within 200 s.
func checkStopFollowsRevocation(t *testing.T, v variant) {
	t.Helper()
	v.text += "ticket revoke=1 via=node1 after=60s\nwrite via=node1 after=200s\n"
	trace, failure := v.play(t, 1)
	_, rest, _ := strings.Cut(trace, "result of db start")
	rest, _, _ = strings.Cut(rest, "STEP write")
	if stopped := strings.Contains(rest, "result of db stop"); !stopped || failure != nil {
		t.Errorf("db stopped within 200 s of the revocation: %t, checker: %v", stopped, failure)
	}
}

// This test revokes a ticket in a partition without quorum. The resource db needs the ticket, so db must stop. A
// resource that is ordered after db runs on a remote node, and that node is unreachable because node3, which held its
// connection, has lost power. db must stop whether or not node3 was fenced before quorum was lost.
func TestRevokedTicketStopsResourceDespiteDependentOnLostRemoteNode(t *testing.T) {
	for name, steps := range sampleMap(map[string]string{
		"control without fencing":    "power-off node=node2 for=600s\npower-off node=node3 for=600s after=30s\n",
		"control after reconnection": "power-off node=node3 for=600s\npower-off node=node2 for=600s after=30s\n",
		"loss during fencing":        "power-off node=node3 for=600s\npower-off node=node2 for=600s on=fence\n",
		"manual fencing": "power-off node=node2 for=600s\npower-off node=node3 for=600s after=30s\n" +
			"fence node=node3 action=off via=node1 after=20s\n",
	}) {
		for _, policy := range sample([]string{"freeze", "stop"}) {
			t.Run(name+"/"+policy, func(t *testing.T) {
				checkStopFollowsRevocation(t, variant{
					text: "cluster nodes=3 no-quorum-policy=" + policy + "\nremote\n" +
						"resource name=db prefer=node1 ticket=stop\nresource name=app after=db prefer=far\nticket\n" + steps,
					edit: func(root *etree.Element) {
						constraints := document.Section(root, "constraints")
						document.Add(constraints, "rsc_location", "id", "far-first", "rsc", "far", "node", "node3", "score", "200")
						document.Add(constraints, "rsc_location", "id", "far-second", "rsc", "far", "node", "node2", "score", "100")
					},
				})
			})
		}
	}
}

// This test revokes a ticket that the resource db needs. The resource app depends on db, and would normally stop first.
// However, app's node is lost and cannot be fenced. db must stop even if the ordering constraint is an explicit "stop
// app, then stop db".
func TestRevokedTicketStopsResourceDespiteExplicitStopOrdering(t *testing.T) {
	for _, name := range sample([]string{"control", "stop only"}) {
		for place, dependent := range sampleMap(map[string]string{
			"node":  "resource name=app after=db prefer=node3\n",
			"guest": "resource name=box guest=inner prefer=node3\nresource name=app after=db prefer=inner\n",
		}) {
			for _, policy := range sample([]string{"freeze", "stop"}) {
				t.Run(name+"/"+place+"/"+policy, func(t *testing.T) {
					checkStopFollowsRevocation(t, variant{
						text: "cluster nodes=3 no-quorum-policy=" + policy + "\nresource name=db prefer=node1 ticket=stop\n" + dependent +
							"ticket\npower-off node=node2 for=600s\npower-off node=node3 for=600s after=30s\n",
						edit: func(root *etree.Element) {
							if name == "control" {
								return
							}
							order := root.FindElement("//rsc_order")
							document.Set(order, "symmetrical", "false")
							document.Add(order.Parent(), "rsc_order", "id", "stops", "first", "app", "first-action", "stop",
								"then", "db", "then-action", "stop", "symmetrical", "false")
						},
					})
				})
			}
		}
	}
}

// requireSoonAfterRevocation checks that a line of the trace matches the pattern within the given number of seconds
// after the ticket's revocation.
func requireSoonAfterRevocation(t *testing.T, trace, pattern string, limit float64) {
	t.Helper()
	wanted, revokedAt := regexp.MustCompile(pattern), -1.0
	for line := range strings.Lines(trace) {
		clock, _, _ := strings.Cut(strings.TrimSpace(line), " ")
		at, err := strconv.ParseFloat(clock, 64)
		switch {
		case err != nil:
		case strings.Contains(line, "STEP ticket revoke"):
			revokedAt = at
		case revokedAt >= 0 && wanted.MatchString(line):
			if at-revokedAt > limit {
				t.Errorf("only %.0f s after the revocation: %s", at-revokedAt, strings.TrimSpace(line))
			}
			return
		}
	}
	t.Errorf("nothing matches %q after the revocation", pattern)
}

// This test revokes a ticket in a partition without quorum. The ticket's resource runs on a connected remote node,
// which the partition may not fence. The resource must end anyway, because another site is about to start it.
func TestRevokedTicketEndsResourceOnRemoteNodeWithoutQuorum(t *testing.T) {
	// The standby steps move the connection to node3, which is the only node to survive.
	const steps = `ticket
standby node=node1 for=20s
standby node=node2 for=10s after=1s
power-off node=node1 for=400s
power-off node=node2 for=400s after=30s
ticket revoke=1 via=node3 after=20s
write via=node3 after=200s
`
	// With no-quorum-policy=stop, the slow stop of app keeps db running until the revocation arrives.
	for quorumPolicy, dependent := range sampleMap(map[string]string{"freeze": "", "stop": "resource name=app after=db prefer=node3 stop=30s\n"}) {
		for name, lossPolicy := range sampleMap(map[string]string{"control": "stop", "loss-policy=fence": "fence"}) {
			t.Run("no-quorum-policy="+quorumPolicy+"/"+name, func(t *testing.T) {
				trace, _ := variant{text: "cluster nodes=3 no-quorum-policy=" + quorumPolicy +
					"\nremote\nresource name=db prefer=far ticket=" + lossPolicy + "\n" + dependent + steps}.play(t, 1)
				requireSoonAfterRevocation(t, trace, `result of db stop|the fence agent starts: reboot far`, 60)
			})
		}
	}
}

// This test checks that loss-policy=fence ends a guest node without waiting for slow actions, whether they run in the
// guest or on a dependent elsewhere. Another site is about to start the resource.
func TestRevokedTicketFencesGuestWithoutWaiting(t *testing.T) {
	const db = "resource name=db prefer=inner ticket=fence"
	for name, rest := range sampleMap(map[string]string{
		"control":              db + "\nticket\nticket revoke=1",
		"start":                db + " start=100s\nticket\nticket revoke=1 on=start after=5s",
		"promotion":            db + " kind=promotable max=1 promote=100s\nticket\nticket revoke=1 on=promote after=5s",
		"stop":                 db + " stop=100s\nticket\ndisable resource=db for=300s\nticket revoke=1 on=stop after=5s",
		"start of a dependent": db + "\nresource name=app after=db prefer=node2 start=100s\nticket\nticket revoke=1 after=20s",
		"stop of a dependent":  db + "\nresource name=app after=db prefer=node2 stop=100s\nticket\nticket revoke=1",
	}) {
		t.Run(name, func(t *testing.T) {
			trace, failure := variant{text: "cluster nodes=3\nresource name=box guest=inner prefer=node3\n" + rest + "\n"}.play(t, 1)
			requireSoonAfterRevocation(t, trace, `result of box stop`, 15)
			if failure != nil {
				t.Error(failure)
			}
		})
	}
}

// This test checks the guarantees when a ticket is revoked or quorum is lost at a bad moment,
// such as during a failure of the DC or while an agent is running.
func TestGuaranteesHoldWhenTicketAndQuorumAreLost(t *testing.T) {
	const resources = `resource name=db kind=promotable notify=true promote=3s demote=3s ticket=%s
resource name=app after=db beside=yes start=3s stop=3s
resource name=a group=g stop=2s
resource name=b group=g stop=2s ticket=%[1]s
`
	for name, steps := range sampleMap(map[string]string{
		"revocation during promotion": "ticket\nticket revoke=1 on=promote after=1s\nkill node=dc daemon=crmd after=500ms\n",
		"split during demotion":       "ticket\nticket revoke=1\npartition node=dc for=30s after=1s\nticket after=5s\n",
		"split during promotion":      "ticket\npartition node=it for=4s on=promote after=1s\nticket revoke=1 after=2s\n",
		"revocation without quorum":   "ticket\npower-off node=spare:app for=90s\npower-off node=spare:app for=90s\nticket revoke=1 after=8s\n",
		"quorum returns during stop":  "ticket\npower-off node=spare:app for=200s\npartition node=dc for=4s\nticket revoke=1 after=5s\n",
	}) {
		for _, quorum := range sample([]string{"stop", "freeze", "demote", "fence"}) {
			for _, loss := range sample([]string{"stop", "fence"}) {
				for _, fencing := range sample([]string{"device", "watchdog"}) {
					text := "cluster nodes=3 fencing=" + fencing + " no-quorum-policy=" + quorum + "\n" + fmt.Sprintf(resources, loss) + steps
					if _, failure := (variant{text: text}).play(t, 1); failure != nil {
						t.Errorf("%s, %s, %s, %s: %v", name, quorum, loss, fencing, failure)
					}
				}
			}
		}
	}
}

// This test checks the guarantees when a ticket is revoked and then granted again. In between,
// a fault or a command affects the resource that needs the ticket, or that resource's node.
func TestGuaranteesHoldWhenTicketIsRevokedAndGrantedAgain(t *testing.T) {
	for name, steps := range sampleMap(map[string]string{
		"shutdown":        "ticket revoke=1\nshutdown node=node1 for=100s after=2s\nticket after=30s\n",
		"power loss":      "ticket revoke=1\npower-off node=node1 for=100s after=1s\nticket after=500ms\n",
		"refresh":         "ticket revoke=1\nrefresh resource=r after=1s\nticket on=probe\n",
		"crash":           "ticket revoke=1\ncrash-service resource=r after=1s\nkill node=dc daemon=crmd after=12s\nticket after=20s\n",
		"partition":       "ticket revoke=1\npartition node=node1 for=60s after=1s\nticket after=2s\n",
		"move":            "ban resource=r node=node1 for=60s\nticket revoke=1 after=1s\nkill node=dc daemon=crmd after=1s\nticket after=20s\n",
		"move and source": "ban resource=r node=node1 for=60s\nticket revoke=1 after=1s\npower-off node=node1 for=60s after=3s\nticket after=20s\n",
		"failed stop": "fail-action resource=r action=stop how=error times=1\n" +
			"ban resource=r node=node1 for=60s\nticket revoke=1 after=1s\nticket after=20s\n",
	}) {
		for _, kind := range sample([]string{"primitive", "vm migrate_to=2s migrate_from=2s", "promotable demote=2s promote=2s"}) {
			for _, loss := range sample([]string{"freeze", "demote", "fence"}) {
				text := "cluster nodes=3\nresource name=r prefer=node1 stop=2s start=2s kind=" + kind + " ticket=" + loss +
					"\nresource name=app after=r\nticket\n" + steps
				if _, failure := (variant{text: text}).play(t, 1); failure != nil {
					t.Errorf("%s, %s, %s: %v", name, kind, loss, failure)
				}
			}
		}
	}
}

// This test checks that a node is fenced if a ticket is revoked while the node's clone instance is slowly changing its
// role. The ticket constraint applies to the promoted role and has loss-policy=fence. The fencing must not wait for the
// role change, because another site may now promote the resource.
func TestRevokedTicketFencesNodeDuringRoleChange(t *testing.T) {
	const (
		failedDemotion = "fail-action resource=db action=demote how=error times=1\n"
		disable        = "disable resource=db for=300s\n"
	)
	for name, c := range sampleMap(map[string]struct{ options, steps string }{
		"promotion":       {"promote=100s", "ticket revoke=1 on=promote after=5s\n"},
		"demotion":        {"demote=100s", disable + "ticket revoke=1 on=demote after=5s\n"},
		"failed demotion": {"stop=100s", failedDemotion + disable + "ticket revoke=1 on=demote after=5s\n"},
		"failed stop": {
			"on-fail=block on-fail-of=stop", failedDemotion + "fail-action resource=db action=stop how=error times=1\n" + disable +
				"ticket revoke=1 on=demote after=5s\n",
		},
	}) {
		t.Run(name, func(t *testing.T) {
			trace, failure := variant{
				text: "cluster nodes=3\nresource name=db kind=promotable max=1 ticket=fence " + c.options + "\nticket\n" + c.steps,
				edit: func(root *etree.Element) {
					document.Set(document.ByID(root, "rsc_ticket", "ticket-db"), "rsc-role", "Promoted")
					// Remove on-fail from the monitors. Otherwise the demotion would inherit
					// on-fail=block, and the cluster would not try to stop the instance after
					// the failed demotion.
					document.Unset(document.ByID(root, "op", "db-promoted"), "on-fail")
					document.Unset(document.ByID(root, "op", "db-monitor"), "on-fail")
				},
			}.play(t, 1)
			if failure != nil {
				t.Error(failure)
			}
			_, after, _ := strings.Cut(trace, "STEP ticket revoke")
			before, _, fenced := strings.Cut(after, "the fence agent starts")
			if !fenced || regexp.MustCompile(`result of db (promote|demote|stop)`).MatchString(before) {
				t.Errorf("the node is fenced late or never (fenced: %t)", fenced)
			}
		})
	}
}

func bindTicketToPromotedRole(root *etree.Element) {
	document.Set(document.ByID(root, "rsc_ticket", "ticket-db"), "rsc-role", "Promoted")
	document.Unset(document.ByID(root, "op", "db-promoted"), "on-fail")
	document.Unset(document.ByID(root, "op", "db-monitor"), "on-fail")
}

// This test revokes a ticket that the resource db needs. Another resource depends on db, and runs on a node that is
// lost. The cluster must stop db without waiting for that node to return.
func TestRevokedTicketStopsResourceDespiteDependentOnLostNode(t *testing.T) {
	for name, dependent := range sampleMap(map[string]string{
		"control": "resource name=app after=db prefer=node3\n",
		"guest":   "resource name=box guest=inner prefer=node3\nresource name=app after=db prefer=inner\n",
	}) {
		for _, policy := range sample([]string{"freeze", "stop"}) {
			t.Run(name+"/"+policy, func(t *testing.T) {
				trace, failure := variant{
					text: "cluster nodes=3 no-quorum-policy=" + policy + "\nresource name=db prefer=node1 ticket=stop\n" + dependent +
						"ticket\npower-off node=node2 for=400s\npower-off node=node3 for=400s after=30s\n" +
						"ticket revoke=1 via=node1 after=20s\nwrite via=node1 after=200s\n",
				}.play(t, 1)
				_, rest, _ := strings.Cut(trace, "STEP power-off")
				rest, _, _ = strings.Cut(rest, "STEP write")
				if stopped := strings.Contains(rest, "result of db stop"); !stopped || failure != nil {
					t.Errorf("stopped within 200 s: %t, checker: %v", stopped, failure)
				}
			})
		}
	}
}

// This test checks that a node is fenced immediately if a ticket is revoked while the node's clone instance is slowly
// changing its role. This must hold even after a refresh, a cleanup or a daemon restart during the role change.
func TestTicketRevocationFencesNodeDuringInterruptedRoleChange(t *testing.T) {
	const failed = "fail-action resource=db action=demote how=error times=1\n"
	for name, c := range sampleMap(map[string]struct{ options, steps, on string }{
		"promotion":       {"promote=100s", "", "promote"},
		"demotion":        {"demote=100s", "disable resource=db for=300s\n", "demote"},
		"failed demotion": {"stop=100s", failed + "disable resource=db for=300s\n", "stop"},
	}) {
		for kind, step := range sampleMap(map[string]string{
			"control": "write", "refresh": "refresh resource=db", "cleanup": "cleanup resource=db", "dc": "kill node=dc daemon=crmd",
			"crmd": "kill node=it daemon=crmd", "lrmd": "kill node=it daemon=lrmd", "restart": "restart-lrmd node=it",
		}) {
			t.Run(name+"/"+kind, func(t *testing.T) {
				trace, failure := variant{
					text: "cluster nodes=3\nresource name=db kind=promotable max=1 ticket=fence " + c.options + "\nticket\n" + c.steps +
						step + " on=" + c.on + " after=3s\nticket revoke=1 after=15s\n",
					edit: bindTicketToPromotedRole,
				}.play(t, 1)
				_, after, _ := strings.Cut(trace, "STEP ticket revoke")
				before, _, fenced := strings.Cut(after, "the fence agent starts")
				if late := regexp.MustCompile(`result of db (promote|demote|stop)`).MatchString(before); failure != nil || !fenced || late {
					t.Errorf("fenced: %t, late: %t, checker: %v", fenced, late, failure)
				}
			})
		}
	}
}

// This test checks that a missing ticket does not let the cluster ignore an ordering
// constraint. The promoted role of a clone needs a ticket that this site has never held. An
// administrator disables the clone while the node of a dependent resource is unreachable. The
// dependent must still stop before the clone.
func TestMissingTicketDoesNotOverrideStopOrder(t *testing.T) {
	for name, ticket := range sampleMap(map[string]string{"control": "ticket\n", "never granted": ""}) {
		for moment, steps := range sampleMap(map[string]string{
			"no fault": "disable resource=db for=100s\n",
			"restart":  "kill node=node3 daemon=crmd for=2s\ndisable resource=db for=100s after=500ms\n",
			"split": "power-off node=node2 for=300s\npartition node=node3 for=200s after=20s\n" +
				"disable resource=db via=node1 for=300s after=20s\n",
		}) {
			t.Run(name+"/"+moment, func(t *testing.T) {
				// Ignore the checker's verdict. The checker assumes that a dependent is
				// ordered after the clone's promotion, but this test orders the dependent
				// after the clone's start.
				trace, _ := variant{
					text: "cluster nodes=3 no-quorum-policy=freeze\nresource name=db kind=promotable max=2 ticket=demote\n" +
						"resource name=app after=db prefer=node3 stop=60s\n" + ticket + steps,
					edit: func(root *etree.Element) {
						bindTicketToPromotedRole(root)
						order := root.FindElement("//rsc_order")
						document.Set(order, "first-action", "start")
						document.Add(order.Parent(), "rsc_location", "id", "away", "rsc", document.Get(order, "first"),
							"node", "node3", "score", "-INFINITY")
					},
				}.play(t, 1)
				rest := trace[strings.LastIndex(trace, "STEP "):]
				before, _, stopped := strings.Cut(rest, "result of app stop")
				before, _, _ = strings.Cut(before, "the fence agent starts")
				if early := strings.Contains(before, "result of db stop"); early || !stopped && moment != "split" {
					t.Errorf("db stopped first: %t, app stopped: %t", early, stopped)
				}
			})
		}
	}
}

// This test revokes a ticket while two starts wait for their start-delay. The start that needs the ticket must not
// begin, and the other one must still run. That also holds if the controller that ordered the starts misses the revocation.
func TestRevokedTicketCancelsWaitingStart(t *testing.T) {
	const outage = " daemon=crmd for=2s after=4s\nticket revoke=1 via=node3 after=1s\n"
	for name, c := range sampleMap(map[string]struct{ remote, host, steps string }{
		"running controller":    {"", "node2", "ticket revoke=1 after=5s\n"},
		"restarting controller": {"", "node2", "kill node=node2" + outage},
		"restarting holder":     {"remote\n", "far", "kill node=host:far" + outage},
	}) {
		t.Run(name, func(t *testing.T) {
			options := " prefer=" + c.host + " start-delay=15s start-delay-of=start\n"
			trace, failure := variant{
				text: "cluster nodes=3\n" + c.remote + "resource name=db ticket=stop" + options + "resource name=web" + options +
					"disable resource=web for=60s\nticket after=58s\n" + c.steps,
			}.play(t, 1)
			_, later, _ := strings.Cut(trace, "STEP ticket revoke")
			later, _, _ = strings.Cut(later, "STEP")
			if failure != nil || strings.Contains(later, "start of db begins") || !strings.Contains(later, "start of web begins") {
				t.Errorf("checker: %v, actions:\n%s", failure, stepsAndActions(trace))
			}
		})
	}
}
