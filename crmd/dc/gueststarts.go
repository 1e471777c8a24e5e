// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/pengine/status"
)

// This file maintains [status.StartFailedAttr], which makes the scheduler plan without a guest node that the cluster fails to
// bring up. The controller that connects to the guest clears the attribute too.

// noteFailedGuestStart sets [status.StartFailedAttr] if the resource whose start has failed is the container or the
// connection of a guest node.
func (t *transitions) noteFailedGuestStart(rsc string) {
	c := t.certifier.clusterState()
	if c == nil {
		return
	}
	for _, n := range c.Nodes {
		if n.IsGuest() && (n.Connection.ID == rsc || n.Connection.Launcher.ID == rsc) {
			t.writer.writeStatus("failed start of "+n.Name, view.RemoteState(n.Name, status.StartFailedAttr, "true"))
		}
	}
}

// forgetFailedGuestStarts clears [status.StartFailedAttr] for the guests that an administrator may have started by hand.
// Such a guest may run anything, so the plans must wait for its probes again. The result reports whether there was one.
func (t *transitions) forgetFailedGuestStarts() (found bool) {
	for state := range document.Children(document.Section(t.Root, "status"), "node_state") {
		if document.Get(state, status.StartFailedAttr) != "true" {
			continue
		}
		c, name := t.certifier.clusterState(), document.ID(state)
		if c == nil {
			break
		}
		if n := c.FindNode(name); n != nil && n.IsGuest() && mayBeStartedByHand(c, n.Connection.Launcher) {
			t.writer.writeStatus("failed start of "+name, view.RemoteState(name, status.StartFailedAttr, "false"))
			found = true
		}
	}
	return found
}

// mayBeStartedByHand reports whether a resource is unmanaged, or is known to be active only from a probe.
func mayBeStartedByHand(c *status.Cluster, r *status.Resource) bool {
	return !r.Is(status.Managed) || c.IsFoundByProbe(r)
}
