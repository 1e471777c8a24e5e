// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
	"github.com/quorate/quorate/transition/machine"
)

// This file executes the controllers' actions.

func (n *simNode) executeAction(e step.Action) {
	c := n.c
	switch e := e.(type) {
	case step.JoinGroup:
		c.after(c.jitter(5*time.Millisecond), n.joinGroup(n.crmGen))
	case step.LeaveGroup:
		was := n.member
		if e.Disarm {
			n.feed(step.Feed{})
		}
		n.sbd.released, n.sbd.vacated = !e.KeepSBD, !e.KeepSBD && e.Detached
		n.inGroup, n.crm, n.exited = false, false, e.Err
		n.crmGen++
		c.groupChange([]messaging.MemberChange{{Member: was, Reason: messaging.ReasonLeave}}, c.part[n.i])
	case step.Send:
		if n.inGroup {
			c.send(n, e.Msg)
		}
	case step.Write:
		if n.rejectWriteIfAsked(e.Token, e.Req) {
			return
		}
		n.write(e.Token, c.withLostReplies(n, func(o *simNode) (cib.Version, error) { return o.apply(e.Req) }))
	case step.Attr:
		if n.rejectWriteIfAsked(e.Token, cib.Request{Op: opAttr, XPath: e.Up.Name}) {
			return
		}
		n.write(e.Token, c.withLostReplies(n, func(o *simNode) (cib.Version, error) { return o.attr(e.Up) }))
	case step.Compute:
		root, err := document.Parse(e.Req.CIB)
		if err != nil {
			c.t.Fatal(err)
		}
		g, reply := c.schedule(root, e.Req.Now)
		c.graphs++
		reply.InputFile = fmt.Sprintf("pe-input-%d.bz2", c.graphs)
		n.deliverLater("pengine", c.schedulerDelay+c.jitter(5*time.Millisecond), step.Computed{Token: e.Token, Graph: g, Reply: reply, Err: nil})
	case step.Begin:
		n.begin(e)
	case step.Confirm:
		if n.m != nil {
			out, err := n.m.Confirm(c.now, e.Confirm)
			if err != nil {
				c.fatalf("%s: confirm: %v", n.name, err)
			}
			n.steps(out)
		}
	case step.Abort:
		if n.m != nil {
			n.steps(n.m.Abort(c.now, e.Abort))
		}
	case step.SetTimer:
		n.timers[e.Name]++
		set := n.timers[e.Name]
		crm := n.crmGen
		c.after(max(e.At-c.now, 0), func() {
			if n.crmGen == crm && n.timers[e.Name] == set {
				n.handleEvent(step.TimerFired{Name: e.Name})
			}
		})
	case step.StopCompute: // A canceled scheduler run still answers, but does not delay the next run.
		delete(n.last, "pengine")
	case step.StopTimer:
		n.timers[e.Name]++
	default:
		if !n.executeRemoteAction(e) {
			n.executeOtherAction(e)
		}
	}
}

func (n *simNode) executeOtherAction(e step.Action) {
	c := n.c
	switch e := e.(type) {
	case step.Execute:
		if n.lrm.intercept != nil && n.lrm.intercept(e) {
			return
		}
		id := n.lrm.execute(e.Op)
		n.deliverLater("lrm", 0, step.Accepted{Token: e.Token, CallID: id, Err: nil})
	case step.CancelOp:
		known := n.lrm.cancel(e.Resource, e.Action, e.Interval)
		n.deliverLater("lrm", 0, step.Cancelled{Token: e.Token, Known: known, Err: nil})
	case step.ForgetRsc:
		n.lrm.forget(e)
		n.deliverLater("lrm", 0, step.Cancelled{Token: e.Token, Known: true, Err: nil})
	case step.Metadata:
		n.deliverLater("meta", c.jitter(30*time.Millisecond), step.GotMetadata{Agent: e.Agent, Text: dummyMetadata, Err: nil})
	case step.RunFence:
		c.runFence(n, e)
	case step.AnnounceFencing: // The simulated ring has neither closed ports nor a quorum lease.
	case step.QueryFenceTarget: // A simulated device without a host list controls every node.
	case step.DescribeFence:
		n.describeFence(e)
	case step.CheckFence:
		n.checkFence(e)
	case step.CheckAccess:
		// The simulated fence devices do not support the status action. The controllers must therefore rely on
		// their own records of which nodes are fenced, and the tests exercise these records.
		n.deliverLater("access", 0, step.AccessChecked{Token: e.Token, Device: e.Device.ID})
	case step.Vouch:
		n.vouch(e)
	case step.Feed:
		n.feed(e)
	case step.Alert:
		env := e.Call.Env
		c.sentAlerts = append(c.sentAlerts, strings.Join([]string{
			n.name, env["CRM_alert_kind"], env["CRM_alert_node"], env["CRM_alert_rsc"],
			env["CRM_alert_task"], env["CRM_alert_attribute_name"],
		}, " "))
	case step.Reply:
		n.replies[e.Token] = e.Err
	case step.Log:
		c.scanLog(e)
		if e.Level > step.Debug {
			c.tracef("%s: %s %v", n.name, e.Msg, e.Attrs)
		}
	case step.StateChanged:
		c.tracef("%s: %s -> %s [%s %s]", n.name, e.From, e.To, e.Input, e.Cause)
	case step.Draining:
		n.waits = e.WaitsFor
	case step.Panic:
		c.resets++
		c.crash(n.i)
	case step.Exit:
		n.exited = e.Err
		n.crm, n.inGroup = false, false
		n.crmGen++
		c.groupChange([]messaging.MemberChange{{Member: n.member, Reason: messaging.ReasonProcDown}}, c.part[n.i])
	}
}

