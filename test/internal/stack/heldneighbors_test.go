// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// In these scenarios, vm has failed on node3 and runs on node1. It is due to return as soon as node3 has rebooted.
const (
	displacedVM = "cluster nodes=3\nresource name=vm kind=vm prefer=node3 migration-threshold=1\n"
	displace    = "crash-service resource=vm\nwrite after=20s\n"
)

// keptApartFromVM returns an edit that lets a resource run on node2, or on node1 once vm has left it.
func keptApartFromVM(id string) func(*etree.Element) {
	return func(root *etree.Element) {
		withLocations([3]string{id, "node3", "-INFINITY"}, [3]string{id, "node2", "50"}, [3]string{"vm", "node2", "-INFINITY"})(root)
		document.Add(root.FindElement("//constraints"), "rsc_colocation", "id", "apart", "rsc", id, "with-rsc", "vm", "score", "-INFINITY")
	}
}

// When node2 is emptied, db needs the place that vm is due to leave. The virtual machine db must still migrate live.
func TestHeldStartDoesNotShutDownAnotherMachine(t *testing.T) {
	withMemory := func(root *etree.Element) {
		withLocations([3]string{"vm", "node1", "50"})(root)
		document.Add(root.FindElement("//cluster_property_set"), "nvpair", "id", "strategy", "name", "placement-strategy", "value", "utilization")
		for _, u := range [][3]string{
			{"node", "1", "8"}, {"node", "2", "8"}, {"node", "3", "4"}, {"primitive", "vm", "4"}, {"primitive", "db", "8"},
		} {
			set := document.Add(document.ByID(root, u[0], u[1]), "utilization", "id", "use-"+u[1])
			document.Add(set, "nvpair", "id", "memory-"+u[1], "name", "memory", "value", u[2])
		}
	}
	for name, edit := range map[string]func(*etree.Element){"utilization": withMemory, "anti-colocation": keptApartFromVM("db")} {
		t.Run(name, func(t *testing.T) {
			v := variant{text: displacedVM + "resource name=db kind=vm prefer=node2\n" + displace, edit: edit}
			if name == "utilization" {
				v.text = strings.Replace(v.text, "name=vm", "name=vm priority=10", 1)
			}
			expectNoneAfterRejoin(t, v, "node3", "standby node=node2", "agent: start of db begins")
		})
	}
}

// A remote connection whose holder is lost needs the place that vm is due to leave. The remote node is healthy.
func TestHeldStartDoesNotGetRemoteNodeFenced(t *testing.T) {
	v := variant{text: displacedVM + "remote\nresource name=web prefer=far\n" + displace, edit: func(root *etree.Element) {
		keptApartFromVM("far")(root)
		withLocations([3]string{"vm", "far", "-INFINITY"})(root)
	}}
	expectNoneAfterRejoin(t, v, "node3", "power-off node=node2", "the fence agent starts: reboot far")
}
