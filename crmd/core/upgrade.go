// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// A controller of an older release cannot answer the roll call, and each side would fence the other. The cluster therefore has
// no DC while such a node is unaccounted for. The older controllers lose every election (see [wire.Outvote]), and the others leave
// the role vacant. The wait outlasts the older controller, so that the last node is not fenced while it is being upgraded.

// olderRemotes stands for all remote and guest nodes in the list of older nodes. Their release is unknown until the DC connects to
// them, and it fences an older one. The first DC of this release therefore waits for maintenance mode.
const olderRemotes messaging.NodeID = 0

// learnOlderNodes adopts a voter's list of older nodes, which may have left before this controller started. A member speaks for
// itself.
func (c *Core) learnOlderNodes(ids []messaging.NodeID) {
	v := c.view
	for _, id := range ids {
		if n := v.Peers.Find(id); id == olderRemotes || n != nil && !n.Online() {
			v.Speakers.SetOlder(id, true)
		}
	}
	hasHadDC := c.dcState != wire.DCState{}
	if len(v.Speakers.Older()) > 0 && !hasHadDC && len(v.Remotes()) > 0 {
		v.Speakers.SetOlder(olderRemotes, true)
	}
}

// whyUpgradeBlocks returns why the cluster must not have a DC, with the remedy, or "".
func (c *Core) whyUpgradeBlocks() string {
	v := c.view
	var names []string
	ifAbsent := ""
	for _, id := range v.Speakers.Older() {
		switch n := v.Peers.Find(id); {
		case id == olderRemotes && !v.Options.Bool("maintenance-mode"):
			names = append(names, "the remote and guest nodes")
		case n == nil || v.Roll.IsAccountedFor(view.Machine(n)):
			v.Speakers.SetOlder(id, false)
		default:
			name := v.NameOf(view.Machine(n))
			names = append(names, name)
			if !n.Ring {
				ifAbsent = "; if " + name + " is switched off and will stay off, run stonith_admin --confirm " + name
			}
		}
	}
	if len(names) == 0 {
		return ""
	}
	remedy := "set maintenance-mode=true, upgrade "
	if v.Options.Bool("maintenance-mode") {
		remedy = "upgrade "
	}
	return "no resource is managed and no node is fenced until all nodes run the new release of Quorate: " +
		remedy + strings.Join(names, " and ") + ", and then end maintenance mode" + ifAbsent
}

// refuseOlderMembers makes the older controllers log the reason. Each of them listens only to the member that it takes for the DC.
func (c *Core) refuseOlderMembers(why string) {
	for _, m := range c.view.Members {
		if slices.Contains(c.view.Speakers.Older(), m.Node) {
			c.view.Send(&wire.Message{JoinAck: &wire.JoinAck{To: m, Why: why}})
		}
	}
}
