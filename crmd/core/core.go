// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/calls"
	"github.com/quorate/quorate/crmd/dc"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/local"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// A Core is the state machine of one node's controller. It is not safe for concurrent use.
type Core struct {
	view  *view.Cluster
	node  *local.Node
	dc    *dc.Controller // nil while this node is not the DC
	calls *calls.Book

	joinRequested   bool // JoinGroup has been emitted
	warnedNoFencing bool // the warning about a two_node cluster without fencing has been logged
	handingOver     bool // this DC has started an election to hand over its role
	missedTakeover  bool // absent nodes may have taken over resources since this node last had quorum
	dcState         wire.DCState
	trial           rollbackCountdown
	daemons         *daemons
	// votedAfter is this controller's uptime at the moment when it sent its latest election vote. The field is updated
	// when the ring delivers that vote back to this controller.
	//
	// The time of this controller's latest vote limits the age of later messages. All nodes receive messages in the
	// same order. If a message is delivered after the vote, no node can have received the message before the vote was
	// sent. A message's age cannot be judged by when this controller reads the message, because the message might have
	// waited in a backlog.
	votedAfter time.Duration
}

// New returns a controller in the starting state.
func New(cfg view.Config, now step.Time) *Core {
	v := view.New(cfg)
	v.Now, v.Started, v.Boot = now, now.Mono, cfg.NewID()
	v.Seen.IgnoreResults()
	v.Nodes.Get(v.UUID()).Identify(nodes.Introduction{Boot: cfg.BootID}, now.Mono)
	return &Core{view: v, node: local.New(v), calls: calls.New(v), daemons: newDaemons()}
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
	optionsChanged := v.UpdateTimedOptions()
	c.observeDaemons(ev)
	c.handle(ev)
	if !c.hasEnded() {
		if optionsChanged {
			c.node.Configured()
		}
		c.joinGroupIfReady()
		c.node.Proceed()
		c.node.ShowRefusal()
		c.calls.CheckDepartures()
		c.noteMissedTakeover()
		if c.dc != nil {
			c.proceedAsDC()
		}
	}
	return v.Take()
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
