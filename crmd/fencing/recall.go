// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

// A node that is waiting to run a fence device cannot tell whether the fencing is still needed. If a new
// transition does not include the fencing, the DC therefore sends the node a "recall", which is an order not to
// start the agent. The operation stays open until the node answers, because the agent might have started already.

// A Recall tells a node not to start the agent of a [Run].
type Recall struct{ ID, Why string }

// RecallUnplanned returns a [Recall] for each fence device run that should no longer start. Call it after each
// scheduler run.
//
// A device run is recalled in any of these cases:
//
//   - The scheduler no longer requires the fencing.
//   - A client has asked to cut an absent node off from storage or the network, and this partition has lost quorum.
//   - The target has rebooted partway through a fencing level.
//   - The device was removed from the target's levels.
func (c *Coordinator) RecallUnplanned(runners []Runner) []Recall {
	m := callContext{runners: runners}
	var list []Recall
	for _, o := range c.sortedOps() {
		if o.runID == "" || o.req.Action == "on" {
			continue
		}
		if why := c.whyRecall(m, o); why != "" {
			o.runRecalled = true
			list = append(list, Recall{o.runID, why})
		}
	}
	return list
}

// whyRecall returns the reason to recall the current run of a fencing, or "" if the run is still needed.
func (c *Coordinator) whyRecall(m callContext, o *op) string {
	switch t := c.target(m, o.req.Target); {
	case o.levels[0].hasActed():
		// The target might reboot while a later device of the level is waiting out its delay. Only the DC can
		// detect that reboot. The node that runs the device lacks the target's boot ID, because the DC sends the
		// boot ID only with the first device of a level.
		return c.whyObsolete(m, o)
	case c.isDeviceUnlisted(o):
		return reconfiguredWhy(o.req.Target)
	case !t.Unplanned:
		return ""
	case o.cutsOffAbsentNode(m) && c.Standing != nil && c.Standing() == Minority:
		return o.minorityWhy(m)
	default:
		return o.whyUnneeded(t)
	}
}

// RecallOwn records that the DC has withdrawn its order to run a fence device. It does nothing if the order was for
// another node.
func (l *Log) RecallOwn(id, why string) {
	for i := range l.own {
		if l.own[i].ID == id {
			l.own[i].recalled = why
		}
	}
}

// WhyRecalled returns the reason why the DC has withdrawn an order for this node to run a fence device. It returns ""
// if the DC has not withdrawn the order.
func (l *Log) WhyRecalled(id string) string {
	for _, r := range l.own {
		if r.ID == id {
			return r.recalled
		}
	}
	return ""
}
