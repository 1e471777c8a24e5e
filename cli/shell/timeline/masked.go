// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package timeline

import (
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// mask is part of the text that replaces a secret in a report, whether Quorate, Pacemaker or crmsh collected it.
const mask = "***"

// acceptMasks changes the digests in a CIB's status section to match the resources' masked parameters. Otherwise the
// scheduler would restart each resource that has a secret, and unfence each node again. The digests of a resource stay
// as they are if the recorded decisions show that its parameters did change.
func acceptMasks(root *etree.Element, at time.Time, recorded []sched.Change) {
	c, err := status.Unpack(root, status.Settings{Now: at, Sanitized: true})
	if err != nil {
		return // whoever schedules the CIB gets the same error
	}
	redefined := map[string]bool{}
	for _, change := range recorded {
		if change.Verb == "Reload" || change.Reason == "resource definition change" {
			redefined[baseID(change.Resource)] = true
		}
	}
	for state := range document.Children(document.Child(root, "status"), "node_state") {
		n := c.FindNodeID(document.ID(state))
		if n == nil {
			continue
		}
		for history := range document.All(state, "lrm_resource") {
			id := document.ID(history)
			if r := c.FindResource(id, status.MatchHistory|status.MatchAnonBasename); r != nil && !redefined[baseID(id)] {
				acceptInHistory(c, r, n, history)
			}
		}
		for _, device := range c.UnfencingDevices() {
			if len(maskedParams(c, device, n)) > 0 && !redefined[baseID(device.ID)] {
				acceptInUnfencing(state, c.UnfencingDigest(device, n))
			}
		}
	}
}

// maskedParams returns the names of the masked parameters of a resource and of its operations.
func maskedParams(c *status.Cluster, r *status.Resource, n *status.Node) []string {
	var names []string
	for name, value := range c.Params(r, n) { // any order: the names are used as a set
		if strings.Contains(value, mask) {
			names = append(names, name)
		}
	}
	for pair := range document.All(document.Child(r.XML, "operations"), "nvpair") {
		if strings.Contains(document.Get(pair, "value"), mask) {
			names = append(names, document.Get(pair, "name"))
		}
	}
	return names
}

// acceptInHistory adjusts the digests in the operation history of one resource on one node.
func acceptInHistory(c *status.Cluster, r *status.Resource, n *status.Node, history *etree.Element) {
	masked := maskedParams(c, r, n)
	for op := range document.Children(history, "lrm_rsc_op") {
		// If the agent marks all masked parameters as private, the scheduler compares the other parameters by itself.
		private := strings.Fields(document.Get(op, "op-secure-params"))
		if !slices.ContainsFunc(masked, func(name string) bool { return !slices.Contains(private, name) }) {
			continue
		}
		d := c.CompareDigest(r, op, n)
		if d.Result == status.DigestSame || d.Result == status.DigestUnknown {
			continue
		}
		document.Set(op, "op-digest", d.All)
		if d.Restart != "" && document.Get(op, "op-restart-digest") != "" {
			document.Set(op, "op-restart-digest", d.Restart)
		}
	}
}

// acceptInUnfencing adds a device's masked parameters to those that a node is known to be unfenced with. It does so
// only if the node was unfenced with that device at all.
func acceptInUnfencing(state *etree.Element, d *status.UnfencingDigest) {
	for pair := range document.All(document.Child(state, "transient_attributes"), "nvpair") {
		known := document.Get(pair, "value")
		if document.Get(pair, "name") == "#digests-all" && d.Result == status.DigestChanged &&
			strings.Contains(","+known, ","+baseID(d.Summary)+":") {
			document.Set(pair, "value", strings.TrimSuffix(known, ",")+","+d.Summary+",")
		}
	}
}
