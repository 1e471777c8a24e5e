// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd/alerts"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/messaging"
)

// recordDeviceRun handles the messages that announce the start or the end of a fence device's execution, and
// ignores other messages. It records each start and end, so that this node can continue the fencing operation if
// this node becomes the DC.
func (c *Core) recordDeviceRun(from messaging.MemberID, sender *peer.Node, m *wire.Message) {
	v := c.view
	switch {
	case m.FenceRun != nil && from == v.DC:
		r := m.FenceRun
		v.Fences.Began(v.Now.Mono, fencing.Attempt{
			ID: r.ID, Op: r.Op, Node: v.Peers.Get(r.To).Name, Device: r.Device, Target: r.Target, Action: r.Action,
			Timeout: r.Timeout, Delay: r.Delay, IfAbsent: r.IfAbsent, IfUnusable: r.IfUnusable,
			IfNoQuorum: r.IfNoQuorum, Digest: r.Digest, Lag: v.Now.Mono - v.Started - c.votedAfter,
			Outsider: !v.HasCurrentQuorum() || !c.node.Joined(),
		})
	case m.FenceRan != nil:
		v.Log(step.Debug, "a fence device answered", "run", m.FenceRan.ID,
			"on", sender.Name, "ok", m.FenceRan.OK, "why", m.FenceRan.Why)
		v.Fences.Ended(answerOf(m.FenceRan))
	}
}

// noteSignOfLife records that a message has arrived from a node's controller. Such a message shows that the node
// is not fenced.
func (c *Core) noteSignOfLife(n *peer.Node) {
	v := c.view
	r := v.Record(n)
	r.Heard()
	v.Fences.Outdate(n.Name)
	if v.HasCurrentQuorum() && c.node.Joined() && r.Working() && r.Boot() != "" {
		v.Fences.NoteTargetAlive(n.Name)
	}
}

func answerOf(r *wire.FenceRan) fencing.Answer {
	return fencing.Answer{ID: r.ID, Op: r.Op, OK: r.OK, Why: r.Why, Cause: fencing.Cause(r.Cause), CutOff: r.CutOff}
}

// onFenceEvent records the new state of a fencing operation. It runs on every node.
func (c *Core) onFenceEvent(from messaging.MemberID, e fencing.Event) {
	v := c.view
	// The fencing result might be outdated if this node was cut off from the others while the result was in transit.
	e = v.VetFencing(e)
	e.Back = e.Back || v.IsHearsay(from, e)
	times := c.deviceTimesOf(e.ID)
	// This node might be the fencing target. While it was isolated, it might have recorded its own fencing as failed.
	// If the fence device later reports success, that report replaces the recorded failure, and this node must react as
	// a fenced node.
	overruled := strings.EqualFold(e.Target, v.Cfg.Name) && v.Fences.Overrules(e)
	news := v.Fences.Record(v.Now.Mono, e) || overruled
	if e.State == fencing.StatePending {
		return
	}
	if v.HasCurrentQuorum() {
		v.Fences.ForgetOwn(e.ID)
	}
	c.calls.Fenced(e)
	if !news {
		return
	}
	v.Emit(step.Note{What: "fence", Label: e.State})
	level := step.Warn
	if e.State == fencing.StateFailed {
		level = step.Error
	}
	text := "Operation '" + e.Action + "' targeting " + e.Target + " by " + e.Delegate + " for " + e.Client + ": " + e.State
	v.Log(level, text, "why", e.Why)
	rc := outcome.OK
	if e.State == fencing.StateFailed {
		rc = outcome.GenericError
	}
	v.Tell(alerts.FencingEvent(e.Target, text, int(rc)))
	e = c.applyFencing(e, times)
	if c.dc != nil {
		c.dc.OnFenced(e)
	}
	if !e.Back {
		c.node.OnFenced(e)
	}
	c.handOver()
}

// onFenceHistory merges another node's fencing history into the local history. The DC sends its history after a
// node has joined. Any other member sends its history if the member knows of operations that are unknown to the
// DC.
func (c *Core) onFenceHistory(from messaging.MemberID, h *wire.FenceHistory) {
	var told []fencing.Event
	for _, e := range slices.Concat(h.Events, h.Heard) {
		told = append(told, fencing.Event(e))
	}
	c.view.Fences.Hear(told)
	defer c.noteCutOff(h)
	if from != c.view.DC || c.dc != nil {
		return
	}
	events := told[:len(h.Events)]
	c.view.Fences.Merge(c.view.Now.Wall, events)
	unlisted := func(name string) bool { return !slices.Contains(h.CutOff, name) }
	if c.view.Fences.KnowsMore(told) || slices.ContainsFunc(c.view.AwaitingUnfencing(), unlisted) {
		c.view.TellFencings()
	}
	for _, e := range events {
		if e.State != fencing.StatePending && !e.Manual() {
			// Reply to any client that is waiting for this fencing. This node might have missed the original
			// announcement of the result.
			c.calls.Fenced(e)
		}
	}
}

const (
	timerDescribe = "describe"
	// metadataRetryDelay is how long to wait before requesting a fence agent's metadata again after a failed
	// request.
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
	if c.dc != nil {
		c.dc.FenceDescribed()
	}
}
