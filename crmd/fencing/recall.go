// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

// The node that runs a fence device cannot tell whether the scheduler still requires the fencing. The DC therefore
// recalls the run if a new plan no longer does. The operation goes on until that node answers, because the agent may
// have started already.

// A Recall tells a node not to start the agent of a [Run].
type Recall struct{ ID, Why string }

// RecallUnplanned returns a recall for each run that only an earlier plan has required. Call it after each new plan.
// It also recalls a client's run that would cut off an absent node although this partition has lost quorum,
// and a later run of a level whose target has rebooted.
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
	case o.levels[0].at > 0:
		// Only the first run of a level carries a boot ID, so the node that runs a later one cannot see that its
		// target has rebooted during the delay.
		return c.whyObsolete(m, o)
	case !t.Unplanned:
		return ""
	case o.cutsOffAbsentNode(m) && c.Standing != nil && c.Standing() == Minority:
		return o.minorityWhy(m)
	default:
		return o.whyUnneeded(t)
	}
}

// RecallOwn records that the DC has recalled a run. It ignores the runs of other nodes.
func (l *Log) RecallOwn(id, why string) {
	for i := range l.own {
		if l.own[i].ID == id {
			l.own[i].recalled = why
		}
	}
}

// WhyRecalled returns why the DC has recalled one of this node's runs, or "" if it has not.
func (l *Log) WhyRecalled(id string) string {
	for _, r := range l.own {
		if r.ID == id {
			return r.recalled
		}
	}
	return ""
}
