// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
)

// ReprobeAttr is a node_state attribute that the controller adds to the scheduler's input. It lists the resources that
// have been unmanaged since they were last probed on the node. An administrator may have started, stopped or promoted
// them there by hand, so the scheduler probes them again before it acts on their history.
const ReprobeAttr = "reprobe"

func (n *Node) unpackReprobes(state *etree.Element) {
	for id := range strings.FieldsSeq(document.Get(state, ReprobeAttr)) {
		if n.reprobes == nil {
			n.reprobes = map[string]bool{}
		}
		n.reprobes[id] = true
	}
}

// ListsForReprobe reports whether the node's [ReprobeAttr] lists a primitive.
func (n *Node) ListsForReprobe(r *Resource) bool {
	return len(n.reprobes) > 0 && n.reprobes[r.PrintableID()]
}

// HasUnmanagingSetting reports whether a resource, a node or a default in a CIB's configuration has a setting that can
// make a resource unmanaged. A setting counts even if it depends on a rule that does not apply now.
func HasUnmanagingSetting(root *etree.Element) bool {
	for pair := range document.All(document.Resolved(root, document.Child(root, "configuration")), "nvpair") {
		name := document.Get(pair, "name")
		v, hasValue := document.Lookup(pair, "value")
		if name == "maintenance" && value.True(v) || name == "is-managed" && hasValue && MeansUnmanaged(v) {
			return true
		}
	}
	return false
}
