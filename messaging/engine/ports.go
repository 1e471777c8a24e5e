// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

// A portKeeper is a [transport.Wire] that can keep its UDP ports open while a crashed daemon is
// restarted.
type portKeeper interface{ KeepPorts(keep bool) }

// keepPortsIfUseful decides whether this daemon's UDP ports should stay open if the daemon crashes. It chooses
// whichever option gives this node more time before the peers declare it dead:
//
//   - If the ports are closed, the peers wait for Link.RefusedSilence.
//   - If the ports are open but silent, the peers wait for Link.NodeLimit, which depends
//     on the token timeout.
//
// The peers therefore always wait for at least Link.RefusedSilence. In a cluster without fencing, this node needs that
// time to stop its resources, because the peers start the same resources once they have declared this node dead.
func (e *Engine) keepPortsIfUseful() {
	e.keepPorts(max(e.cfg.Link.NodeLimit, e.cfg.Link.Tolerance) > e.cfg.Link.RefusedSilence)
}

func (e *Engine) keepPorts(keep bool) {
	if k, ok := e.wire.(portKeeper); ok {
		k.KeepPorts(keep)
	}
}
