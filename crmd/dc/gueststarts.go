// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/pengine/status"
)

// This file keeps the node_state of a disconnected guest node consistent with the state of the guest's container.
// If the cluster has failed to start a guest, the DC sets [status.StartFailedAttr], which makes the scheduler plan
// without that guest. Such a plan would be unsafe if someone had booted the guest by hand. The DC therefore clears
// the attribute as soon as a manual boot becomes possible. A controller that connects to the guest also clears the
// attribute.

// guestsWhere returns the guest nodes that satisfy a condition.
func (t *transitions) guestsWhere(matches func(*status.Node) bool) []*status.Node {
	c := t.unpacked.cluster()
	if c == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(n *status.Node) bool { return !n.IsGuest() || !matches(n) })
}

// noteFailedGuestStart handles a failed start of the resource rsc. If rsc is the container or the connection of a
// guest node, the method sets [status.StartFailedAttr] for that guest.
func (t *transitions) noteFailedGuestStart(rsc string) {
	for _, n := range t.guestsWhere(func(n *status.Node) bool { return n.Connection.ID == rsc || n.Connection.Launcher.ID == rsc }) {
		t.writer.writeStatus("failed start of "+n.Name, view.RemoteState(n.Name, status.StartFailedAttr, "true"))
	}
}

// forgetFailedGuestStarts clears [status.StartFailedAttr] for each guest whose container is unmanaged, because an
// administrator might start the resources of such a guest by hand. It reports whether there was such a guest.
func (t *transitions) forgetFailedGuestStarts() bool {
	hasFailed := func(name string) bool { return document.Get(t.NodeState(name), status.StartFailedAttr) == "true" }
	if !slices.ContainsFunc(t.Remotes(), hasFailed) {
		return false
	}
	guests := t.guestsWhere(func(n *status.Node) bool { return hasFailed(n.Name) && !n.Connection.Launcher.Is(status.Managed) })
	for _, n := range guests {
		t.writer.writeStatus("failed start of "+n.Name, view.RemoteState(n.Name, status.StartFailedAttr, "false"))
	}
	return len(guests) > 0
}

// forgetIdleGuest deletes the node_state of an idle, disconnected guest node whose container is rsc, so that the
// guest's state counts as unknown. Call it when a probe of rsc returns a result other than "not running", because
// someone might then have booted the guest by hand.
func (t *transitions) forgetIdleGuest(rsc string) {
	isIdle := func(name string) bool {
		return document.Get(t.NodeState(name), "in_ccm") == "false" && t.IsRemoteIdle(name)
	}
	if !slices.ContainsFunc(t.Remotes(), isIdle) {
		return
	}
	for _, n := range t.guestsWhere(func(n *status.Node) bool { return isIdle(n.Name) && n.Connection.Launcher.ID == rsc }) {
		// The XPath condition prevents the deletion if a controller has connected to the guest in the meantime.
		t.writer.deleteStatus(n.Name, view.StatePath(n.Name, "self::*[@in_ccm='false']"), nil)
	}
}
