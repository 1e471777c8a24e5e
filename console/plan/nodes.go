// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package plan

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/node"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/simulate"
)

// setNodeMode turns standby or maintenance mode of a node on or off.
func (b *builder) setNodeMode(n *view.Node, mode node.Mode, on bool) error {
	s := node.Switch{Mode: mode, On: on}
	e := explain.Edit{Kind: explain.SetNodeAttr, Node: n.Name, Name: string(mode), Value: s.Value()}
	b.Title = view.Label(e)
	b.requireWritable("nodes")
	b.Commands = append(b.Commands, e.Command())
	err := b.addEditStep(Write, func(c *config.Config) error { s.Configure(c, n.Name); return nil })
	for _, e := range s.Transient(b.simulated, n.Name) {
		e.Apply(b.simulated)
		b.Commands = append(b.Commands, e.Command())
		err = cmp.Or(err, b.addStep(Step{Kind: Status, Edit: e}))
	}
	return err
}

func (b *builder) maintenance(verb string, on bool) error {
	if b.q.Has("node") {
		return onNode(func(b *builder, n *view.Node) error { return b.setNodeMode(n, node.Maintenance, on) })(b)
	}
	err := b.applyEdits(explain.Edit{Kind: explain.SetOption, Name: "maintenance-mode", Value: strconv.FormatBool(on)})
	b.Title = verb + " maintenance"
	return err
}

// planRollingUpdateStep plans one step of a rolling update: node n leaves standby, and the next
// healthy node enters standby.
func (b *builder) planRollingUpdateStep(n *view.Node) error {
	rest := b.Scene.Nodes[slices.Index(b.Scene.Nodes, n)+1:]
	i := slices.IndexFunc(rest, func(o *view.Node) bool { return o.Tone == view.Good })
	switch {
	case !n.Online:
		return fmt.Errorf("%s is not back online yet", n.Name)
	case i < 0:
		return b.setNodeMode(n, node.Standby, false)
	}
	err := cmp.Or(b.setNodeMode(n, node.Standby, false), b.setNodeMode(rest[i], node.Standby, true))
	b.Title = fmt.Sprintf("Take %s out of standby, then put %s in standby", n.Name, rest[i].Name)
	return err
}

func (b *builder) fence(n *view.Node) error {
	b.Title = "Fence " + n.Name
	b.command("stonith_admin", cmp.Or(map[string]string{"reboot": "--reboot"}[b.Scene.Options.FencingAction], "--fence"), n.Name)
	if n.Name == b.Scene.Self {
		b.warn(n.Name + " serves this page. Use another node's console to follow the progress.")
	}
	return b.powerOff(Fence, n, "is fenced ("+b.Scene.Options.FencingAction+"); any resources still running there are not stopped cleanly")
}

func (b *builder) confirmOff(n *view.Node) error {
	b.Title = "Confirm that " + n.Name + " is off"
	b.command("stonith_admin", "--confirm", n.Name)
	b.warn("The cluster does not verify this. If " + n.Name + " is still running, " +
		"services will run twice and can destroy their data. Check that the node is powered off first.")
	if n.Online || b.votesOf(n.Name) > 0 {
		b.Off = n.Name + " is not off: " + b.Scene.Self + " can still communicate with it."
	}
	return b.powerOff(ConfirmOff, n, "is treated as fenced")
}

func (b *builder) powerOff(kind Kind, n *view.Node, text string) error {
	b.Final, b.Confirm = true, n.Name
	b.Off = cmp.Or(b.Scene.FenceAct("", "", n.Name).Off, b.Off)
	b.add(n.Name, Move{sched.Change{Verb: "Fence", Node: n.Name}, len(b.Steps), text})
	b.loseVotes(n.Name)
	return cmp.Or(b.inject(simulate.Injections{Down: []string{n.Name}}), b.addStep(Step{Kind: kind, Name: n.Name}))
}

// planFencingTest plans a fencing test, which moves the resources off a node and then fences the
// node.
func (b *builder) planFencingTest(n *view.Node) (err error) {
	if off := b.Scene.Drill(n).Off; off != "" {
		return errors.New(off)
	}
	if !n.Standby {
		err = b.setNodeMode(n, node.Standby, true)
	}
	drained, errDraw := view.Draw(b.simulated, b.Now)
	if err := cmp.Or(err, errDraw); err != nil {
		return err
	}
	if left := drained.Node(n.Name).Runs; len(left) > 0 {
		b.Off = cmp.Or(b.Off, n.Name+" cannot be drained: "+view.List(left)+" would remain there.")
	}
	err = b.fence(n)
	if !value.True(document.Get(b.simulated, "have-quorum")) {
		b.Off = cmp.Or(b.Off, "The cluster would lose quorum without "+n.Name+".")
	}
	b.add(n.Name, Move{
		sched.Change{Verb: "Join", Node: n.Name},
		len(b.Steps),
		"rejoins after it has booted and started the cluster services",
	})
	explain.Edit{Kind: explain.BringUp, Node: n.Name}.Apply(b.simulated)
	b.Title = "Run a fencing drill on " + n.Name
	return cmp.Or(err, b.addStep(Step{Kind: AwaitNode, Name: n.Name}), b.addWriteStep(Write, b.first))
}

// votesOf returns the number of votes that a node has, or 0 if the node is not in this
// partition.
func (b *builder) votesOf(name string) uint32 {
	if m := b.member(name); m.Member {
		return m.Votes
	}
	return 0
}

func (b *builder) member(name string) messaging.Node {
	for _, m := range b.Scene.Ring.View.Nodes {
		if b.Scene.Node(name).Is(m) {
			return m
		}
	}
	return messaging.Node{}
}

func (b *builder) loseVotes(name string) { b.setVotes(b.votes - min(b.votes, b.votesOf(name))) }

func (b *builder) setVotes(votes uint32) {
	if b.votes != votes {
		b.votes = votes
		document.Set(b.simulated, "have-quorum", strconv.FormatBool(votes >= b.Scene.Ring.View.Quorum))
	}
}
