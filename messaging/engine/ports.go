// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

// A portKeeper is a [transport.Wire] that can keep its UDP ports open while a crashed daemon is
// restarted.
type portKeeper interface{ KeepPorts(keep bool) }

// keepPortsIfUseful decides whether this daemon's UDP ports should stay open after a crash. The goal is to delay the
// moment at which the peers declare this node dead. Peers give up on a closed port after Link.RefusedSilence, and on
// an open but silent port after Link.NodeLimit. The ports therefore stay open if NodeLimit is the longer time, which
// depends on the token timeout.
//
// Either way, the peers wait for at least Link.RefusedSilence after this daemon crashes. In a cluster without
// fencing, this node needs that time to stop its resources before the peers take them over.
func (e *Engine) keepPortsIfUseful() {
	e.keepPorts(e.cfg.Link.NodeLimit > e.cfg.Link.RefusedSilence)
}

func (e *Engine) keepPorts(keep bool) {
	if k, ok := e.wire.(portKeeper); ok {
		k.KeepPorts(keep)
	}
}
