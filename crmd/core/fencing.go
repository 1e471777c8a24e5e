// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"time"

	"github.com/quorate/quorate/crmd/alerts"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/messaging"
)

// onFenceStatus handles a runner's announcement about its job.
func (c *Core) onFenceStatus(from messaging.MemberID, s fencing.Status) {
	s.Job.Runner = from // The runner gets a new ID if its messaging daemon restarts.
	c.view.Fences.Note(c.view.Now.Mono, s)
	c.devices.OnStatus(s)
	if s.Phase == fencing.Acted {
		c.node.OnFenced(s)
		c.handOver()
	}
	if c.dc != nil {
		c.dc.OnFenceStatus(s)
	}
}

// onFenceEvent records the new state of a fencing operation.
func (c *Core) onFenceEvent(e fencing.Event) {
	v := c.view
	isNews := v.Fences.Record(v.Now.Mono, e)
	if e.State == fencing.StatePending {
		return
	}
	c.calls.Fenced(e)
	if !isNews {
		return
	}
	level, rc := step.Warn, outcome.OK
	if e.State == fencing.StateFailed {
		level, rc = step.Error, outcome.GenericError
	}
	text := "Operation '" + e.Action + "' targeting " + e.Target + " by " + e.Delegate + " for " + e.Client + ": " + e.State
	v.Log(level, text, "why", e.Why)
	v.Emit(step.Note{What: "fence", Label: e.State})
	v.Tell(alerts.FencingEvent(e.Target, text, int(rc)))
	c.devices.OnEvent(e)
	if n := v.Peers.ByName(e.Target); n != nil && e.State == fencing.StateSuccess && e.Action != "on" {
		n.HasExited = false
	}
	if e.Manual() {
		c.node.OnFenced(fencing.Status{Job: fencing.Job{Target: e.Target}})
	}
	if c.dc != nil {
		c.dc.OnFenced(e)
	}
	c.handOver()
}

// onFenceHistory merges another node's fencing history into the local one. The DC sends its history when a node joins, and
// each member that knows more answers with its own.
func (c *Core) onFenceHistory(from messaging.MemberID, h *wire.FenceHistory) {
	v := c.view
	v.Fences.Merge(h.Events)
	v.Fences.MergeSwitchOns(v.Now.Mono, h.SwitchOns)
	if from == v.DC && c.dc == nil && v.Fences.KnowsMore(h.Events) {
		v.TellFencings()
	}
	c.calls.CatchUp()
}

const (
	timerDescribe = "describe"
	// metadataRetryDelay is how long to wait before requesting a fence agent's metadata again after a failed request.
	metadataRetryDelay = 30 * time.Second
)

// requestAgentMetadata asks for the metadata of the fence agents that are new in the configuration.
func (c *Core) requestAgentMetadata() {
	for _, agent := range c.view.FenceAgents.Track(c.view.Root) {
		c.view.Emit(step.DescribeFence{Agent: agent})
	}
}

func (c *Core) fenceDescribed(ev step.FenceDescribed) {
	v := c.view
	v.FenceAgents.Learn(ev.Agent, ev.Info, ev.Err)
	if ev.Err != nil {
		v.Emit(step.SetTimer{Name: timerDescribe, At: v.Now.Mono + metadataRetryDelay})
	}
	v.ForgetConfiguration() // The metadata may show that a device only cuts nodes off from their disks.
	c.guard.Configured()
	c.devices.PrepareEvidence()
	if c.dc != nil {
		c.dc.FenceDescribed()
	}
}

// RecheckFence returns an error if a run of a fence device is no longer needed. A run can execute its agent several times, for
// queries and retries. Call RecheckFence before each execution that could fence or unfence the target.
func (c *Core) RecheckFence(a step.RunFence) error { return c.devices.Recheck(a) }
