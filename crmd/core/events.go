// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"cmp"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// handle dispatches an event.
func (c *Core) handle(ev step.Event) {
	switch ev := ev.(type) {
	case step.GroupJoined:
		c.groupJoined(ev.Self)
	case step.GroupLost:
		c.groupLost()
		c.node.AwaitWatchdogs()
	case step.ConfigChange:
		c.configChange(ev.Change)
	case step.Quorum:
		c.quorum(ev.View)
		c.node.AwaitWatchdogs()
	case step.RingTimeouts:
		c.view.Timeouts = ev
	case step.Message:
		c.message(ev.From, ev.Msg)
	case step.CIBSnapshot:
		c.cibSnapshot(ev)
	case step.CIBChanged:
		c.cibChanged(ev)
	case step.CIBLost:
		c.view.Stale = true
	case step.WriteDone:
		if c.dc != nil {
			c.dc.WriteDone(ev.Token, ev.Version, ev.Err)
		}
		c.node.WriteDone(ev.Token, ev.Version, ev.Err)
	case step.TimerFired:
		c.timer(ev.Name)
	case step.Shutdown:
		c.node.Shutdown(ev.Token)
	default:
		if !c.calls.Call(ev) && !c.toNode(ev) && c.dc != nil {
			c.toDC(ev)
		}
	}
}

// toNode passes an event from an executor or an agent to the local node. It returns false for other events.
func (c *Core) toNode(ev step.Event) bool {
	if on := machineOf(ev); on != 0 {
		c.node.OfRemote(on, ev)
		return true
	}
	switch ev := ev.(type) {
	case step.LRMSnapshot:
		c.node.LRMSnapshot(ev.Snapshot)
	case step.LRMLost:
		c.view.Log(step.Warn, "lost the connection to the executor")
	case step.LRMResult:
		c.node.LRMResult(ev.Result)
	case step.Accepted:
		c.node.Answered(ev.Token, ev.CallID, ev.Err)
	case step.Cancelled:
		c.node.Answered(ev.Token, 0, ev.Err)
	case step.GotMetadata:
		c.node.GotMetadata(ev.Agent, ev.Text, ev.Err)
	case step.FenceDescribed:
		c.fenceDescribed(ev)
	case step.FenceChecked:
		c.node.FenceChecked(cmp.Or(c.node.CheckedInVain(), ev.Err))
	case step.Vouched:
		if c.node.Vouched(ev) && c.dc != nil {
			c.dc.SyncWatchdog()
		}
	case step.Fed:
		c.node.Fed(ev)
	case step.FenceRan:
		c.node.FenceRan(ev.ID, ev.Op, ev.Err)
	default:
		return false
	}
	return true
}

// machineOf returns the executor that an event came from.
func machineOf(ev step.Event) step.Machine {
	switch ev := ev.(type) {
	case step.LRMSnapshot:
		return ev.On
	case step.LRMResult:
		return ev.On
	case step.GotMetadata:
		return ev.On
	case step.RemoteSilent:
		return ev.On
	case step.RemoteLost:
		return ev.On
	case step.RemoteLeaves:
		return ev.On
	}
	return 0
}

// toDC passes an event from the scheduler or the transition engine to the DC.
func (c *Core) toDC(ev step.Event) {
	switch ev := ev.(type) {
	case step.Computed:
		c.dc.Computed(ev)
	case step.TransitionStep:
		c.dc.Step(ev.Step)
	case step.TransitionLost:
		c.dc.TransitionLost(ev.Err)
	}
}

func (c *Core) cibSnapshot(ev step.CIBSnapshot) {
	v := c.view
	first := v.Root == nil
	v.Root, v.Version, v.Stale = ev.Root, ev.Version, false
	v.ReadOptions()
	c.warnUnfenced()
	c.describeAgents()
	c.node.Configured()
	c.watchTrial(false)
	configured, diffs := v.Seen.Replace(ev.Root)
	c.reconcile(true)
	if !first {
		c.node.CIBReplaced()
	}
	if !first && c.dc != nil {
		c.dc.CIBReplaced(configured, diffs)
	}
}

func (c *Core) cibChanged(ev step.CIBChanged) {
	v := c.view
	v.Root, v.Version = ev.Root, ev.Version
	scope := view.ScopeOf(ev.Patch)
	diffs := v.Seen.Update(ev.Root, scope)
	if !scope.Routine {
		c.reconcile(false)
	}
	c.noteIdleNodes()
	if scope.Config {
		v.ReadOptions()
		c.warnUnfenced()
		c.describeAgents()
		c.node.Configured()
		c.watchTrial(true)
	}
	if c.dc != nil {
		c.dc.CIBChanged(scope, diffs)
	}
	c.handOver()
}

func (c *Core) timer(name string) {
	switch name {
	case timerElection:
		c.electionTimedOut()
	case timerDaemons:
		c.checkDaemons()
	case timerGrace:
		c.graceOver()
	case timerCrashLoop:
		c.checkCrashLoops()
	case timerTrial:
		c.trialOver()
	case timerDescribe:
		c.view.FenceAgents.Retry()
		c.describeAgents()
	case timerReports:
		c.reviewReports()
	default:
		c.node.Timer(name)
		if c.dc != nil {
			c.dc.Timer(name)
		}
	}
}
