// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// This file handles a DC whose CIB might be outdated because another node's CIB daemon is not running. The DC
// first waits for the missing daemons. If they do not return, the DC plans as if it had no quorum and
// no-quorum-policy were "freeze". Healthy resources then keep running. The DC can still stop a resource after a
// failure, a shutdown request or the loss of a ticket.

// followCIBCheck requests a scheduler run when the DC begins to suspect that its CIB is outdated, and again when the
// CIB is known to be current.
func (t *transitions) followCIBCheck() {
	if distrusts := t.DistrustsCIB(); distrusts != t.distrusted {
		t.distrusted = distrusts
		t.invalidate("the DC has reassessed whether its CIB is up to date")
	}
}

// needsCurrentCIB reports whether an action is unsafe if the CIB is outdated.
func needsCurrentCIB(a *graph.Action) bool {
	return slices.Contains([]string{"start", "promote", "migrate_to", "stonith"}, a.Operation)
}

// frozen returns a copy of the CIB in which the cluster has no quorum and no-quorum-policy is "freeze".
func frozen(root *etree.Element) *etree.Element {
	const policy = "no-quorum-policy"
	root = document.Clone(root)
	document.Set(root, "have-quorum", "0")
	config := document.Section(root, "crm_config")
	if config == nil {
		return root
	}
	for _, pair := range slices.Collect(document.All(config, "nvpair")) {
		if document.Get(pair, "name") == policy {
			document.Set(pair, "value", "freeze")
		}
	}
	set := document.Add(config, "cluster_property_set", "id", "outdated-cib-options")
	document.Add(set, "nvpair", "id", "outdated-cib-options-"+policy, "name", policy, "value", "freeze")
	return root
}
