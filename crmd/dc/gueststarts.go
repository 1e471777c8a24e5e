// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/pengine/status"
)

// This file keeps the state of a disconnected guest node in step with its container. [status.StartFailedAttr] makes the
// scheduler plan without a guest that the cluster fails to bring up. That is safe only as long as nobody can have booted
// the guest by hand. The controller that connects to the guest clears the attribute too.

// guestsWhere returns the guest nodes that satisfy a condition.
func (t *transitions) guestsWhere(matches func(*status.Node) bool) []*status.Node {
	c := t.certifier.clusterState()
	if c == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(n *status.Node) bool { return !n.IsGuest() || !matches(n) })
}

// noteFailedGuestStart sets [status.StartFailedAttr] if the resource whose start has failed is the container or the
// connection of a guest node.
func (t *transitions) noteFailedGuestStart(rsc string) {
	for _, n := range t.guestsWhere(func(n *status.Node) bool { return n.Connection.ID == rsc || n.Connection.Launcher.ID == rsc }) {
		t.writer.writeStatus("failed start of "+n.Name, view.RemoteState(n.Name, status.StartFailedAttr, "true"))
	}
}

// forgetFailedGuestStarts clears [status.StartFailedAttr] for the guests whose containers are unmanaged, because an
// administrator may start their resources by hand. The result reports whether there was such a guest.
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

// forgetIdleGuest is called if a probe has not found a resource stopped. If that resource is the container of an idle,
// disconnected guest, the guest may have been booted by hand. Its state is then deleted, so that it counts as unknown.
func (t *transitions) forgetIdleGuest(rsc string) {
	isIdle := func(name string) bool {
		return document.Get(t.NodeState(name), "in_ccm") == "false" && t.IsRemoteIdle(name)
	}
	if !slices.ContainsFunc(t.Remotes(), isIdle) {
		return
	}
	for _, n := range t.guestsWhere(func(n *status.Node) bool { return isIdle(n.Name) && n.Connection.Launcher.ID == rsc }) {
		// The condition spares the state if a controller has connected meanwhile.
		t.writer.deleteStatus(n.Name, view.StatePath(n.Name, "self::*[@in_ccm='false']"), nil)
	}
}
