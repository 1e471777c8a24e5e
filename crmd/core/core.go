// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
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

// A Core is one node's controller. It is for one goroutine.
type Core struct {
	view  *view.Cluster
	node  *local.Node
	dc    *dc.Controller // nil while this node is not the DC
	calls *calls.Book

	asked    bool // JoinGroup was asked for
	unfenced bool // two_node without fencing: it was warned of
	unfit    bool // this DC is unfit, and has asked the others to take over
	dcSays   wire.DCState
	trial    trialWatch
	daemons  *daemons
}

// New begins the life of a controller.
func New(cfg view.Config, now step.Time) *Core {
	v := view.New(cfg)
	v.Now, v.Started, v.Boot = now, now.Mono, cfg.NewID()
	v.Seen.IgnoreResults()
	v.Nodes.Get(v.UUID()).Identify(nodes.Introduction{Boot: cfg.BootID}, now.Mono)
	return &Core{view: v, node: local.New(v), calls: calls.New(v), daemons: newDaemons()}
}

// Step takes one event in, does whatever has become possible by it, and returns
// what the shell is to do.
func (c *Core) Step(now step.Time, ev step.Event) []step.Action {
	v := c.view
	v.Now = now
	if c.over() {
		refuse(v, ev)
		return v.Take()
	}
	c.observeDaemons(ev)
	c.handle(ev)
	if !c.over() {
		c.enter()
		c.node.Proceed()
		if c.dc != nil && !c.node.Leaving() {
			c.dc.Proceed()
		}
	}
	return v.Take()
}

func (c *Core) over() bool { return c.view.State == fsa.Terminate || c.view.State == fsa.Halt }

// refuse answers a call that comes too late.
func refuse(v *view.Cluster, ev step.Event) {
	if call, ok := ev.(step.Call); ok {
		v.Emit(step.Reply{Token: call.Caller(), Err: crmd.ErrClosed})
	}
}

// enter joins the group once everything below is there.
func (c *Core) enter() {
	if c.asked || c.node.Left() || c.view.Root == nil || !c.node.Ready() || !c.view.HaveQuorum {
		return
	}
	c.asked = true
	c.view.Emit(step.JoinGroup{})
}

// State is the state of the controller.
func (c *Core) State() fsa.State { return c.view.State }

// Document is the CIB as the core last saw it, nil before the first snapshot.
// The shell applies patchsets to it, right before [step.CIBChanged], and nobody
// else changes it.
func (c *Core) Document() *etree.Element { return c.view.Root }

// View is the ring's last word on membership and votes.
func (c *Core) View() messaging.QuorumView { return c.view.Quorum }
