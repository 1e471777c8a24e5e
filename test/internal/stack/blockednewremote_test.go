// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// The connection of a new remote node is ordered after the promotion of db, and web prefers that node. Whether or not db
// may be promoted, web must start exactly once.
func TestResourceStartsOnceBesideNewRemoteNodeThatAwaitsAPromotion(t *testing.T) {
	for name, bans := range map[string][]string{"promoted": nil, "never promoted": {"node1", "node2", "node3"}} {
		t.Run(name, func(t *testing.T) {
			w, trace := variant{
				text: "cluster nodes=3\nremote\nresource name=db kind=promotable\nresource name=web prefer=far\nwrite",
				edit: func(root *etree.Element) {
					constraints := root.FindElement("//constraints")
					document.Add(constraints, "rsc_order",
						"id", "db-then-far", "first", "db-clone", "first-action", "promote", "then", "far", "then-action", "start")
					for _, node := range bans {
						document.Add(constraints, "rsc_location",
							"id", "not-on-"+node, "rsc", "db-clone", "role", "Promoted", "node", node, "score", "-INFINITY")
					}
				},
			}.playFor(t, time.Minute)
			host := w.hostOf("web")
			if host == nil || (host.name == "far") != (bans == nil) || strings.Count(trace, "agent: start of web") != 1 {
				t.Errorf("actions:\n%s", stepsAndActions(trace))
			}
		})
	}
}
