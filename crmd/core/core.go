// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/calls"
	"github.com/quorate/quorate/crmd/dc"
	"github.com/quorate/quorate/crmd/devices"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/guard"
	"github.com/quorate/quorate/crmd/local"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// A Core is the state machine of one node's controller. It is not safe for concurrent use.
type Core struct {
	view    *view.Cluster
	node    *local.Node
	guard   *guard.Guard
	devices *devices.Devices
	dc      *dc.Controller // nil while this node is not the DC
	calls   *calls.Book

	joinRequested   bool // JoinGroup has been emitted
	warnedNoFencing bool // the warning about a two_node cluster without fencing has been logged
	handingOver     bool // this DC has started an election to hand over its role

	completeSince peer.Mark // when every node was first accounted for in this round
	dcState       wire.DCState
	trial         rollbackCountdown
	daemons       *daemons
	blockNotice   view.Notice
}

// New returns a controller in the starting state.
func New(cfg view.Config, now step.Time) *Core {
	v := view.New(cfg, now)
	v.Seen.IgnoreResults()
	g := guard.New(v)
	d := devices.New(v, g)
	return &Core{view: v, node: local.New(v, g, d), guard: g, devices: d, calls: calls.New(v, d.Confirm), daemons: newDaemons()}
}

// Step handles one event, and then does any pending work that no longer has to wait. It returns the actions for the
// caller to execute.
func (c *Core) Step(now step.Time, ev step.Event) []step.Action {
	v := c.view
	v.Now = now
	if c.hasEnded() {
		rejectCall(v, ev)
		return v.Take()
	}
	c.guard.CheckLease()
	optionsChanged := v.UpdateTimedOptions()
	c.observeDaemons(ev)
	c.handle(ev)
	if optionsChanged && !c.hasEnded() {
		c.configured()
	}
	if !c.hasEnded() {
		c.proceed()
	}
	return v.Take()
}

// proceed does the pending work of all parts.
func (c *Core) proceed() {
	c.joinGroupIfReady()
	c.devices.Proceed()
	c.node.Proceed()
	c.guard.Proceed()
	c.confirmQuorum()
	c.calls.Proceed()
	block := c.awaitUpgrade()
	var delay time.Duration
	if c.dc != nil {
		c.proceedAsDC()
		block, delay = c.dc.Block()
	}
	if c.view.Show(&c.blockNotice, crmd.AttrBlocked, block, delay) {
		c.view.Log(step.Error, "a recovery is blocked: "+block)
	}
	c.node.ContinueDeparture()
}

func (c *Core) hasEnded() bool { return c.view.State == fsa.Terminate || c.view.State == fsa.Halt }

// rejectCall fails an API call that arrives after the controller has ended.
func rejectCall(v *view.Cluster, ev step.Event) {
	if call, ok := ev.(step.Call); ok {
		v.Emit(step.Reply{Token: call.Caller(), Err: crmd.ErrClosed})
	}
}

// joinGroupIfReady joins the controllers' process group once the CIB, the executor's state and the quorum view are
// known.
func (c *Core) joinGroupIfReady() {
	if c.joinRequested || c.node.Left() || c.view.Root == nil || !c.node.Ready() || !c.view.HaveQuorum {
		return
	}
	c.joinRequested = true
	c.view.Emit(step.JoinGroup{})
}

// State returns the controller's state.
func (c *Core) State() fsa.State { return c.view.State }

// Document returns the current CIB, or nil if no CIB snapshot has arrived yet. Only the caller of [Core.Step] may
// modify the returned document. That caller applies each patchset to the document immediately before it delivers the
// corresponding [step.CIBChanged] event.
func (c *Core) Document() *etree.Element { return c.view.Root }

// View returns the latest quorum view.
func (c *Core) View() messaging.QuorumView { return c.view.Quorum }

// Creditors returns the absent nodes that rely on this node to reset itself. While there are any, stopping the controller with
// resources left running resets the machine.
func (c *Core) Creditors() []string { return c.guard.Creditors() }