// opAttr is a pseudo CIB operation that represents an update of a node attribute.
const opAttr cib.Op = "attribute"

// rejectWriteIfAsked rejects a CIB write if the test has asked for that write to fail. It
// reports whether the write was rejected.
func (n *simNode) rejectWriteIfAsked(t step.Token, req cib.Request) bool {
	if n.c.dropWrite == nil || !n.c.dropWrite(n, req) {
		return false
	}
	n.c.tracef("%s: a write is lost: %s %s%s", n.name, req.Op, req.XPath, req.Data)
	n.deliverLater("cibdone", 10*time.Millisecond, step.WriteDone{Token: t, Err: &cib.Error{Code: cib.CodeDisconnect, Op: req.Op}})
	return true
}

// withLostReplies wraps a CIB write so that the write is applied but its reply is
// sometimes lost.
func (c *cluster) withLostReplies(n *simNode, apply func(*simNode) (cib.Version, error)) func(*simNode) (cib.Version, error) {
	if c.dropReply == nil || !c.dropReply() {
		return apply
	}
	c.tracef("%s: the answer to a write is lost", n.name)
	return func(o *simNode) (cib.Version, error) {
		v, err := apply(o)
		if o == n {
			return cib.Version{}, &cib.Error{Code: cib.CodeDisconnect}
		}
		return v, err
	}
}

func (n *simNode) joinGroup(crm int) func() {
	return func() {
		if n.crmGen != crm || !n.up {
			return
		}
		if n.noBus || n.c.ringWaits {
			n.c.after(50*time.Millisecond, n.joinGroup(crm))
			return
		}
		n.c.client++
		n.member = messaging.MemberID{Node: n.id, Client: n.c.client}
		n.inGroup = true
		n.setKnown(nil)
		self := n.member
		n.deliverLater("group", 0, step.GroupJoined{Self: self})
		if announce := n.announceJoin; announce != nil {
			n.announceJoin = nil
			announce()
			return
		}
		n.c.groupChange(nil, n.c.part[n.i])
	}
}

// harmlessAgent is a fence agent that reports success without stopping its target. Real examples are
// fence_heuristics_ping, and a power switch that is asked only to switch the power on.
const harmlessAgent = "fence_harmless"

func (c *cluster) runFence(n *simNode, e step.RunFence) {
	gen := n.gen
	c.fenceRuns = append(c.fenceRuns, e)
	if e.Device.ID == c.deadDevice {
		err := &fencing.Failure{Cause: fencing.TimedOut, Err: errors.New("timed out")}
		c.after(e.Run.Delay+e.Run.Timeout, func() { n.deliverLater("fence", 0, step.FenceRan{ID: e.Run.ID, Op: e.Run.Op, Err: err}) })
		return
	}
	c.after(e.Run.Delay+200*time.Millisecond+c.jitter(300*time.Millisecond), func() {
		if n.gen != gen {
			return
		}
		var err error
		if e.Device.Unfences {
			c.tracef("%s has %s turn the disks of %s %s", n.name, e.Device.ID, e.Run.Target, e.Run.Action)
			c.setDiskCutOff(e.Run.Target, e.Run.Action != "on")
		} else if e.Device.Agent == harmlessAgent || strings.HasPrefix(e.Device.Agent, "fence_heuristics_") {
			c.tracef("%s leaves %s running", e.Device.ID, e.Run.Target)
		} else if e.Run.Target == c.withoutDisks {
			c.tracef("%s cannot read its poison pill", e.Run.Target)
		} else if c.devicesLie && c.inRingWith(n, e.Run.Target) {
			c.tracef("%s ran %s against %s in vain", n.name, e.Device.ID, e.Run.Target)
			c.falseSuccessAt = c.now
		} else if c.fenceOK(e.Run.Target) {
			c.fenceRemote(e.Run.Target)
			for i, o := range c.nodes {
				if o.name == e.Run.Target {
					c.fenced[o.name]++
					c.checkFencingJustified(o.name)
					c.crash(i)
					if c.reboots {
						c.after(1200*time.Millisecond+c.jitter(4*time.Second), func() { c.powerOn(i) })
					}
				}
			}
		} else {
			err = fmt.Errorf("the power switch does not answer")
		}
		c.tracef("%s ran %s against %s: %v", n.name, e.Device.ID, e.Run.Target, err)
		c.after(c.fenceAnswerDelay, func() {
			if n.gen == gen {
				n.deliverLater("fence", 0, step.FenceRan{ID: e.Run.ID, Op: e.Run.Op, Err: err})
			}
		})
	})
}

