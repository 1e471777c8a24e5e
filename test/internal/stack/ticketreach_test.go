// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"regexp"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

func bindTicketToPromotedRole(root *etree.Element) {
	document.Set(document.ByID(root, "rsc_ticket", "ticket-db"), "rsc-role", "Promoted")
	document.Unset(document.ByID(root, "op", "db-promoted"), "on-fail")
	document.Unset(document.ByID(root, "op", "db-monitor"), "on-fail")
}

// This test revokes a ticket that the resource db needs. Another resource depends on db, and runs on a node that is
// lost. The cluster must stop db without waiting for that node to return.
func TestRevokedTicketStopsResourceDespiteDependentOnLostNode(t *testing.T) {
	for name, dependent := range map[string]string{
		"control": "resource name=app after=db prefer=node3\n",
		"guest":   "resource name=box guest=inner prefer=node3\nresource name=app after=db prefer=inner\n",
	} {
		for _, policy := range []string{"freeze", "stop"} {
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
	for name, c := range map[string]struct{ options, steps, on string }{
		"promotion":       {"promote=100s", "", "promote"},
		"demotion":        {"demote=100s", "disable resource=db for=300s\n", "demote"},
		"failed demotion": {"stop=100s", failed + "disable resource=db for=300s\n", "stop"},
	} {
		for kind, step := range map[string]string{
			"control": "write", "refresh": "refresh resource=db", "cleanup": "cleanup resource=db", "dc": "kill node=dc daemon=crmd",
			"crmd": "kill node=it daemon=crmd", "lrmd": "kill node=it daemon=lrmd", "restart": "restart-lrmd node=it",
		} {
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

// This test checks that an old failed demotion does not get a node fenced when a ticket is
// revoked. The demotion fails on node2, the cluster recovers, and the promoted role moves to
// node3. When the ticket is revoked later, node2 must not be fenced.
func TestTicketRevocationIgnoresPastFailedDemotion(t *testing.T) {
	const (
		failed = "fail-action resource=db action=demote how=error times=1\n"
		move   = "move resource=db to=node3\n"
		reload = "set resource=db reload=1\n"
		newDC  = "kill node=dc daemon=crmd after=2s\n"
	)
	for name, steps := range map[string]string{
		"control":                 failed + move + "write\n",
		"control without failure": move + reload + newDC,
		"reload":                  failed + move + reload + "write after=2s\n",
		"reload and new DC":       failed + move + reload + newDC,
		"restart":                 failed + move + "restart-lrmd node=node2\n",
		"crash":                   failed + move + "kill daemon=lrmd node=node2\n",
	} {
		t.Run(name, func(t *testing.T) {
			trace, failure := variant{
				text: "cluster nodes=3\nresource name=db kind=promotable reload-agent=15s ticket=fence\nticket\nmove resource=db to=node2\n" +
					steps + "ticket revoke=1 after=5s\n",
				edit: bindTicketToPromotedRole,
			}.play(t, 1)
			if fenced := regexp.MustCompile(`the fence agent starts.*node2`).MatchString(trace); fenced || failure != nil {
				t.Errorf("node2 was fenced: %t, checker: %v", fenced, failure)
			}
		})
	}
}

// This test checks that a missing ticket does not let the cluster ignore an ordering
// constraint. The promoted role of a clone needs a ticket that this site has never held. An
// administrator disables the clone while the node of a dependent resource is unreachable. The
// dependent must still stop before the clone.
func TestMissingTicketDoesNotOverrideStopOrder(t *testing.T) {
	for name, ticket := range map[string]string{"control": "ticket\n", "never granted": ""} {
		for moment, steps := range map[string]string{
			"no fault": "disable resource=db for=100s\n",
			"restart":  "kill node=node3 daemon=crmd for=2s\ndisable resource=db for=100s after=500ms\n",
			"split": "power-off node=node2 for=300s\npartition node=node3 for=200s after=20s\n" +
				"disable resource=db via=node1 for=300s after=20s\n",
		} {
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
	for name, c := range map[string]struct{ remote, host, steps string }{
		"running controller":    {"", "node2", "ticket revoke=1 after=5s\n"},
		"restarting controller": {"", "node2", "kill node=node2" + outage},
		"restarting holder":     {"remote\n", "far", "kill node=host:far" + outage},
	} {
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
