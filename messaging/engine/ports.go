// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

// A portKeeper is a wire whose ports can stay open while a crashed daemon is restarted.
type portKeeper interface{ KeepPorts(keep bool) }

// keepPortsIfUseful keeps the ports open after a crash if that makes the peers wait longer. With a
// short token timeout, they wait longer for a closed port than for a silent node. They must never
// wait less than that, because a node without fencing relies on the time to stop its resources.
func (e *Engine) keepPortsIfUseful() {
	e.keepPorts(e.cfg.Link.NodeLimit > e.cfg.Link.RefusedSilence)
}

func (e *Engine) keepPorts(keep bool) {
	if k, ok := e.wire.(portKeeper); ok {
		k.KeepPorts(keep)
	}
}
