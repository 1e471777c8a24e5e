// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/link"
)

// logMulticastChange logs when multicast to a node stops working or starts working again.
func (e *Engine) logMulticastChange(c *link.GroupChange) {
	group := e.groupOf(c.Link)
	if c.Reaches {
		e.announce("notice", "TOTEM", "%s receives multicast from this node on link %d (%s) again.", e.nameOf(c.Peer), c.Link, group)
		return
	}
	why := "Check for IGMP snooping without a querier, or a firewall."
	if !group.Addr().IsMulticast() {
		why = "Check for a firewall that drops broadcasts."
	}
	e.announce("warning", "TOTEM", "%s does not receive multicast from this node on link %d (%s), "+
		"so it gets a unicast copy of each packet. %s Transport knet or udpu needs no multicast.",
		e.nameOf(c.Peer), c.Link, group, why)
}

func (e *Engine) groupOf(number int) netip.AddrPort {
	i := slices.IndexFunc(e.cfg.Links, func(l Link) bool { return l.Number == number })
	if i < 0 {
		return netip.AddrPort{}
	}
	return e.cfg.Links[i].Group
}

// unreachedKey is the cmap key that lists the nodes that multicast does not reach. It is
// computed on demand and is absent if there are no such nodes.
const unreachedKey = "runtime.totem.multicast.unreached"

func (e *Engine) unreachedEntries() []messaging.CmapEntry {
	var out []string
	for _, l := range e.links.States() {
		if l.Barred {
			out = append(out, fmt.Sprintf("%s (link %d, %s)", e.nameOf(l.Peer), l.Link, e.groupOf(l.Link)))
		}
	}
	if len(out) == 0 {
		return nil
	}
	return []messaging.CmapEntry{cmap.Str(unreachedKey, strings.Join(out, ", "))}
}
