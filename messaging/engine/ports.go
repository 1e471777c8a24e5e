// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

// A portKeeper is a [transport.Wire] that can keep its UDP ports open while a crashed daemon is
// restarted.
type portKeeper interface{ KeepPorts(keep bool) }

// keepPortsIfUseful decides whether this daemon's UDP ports stay open if it crashes. It chooses whichever makes the
// peers wait longer before they declare this node dead. Peers wait for Link.RefusedSilence if the ports are closed,
// and for Link.NodeLimit if the ports are open but silent. NodeLimit depends on the token timeout, so the ports are
// closed if that timeout is short.
//
// After a crash, the peers must wait for at least Link.RefusedSilence. In a cluster without fencing, this node needs
// that time to stop its resources.
func (e *Engine) keepPortsIfUseful() {
	e.keepPorts(e.cfg.Link.NodeLimit > e.cfg.Link.RefusedSilence)
}

func (e *Engine) keepPorts(keep bool) {
	if k, ok := e.wire.(portKeeper); ok {
		k.KeepPorts(keep)
	}
}
