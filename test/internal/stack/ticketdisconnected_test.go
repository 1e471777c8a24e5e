// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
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
	for name, steps := range map[string]string{
		"control without fencing":    "power-off node=node2 for=600s\npower-off node=node3 for=600s after=30s\n",
		"control after reconnection": "power-off node=node3 for=600s\npower-off node=node2 for=600s after=30s\n",
		"loss during fencing":        "power-off node=node3 for=600s\npower-off node=node2 for=600s on=fence\n",
		"manual fencing": "power-off node=node2 for=600s\npower-off node=node3 for=600s after=30s\n" +
			"fence node=node3 action=off via=node1 after=20s\n",
	} {
		for _, policy := range []string{"freeze", "stop"} {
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
	for _, name := range []string{"control", "stop only"} {
		for place, dependent := range map[string]string{
			"node":  "resource name=app after=db prefer=node3\n",
			"guest": "resource name=box guest=inner prefer=node3\nresource name=app after=db prefer=inner\n",
		} {
			for _, policy := range []string{"freeze", "stop"} {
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
