// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"fmt"
	"net/netip"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
)

const (
	// linkFaultPrefix starts the cmap keys that say why a link is down, such as runtime.totem.link_fault.3.0 for link 0
	// to node 3. The value is portClosed, or the reason for which the peer's packets are rejected. The evidence is not
	// authenticated, so it serves only as a hint for the administrator.
	linkFaultPrefix = "runtime.totem.link_fault."
	// portClosed means that the peer's kernel answers "port unreachable".
	portClosed = "port_closed"
	// linkFaultLifetime is how long a hint is reported after its last evidence.
	linkFaultLifetime = 2*refusalEvery + refusalEvery/2
)

// A linkFault is the latest evidence of why a link does not work.
type linkFault struct {
	cause string
	at    time.Duration
}

// A rejected event reports that a packet from an address failed authentication.
type rejected struct {
	link  int
	src   netip.Addr
	cause string
}

// recordLinkFault stores evidence for the peer that has the given address. Other addresses are ignored, so strangers
// cannot make the records grow.
func (e *Engine) recordLinkFault(link int, addr netip.Addr, cause string) {
	for _, p := range e.peers {
		if ap, ok := p.addrs[link]; ok && ap.Addr() == addr {
			p.faults[link] = linkFault{cause, e.cfg.Clock.Now()}
		}
	}
}

func (e *Engine) linkFaultEntries() []messaging.CmapEntry {
	var out []messaging.CmapEntry
	for _, l := range e.links.States() {
		p := e.peers[l.Peer]
		if p == nil || l.Up {
			continue
		}
		if f := p.faults[l.Link]; f.cause != "" && e.cfg.Clock.Now()-f.at < linkFaultLifetime {
			out = append(out, cmap.Str(fmt.Sprintf("%s%d.%d", linkFaultPrefix, l.Peer, l.Link), f.cause))
		}
	}
	return out
}
