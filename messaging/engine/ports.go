// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

// A portKeeper is a [transport.Wire] that can keep its UDP ports open while a crashed daemon is
// restarted.
type portKeeper interface{ KeepPorts(keep bool) }

// keepPortsIfUseful decides whether this daemon's ports stay open if it crashes. The choice affects
// how soon peers declare this node dead. They wait for Link.RefusedSilence if its port is closed,
// and for Link.NodeLimit if the port is open but silent. The method picks the longer wait, so a
// short token timeout means closed ports. The peers must wait at least RefusedSilence, because in a
// cluster without fencing this node needs that time to stop its resources.
func (e *Engine) keepPortsIfUseful() {
	e.keepPorts(e.cfg.Link.NodeLimit > e.cfg.Link.RefusedSilence)
}

func (e *Engine) keepPorts(keep bool) {
	if k, ok := e.wire.(portKeeper); ok {
		k.KeepPorts(keep)
	}
}
