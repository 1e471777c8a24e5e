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
		c.onGroupJoined(ev.Self)
	case step.GroupLost:
		c.onGroupLost()
		c.node.AwaitWatchdogs()
	case step.ConfigChange:
		c.onConfigChange(ev.Change)
		c.node.PrepareEvidence()
		c.node.AwaitWatchdogs()
	case step.Quorum:
		c.onQuorum(ev.View)
		c.node.PrepareEvidence()
		c.node.AwaitWatchdogs()
		c.node.SyncRecords()
	case step.RingTimeouts:
		c.view.Timeouts = ev
		c.node.PrepareEvidence()
	case step.NodeList:
		c.node.SetNodeList(ev)
	case step.Message:
		c.onMessage(ev.From, ev.Msg)
	case step.CIBSnapshot:
		c.onCIBSnapshot(ev)
	case step.CIBChanged:
		c.onCIBChanged(ev)
	case step.CIBLost:
		c.view.Stale = true
		c.node.ForgetSharedQuorumPolicy()
	case step.WriteDone:
		if c.dc != nil {
			c.dc.WriteDone(ev.Token, ev.Version, ev.Err)
		}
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
		c.node.PrepareEvidence()
	case step.Silences:
		c.node.OnSilences(ev)
	case step.EvidenceAnswer:
		c.node.OnEvidenceAnswer(ev)
	case step.FenceChecked:
		c.node.FenceChecked(cmp.Or(c.node.CheckedInVain(), ev.Err))
	case step.AccessChecked:
		c.node.AccessChecked(ev)
	case step.Vouched:
		if c.node.Vouched(ev) && c.dc != nil {
			c.dc.SyncWatchdog()
		}
		c.node.SyncRecords()
	case step.Fed:
		c.node.Fed(ev)
		c.node.SyncRecords()
	case step.FenceTargetRejected:
		c.node.FenceTargetRejected(ev)
	case step.FenceRan:
		c.node.FenceRan(ev.ID, ev.Op, cmp.Or(ev.Err, c.node.SentInVain(ev.ID)))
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
	v.NoteArrivals()
	v.ReadOptions()
	c.learnAbsentNodes()
	c.warnIfNoFencing()
	c.requestAgentMetadata()
	c.announceFenceConfig()
	c.node.Configured()
	c.node.NoteTickets()
	if first {
		c.node.CancelStartsWithoutTicket()
	}
	c.updateRollbackTimer(false)
	configured, diffs := v.Seen.Replace(ev.Root)
	c.reconcile(true)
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
	v.NoteArrivals()
	scope := view.ScopeOf(ev.Patch)
	diffs := v.Seen.Update(ev.Root, scope)
	if !scope.Routine {
		c.reconcile(false)
		c.node.DetachFencedRemotes()
		c.node.NoteTickets()
	}
	c.noteIdleNodes()
	c.confirmIdleTargets()
	if scope.Config {
		v.ReadOptions()
		c.learnAbsentNodes()
		c.warnIfNoFencing()
		c.requestAgentMetadata()
		c.announceFenceConfig()
		c.node.Configured()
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
	case timerGrace:
		c.onGraceExpired()
	case timerCrashLoop:
		c.checkCrashLoops()
	case timerTrial:
		c.onRollbackTimer()
	case timerDescribe:
		c.view.FenceAgents.Retry()
		c.requestAgentMetadata()
	case timerReports:
		c.reviewReports()
	default:
		c.node.Timer(name)
		if c.dc != nil {
			c.dc.Timer(name)
		}
	}
	c.handOver()
}