// setDiskCutOff revokes or restores a node's access to its disks. While the access is revoked, the checker does
// not count the node's resources as active, because they cannot damage any data.
func (c *cluster) setDiskCutOff(target string, off bool) {
	if off {
		c.fenced[target]++
		c.noteFencingCause(target)
		c.check.died(target)
	}
	for _, n := range c.nodes {
		if n.name != target || !n.up {
			continue
		}
		n.lrm.diskless = map[string]bool{}
		for _, r := range all {
			if n.lrm.diskless[r] = off && n.lrm.active[r]; n.lrm.active[r] && !off {
				c.check.start(r, target)
			}
		}
	}
}

// inRingWith reports whether the target is running and in the same ring as n.
func (c *cluster) inRingWith(n *simNode, target string) bool {
	return slices.ContainsFunc(c.nodes, func(o *simNode) bool {
		return o.name == target && o.up && !o.noBus && c.part[o.i] == c.part[n.i]
	})
}

// write applies a CIB change on all nodes of the partition. All nodes see the
// changes in the same order.
func (n *simNode) write(t step.Token, apply func(*simNode) (cib.Version, error)) {
	c := n.c
	gen, crm := n.gen, n.crmGen
	c.after(max(time.Millisecond, c.writeTakes[n.name], c.writesBlockedUntil-c.now), func() {
		if n.gen != gen {
			return
		}
		if n.noBus {
			n.held = append(n.held, func() { n.write(t, apply) })
			return
		}
		part := c.part[n.i]
		for _, o := range c.nodes {
			if !o.up || c.part[o.i] != part {
				continue
			}
			v, err := apply(o)
			if o == n && n.crmGen == crm {
				n.deliverLater("cibdone", c.jitter(2*time.Millisecond), step.WriteDone{Token: t, Version: v, Err: err})
			}
		}
	})
}

func (n *simNode) apply(req cib.Request) (cib.Version, error) {
	ch := &n.c.change
	if ch.of != n.root || !reflect.DeepEqual(ch.req, req) {
		*ch = change{of: n.root, req: req}
		ch.out, ch.err = n.c.series.Next(n.root, req, operation.Meta{Written: "Fri Jan  2 03:04:05 2026"})
		if ch.err == nil && ch.out.Changed {
			ch.diff = patch.Make(n.root, ch.out.Root)
		}
	}
	if ch.err != nil {
		return cib.Version{}, ch.err
	}
	if ch.out.Changed {
		root := ch.out.Root
		n.root = root
		n.deliverLater("cib", n.c.jitter(2*time.Millisecond), step.CIBChanged{Root: root, Version: operation.VersionOf(root), Patch: ch.diff})
	}
	return ch.out.Result.Version, nil
}

// A change value caches the result of applying one CIB request to a CIB document. All nodes that have the same
// document reuse the result.
type change struct {
	of   *etree.Element
	req  cib.Request
	out  operation.Outcome
	diff *etree.Element
	err  error
}

func (n *simNode) attr(up cib.AttrUpdate) (cib.Version, error) {
	eff, err := n.table.Apply(n.root, attrs.Update{AttrUpdate: up, NodeID: attrs.NodeID(n.root, up.Node)})
	v := operation.VersionOf(n.root)
	for _, req := range eff.Writes {
		if v, err = n.apply(req); err != nil {
			return v, err
		}
	}
	return v, err
}

func (n *simNode) begin(e step.Begin) {
	m, err := machine.New(e.Graph, e.Opts)
	if err != nil {
		n.c.fatalf("%s: graph refused: %v\n%s", n.name, err, graph.Marshal(e.Graph))
	}
	n.m = m
	n.mGen++
	n.steps(m.Start(n.c.now))
}

func (n *simNode) steps(out machine.Output) {
	run := n.mGen // Steps of an earlier transition are ignored.
	tell := func(s transition.Step) {
		n.deliverLaterIf("te", 0, func() bool { return n.mGen == run }, step.TransitionStep{Step: s})
	}
	for _, a := range out.Timeouts {
		tell(&transition.Timeout{Action: a})
	}
	for _, a := range out.Fire {
		tell(&transition.Fire{Action: a})
	}
	if out.Done != nil {
		tell(out.Done)
	}
	if at, ok := n.m.Deadline(); ok {
		g, m := n.mGen, n.m
		n.c.after(max(at-n.c.now, 0), func() {
			if n.mGen == g && n.m == m && m.Over() == nil {
				n.steps(m.Tick(n.c.now))
			}
		})
	}
}
