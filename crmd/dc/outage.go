// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/wire"
)

// OnOutage shows in the status which daemons a node reports as unusable.
func (d *Controller) OnOutage(n *peer.Node, o *wire.Outage) {
	if d.Stale || d.Seen.Attr(n.UUID(), crmd.AttrUnusableDaemons) == o.Daemons {
		return
	}
	d.writer.setAttr(cib.AttrUpdate{Node: n.Name, Name: crmd.AttrUnusableDaemons, Value: o.Daemons, Delete: o.Daemons == ""}, nil)
}

// EndsSchedulerRun reports whether the expiry of a timer means that the scheduler has not answered in time.
func (d *Controller) EndsSchedulerRun(timer string) bool {
	return timer == timerCompute && d.transitions.computing != 0
}

// IsFencing reports whether this DC is waiting for a fence device.
func (d *Controller) IsFencing() bool { return d.fencer.coordinator.Running() }
