// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// handle dispatches an event.
func (c *Core) handle(ev step.Event) {
	switch ev := ev.(type) {
	case step.GroupJoined:
		c.onGroupJoined(ev.Self)
	case step.GroupLost:
		c.onGroupLost()
	case step.ConfigChange:
		c.onConfigChange(ev.Change)
		c.devices.PrepareEvidence()
	case step.Quorum:
		c.onQuorum(ev.View)
		c.devices.PrepareEvidence()
	case step.RingTimeouts:
		c.view.Timeouts = ev
		c.devices.PrepareEvidence()
	case step.NodeList:
		c.devices.SetNodeList(ev)
	case step.Message:
		c.onMessage(ev)
	case step.CIBSnapshot:
		c.onCIBSnapshot(ev)
	case step.CIBChanged:
		c.onCIBChanged(ev)
	case step.CIBLost:
		c.view.Stale = true
	case step.WriteDone:
		if c.dc != nil {
			c.dc.WriteDone(ev.Token, ev.Version, ev.Err)
		}
		c.view.WriteDone(ev)
		c.node.WriteDone(ev.Token, ev.Version, ev.Err)
		c.calls.WriteDone(ev.Token, ev.Err)
	case step.TimerFired:
		c.onTimer(ev.Name)
	case step.Shutdown:
		c.node.Shutdown(ev.Token)
	default:
		if !c.calls.Call(ev) && !c.dispatchToNode(ev) && c.dc != nil {
			c.dispatchToDC(ev)
		}
	}
}

// dispatchToNode passes an event from an executor or an agent to the local node, and returns true. For any other
// kind of event, it returns false.
func (c *Core) dispatchToNode(ev step.Event) bool {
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
	case step.Silences:
		c.devices.OnSilences(ev)
	case step.EvidenceAnswer:
		c.devices.OnEvidenceAnswer(ev)
	case step.FenceChecked:
		c.devices.FenceChecked(ev.Err)
	case step.AccessChecked:
		c.devices.AccessChecked(ev)
	case step.Vouched:
		if c.guard.Vouched(ev) && c.dc != nil {
			c.dc.SyncWatchdog()
		}
	case step.Fed:
		c.guard.Fed(ev)
	case step.FenceTargetRejected:
		c.devices.FenceTargetRejected(ev)
	case step.FenceRan:
		c.devices.FenceRan(ev)
	case step.Holds:
		c.node.OnHolds(ev.Update)
	case step.TermsSaved:
		if ev.Err != nil {
			c.view.Log(step.Debug, "cannot store the terms of watchdog and SBD fencing", "error", ev.Err.Error())
		}
		c.view.Terms.OnSaved(ev.Err == nil)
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
	case step.Holds:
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

// dispatchToDC passes an event from the scheduler or the transition engine to the DC.
func (c *Core) dispatchToDC(ev step.Event) {
	switch ev := ev.(type) {
	case step.Computed:
		c.dc.Computed(ev)
	case step.TransitionStep:
		c.dc.Step(ev.Step)
	case step.TransitionLost:
		c.dc.TransitionLost(ev.Err)
	}
}

func (c *Core) onCIBSnapshot(ev step.CIBSnapshot) {
	v := c.view
	former, first, wasDown := v.Root, v.Root == nil, v.Stale
	v.Root, v.Version, v.Stale = ev.Root, ev.Version, false
	v.ReadOptions()
	c.learnAbsentNodes()
	c.warnIfNoFencing()
	c.requestAgentMetadata()
	c.configured()
	c.node.NoteTickets()
	if first {
		c.node.CancelStartsWithoutTicket()
	}
	c.updateRollbackTimer(false)
	configured, diffs := v.Seen.Replace(ev.Root)
	if !first && wasDown {
		c.node.RestoreOwnAttrs(former)
	}
	if !first {
		c.node.KeepRemoteAttrs(former)
		c.node.CIBReplaced()
	}
	if !first && c.dc != nil {
		c.dc.CIBReplaced(configured, diffs)
	}
}

func (c *Core) onCIBChanged(ev step.CIBChanged) {
	v := c.view
	v.Root, v.Version = ev.Root, ev.Version
	scope := view.ScopeOf(ev.Patch)
	diffs := v.Seen.Update(ev.Root, scope)
	if !scope.Routine {
		c.node.NoteStatusChange()
		c.node.NoteTickets()
	}
	if scope.Config {
		v.ReadOptions()
		c.learnAbsentNodes()
		c.warnIfNoFencing()
		c.requestAgentMetadata()
		c.configured()
		c.updateRollbackTimer(true)
	}
	if c.dc != nil {
		c.dc.CIBChanged(scope, diffs)
	}
	c.handOver()
}

func (c *Core) onTimer(name string) {
	switch name {
	case timerElection:
		c.onElectionTimeout()
	case timerDaemons:
		c.checkDaemons()

	case timerTrial:
		c.onRollbackTimer()
	case timerDescribe:
		c.view.FenceAgents.Retry()
		c.requestAgentMetadata()

	default:
		c.guard.Timer(name)
		c.devices.Timer(name)
		c.node.Timer(name)
		if c.dc != nil {
			c.dc.Timer(name)
		}
	}
	c.handOver()
}

// configured handles a possible change of the configuration.
func (c *Core) configured() {
	c.view.ForgetConfiguration()
	c.node.Configured()
	c.devices.Configured()
	c.guard.Configured()
}
