// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

// A portKeeper is a [transport.Wire] that can keep its UDP ports open while a crashed daemon is
// restarted.
type portKeeper interface{ KeepPorts(keep bool) }

// keepPortsIfUseful decides whether this daemon's UDP ports should stay open if the daemon crashes. The goal is
// that the peers wait as long as possible before they declare this node dead. If the ports are closed, the peers
// wait for Link.RefusedSilence. If the ports are open but silent, the peers wait for Link.NodeLimit, which depends
// on the token timeout. The ports are therefore kept open if Link.NodeLimit is the longer of the two times.
//
// Whether the ports stay open or not, the peers wait for at least Link.RefusedSilence after this daemon crashes.
// In a cluster without fencing, this node needs that time to stop its resources before the peers take over those
// resources.
func (e *Engine) keepPortsIfUseful() {
	e.keepPorts(e.cfg.Link.NodeLimit > e.cfg.Link.RefusedSilence)
}

func (e *Engine) keepPorts(keep bool) {
	if k, ok := e.wire.(portKeeper); ok {
		k.KeepPorts(keep)
	}
}
