// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"fmt"
	"os"
	"testing"

	"github.com/beevik/etree"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pengine/status"
)

// drawGuestCluster generates a healthy cluster with a remote node and a guest node. The guest node is launched by
// the resource "vm". Most of the other resources prefer either the remote node or the guest node.
func drawGuestCluster(t *rapid.T) *etree.Element {
	w := &clusterGenerator{t: t, promoted: map[string]bool{}, nodes: []string{"node1", "node2", "node3"}}
	meta := nvpairsXML("meta_attributes", "vm-meta", "remote-node", "guest", "allow-migrate", pick(t, "migrate", "", "true"),
		"multiple-active", pick(t, "multiple-active", "", "stop_only", "block", "stop_unexpected"))
	resources := w.resources() + fmt.Sprintf(`<primitive id="vm" class="ocf" provider="pacemaker" type="Dummy">%s<operations>
<op id="vm-mon" name="monitor" interval="10s" on-fail="%s"/><op id="vm-stop" name="stop" interval="0" on-fail="%s"/>
</operations></primitive>`, meta, pick(t, "monitor", "restart", "block", "stop", "fence"), pick(t, "stop", "fence", "block"))
	resources += `<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>`
	constraints, home := w.constraints(), pick(t, "home", "guest", "guest", "far")
	for _, id := range w.tops {
		if !oneIn(t, 3, "outside") {
			constraints += fmt.Sprintf(`<rsc_location id="%s-home" rsc="%[1]s" node="%s" score="500"/>`, id, home)
		}
	}
	var nodes, states string
	for i, name := range w.nodes {
		nodes += fmt.Sprintf(`<node id="%d" uname="%s"/>`, i+1, name)
		states += fmt.Sprintf(`<node_state id="%d" uname="%s" in_ccm="true" crmd="online" join="member" expected="member"/>`, i+1, name)
	}
	options := nvpairsXML("cluster_property_set", "options", "dc-version", "2.1.5-quorate")
	defaults := w.defaults()
	if oneIn(t, 4, "failures block") {
		defaults += "<op_defaults>" + nvpairsXML("meta_attributes", "op-defaults", "on-fail", "block") + "</op_defaults>"
	}
	return parse(t, fmt.Sprintf(`<cib crm_feature_set="3.20.5" validate-with="pacemaker-4.0" epoch="1" num_updates="0"
admin_epoch="0" have-quorum="1" dc-uuid="1"><configuration><crm_config>%s</crm_config><nodes>%s</nodes>
<resources>%s</resources><constraints>%s</constraints>%s</configuration><status>%s</status></cib>`,
		options, nodes, resources, constraints, defaults, states))
}

// failContainer injects a random failure that affects a remote or guest node, and returns a description of the
// failure. The failed resource is either an active remote connection or a resource that launches a guest node. It
// can also be the connection or the container of a bundle replica.
func failContainer(t *rapid.T, root *etree.Element) string {
	var failures []string
	for _, r := range primitives(unpack(t, root)) {
		host := r.CurrentNode()
		if host == nil || !host.Online || !r.Is(status.IsConnection) {
			continue
		}
		failures = append(failures, r.ID+"_monitor_30000@"+host.Name, r.ID+"_stop_0@"+host.Name)
		if l := r.Launcher; l != nil && l.CurrentNode() != nil {
			on, interval := l.CurrentNode().Name, map[bool]string{false: "10000", true: "60000"}[l.InBundle()]
			failures = append(failures, l.ID+"_monitor_"+interval+"@"+on, l.ID+"_stop_0@"+on, l.ID+"_monitor_0@node1", l.ID+"_monitor_0@node2")
		}
	}
	if len(failures) == 0 {
		return "nothing"
	}
	failure := pick(t, "failure", failures...) + "=1"
	if err := injectEvents(root, simulate.Injections{Ops: []string{failure}}); err != nil {
		t.Fatal(err)
	}
	return failure
}

// This test checks that the invariants hold after a guest or remote node fails while it is running resources. The
// test sets up that situation directly, because the clusters from the general-purpose generator (drawCluster)
// rarely reach it.
func TestInvariantsHoldAfterContainerFails(t *testing.T) {
	setMinChecks(t, 200)
	rapid.Check(t, func(t *rapid.T) {
		root := drawGuestCluster(t)
		for range maxTransitionsToStabilize {
			if err := newWalk(root, unpack(t, root), schedule(t, root)).run(); err != nil {
				t.Fatalf("%v\n%s", err, document.Format(root))
			}
		}
		history := failContainer(t, root)
		for round := range 2 {
			if oneIn(t, 2, "another event") {
				history += "\n" + randomEvent(t, root)
			}
			input := document.Format(root)
			if err := randomWalk(t, root, round); err != nil {
				if file := os.Getenv("PROPERTY_KEEP"); file != "" {
					os.WriteFile(file, input, 0o600)
				}
				t.Fatalf("%v\nafter:\n%s\n%s", err, history, input)
			}
		}
	})
}
