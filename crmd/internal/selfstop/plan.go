// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package selfstop

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/transition/graph"
)

// A Resource is a resource that may be active on the node.
type Resource struct {
	ID       string
	Agent    lrmd.Agent
	Promoted bool
	// SkipDemotion is set if the resource's demotion has failed, so that it must be stopped while it is promoted. Any
	// resource that would wait for the demotion waits for the stop instead.
	SkipDemotion bool
	// StopFailed is set if the resource's stop has just failed. Resources that must stop after it keep
	// running.
	StopFailed bool
}

// A Node is the cluster node that stops its resources, or one of its guests.
type Node struct {
	UUID, Name string
	Active     []Resource
	// StopsFrozen is set if the resources have to stop even if the loss of a ticket has frozen them.
	StopsFrozen bool
}

// The optionOverrides variable lists the cluster options that make the scheduler stop everything
// without waiting for fencing or quorum.
var optionOverrides = [][2]string{
	{"stonith-enabled", "false"},
	{"fencing-enabled", "false"},
	{"no-quorum-policy", "ignore"},
	{"shutdown-lock", "false"},
}

// Plan returns the transition that stops the resources on a node and in its guests. It contains only the actions that can
// run. The CIB is not changed.
func Plan(cib *etree.Element, host Node, guests []Node, now time.Time) (*graph.Graph, error) {
	g, err := schedule(buildStopInput(cib, host, guests), host, now)
	if err != nil {
		return nil, err
	}
	for dropBlocked(g) {
	}
	peers := findPeers(cib, append([]Node{host}, guests...))
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			listPeers(a, peers)
		}
	}
	return g, nil
}

// dropBlocked removes each synapse that must not run, and reports whether it removed any. The scheduler blocks a
// synapse by making the synapse wait for an action that is not in the graph.
func dropBlocked(g *graph.Graph) bool {
	planned := map[int]bool{}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			planned[a.ID] = true
		}
	}
	before := len(g.Synapses)
	g.Synapses = slices.DeleteFunc(g.Synapses, func(s *graph.Synapse) bool {
		return slices.ContainsFunc(s.Inputs, func(in graph.Input) bool { return !planned[in.ActionID] })
	})
	return len(g.Synapses) < before
}

func schedule(input *etree.Element, host Node, now time.Time) (g *graph.Graph, err error) {
	defer func() {
		// The node has to stop its resources even if the scheduler has a bug.
		if cause := recover(); cause != nil {
			g, err = nil, fmt.Errorf("the scheduler panicked while planning to stop the resources on %s: %v", host.Name, cause)
		}
	}()
	res, err := sched.Schedule(sched.Input{CIB: input, Now: now})
	if err != nil {
		return nil, fmt.Errorf("cannot plan how to stop the resources on %s: %w", host.Name, err)
	}
	return res.Graph, nil
}

// buildStopInput is like [buildInput], but turns off probes, because stops must not wait for them. It also applies
// [Node.StopsFrozen].
func buildStopInput(cib *etree.Element, host Node, guests []Node) *etree.Element {
	root := buildInput(cib, host, guests)
	overrideOption(document.Section(root, "crm_config"), "cluster_property_set", "enable-startup-probes", "false")
	constraints := document.Section(root, "constraints")
	for _, c := range slices.Collect(document.Children(constraints, "rsc_ticket")) {
		if host.StopsFrozen && strings.EqualFold(document.Get(c, "loss-policy"), "freeze") {
			constraints.RemoveChild(c)
		}
	}
	return root
}

// buildInput builds the scheduler's input. In this CIB, the node is the only
// member, is in standby, and runs the resources without any earlier failure.
func buildInput(cib *etree.Element, host Node, guests []Node) *etree.Element {
	uuid, name := host.UUID, host.Name
	root := document.Clone(schema.Current(cib))
	conf, status := child(root, "configuration"), child(root, "status")
	// Otherwise the overrides would miss the options that are set through an id-ref.
	document.ResolveReferences(conf, conf)
	for _, o := range optionOverrides {
		overrideOption(child(conf, "crm_config"), "cluster_property_set", o[0], o[1])
	}
	node := document.ChildWith(child(conf, "nodes"), "node", "id", uuid)
	if node == nil {
		node = document.Add(child(conf, "nodes"), "node", "id", uuid, "uname", name)
	}
	overrideOption(node, "instance_attributes", "standby", "on")

	state := document.New("node_state", "id", uuid, "uname", name,
		"in_ccm", "true", "crmd", "online", "join", "member", "expected", "member")
	for _, old := range slices.Collect(document.Children(status, "node_state")) {
		if attrs := document.Child(old, "transient_attributes"); attrs != nil && document.ID(old) == uuid {
			state.AddChild(attrs)
		}
		status.RemoveChild(old)
	}
	overrideOption(child(state, "transient_attributes"), "instance_attributes", "standby", "on")
	state.AddChild(host.buildHistory())
	status.AddChild(state)
	for _, guest := range guests {
		state := document.Add(status, "node_state", "id", guest.UUID, "uname", guest.Name, "remote_node", "true", "in_ccm", "true")
		state.AddChild(guest.buildHistory())
	}
	return root
}

// buildHistory builds an operation history that shows the node's resources as active.
func (n Node) buildHistory() *etree.Element {
	records := history.NewNode(n.UUID, n.Name)
	for i, r := range n.Active {
		op := lrmd.Op{Resource: r.ID, Agent: r.Agent, Action: "start", UserData: graph.Key{UUID: "self-stop"}.String()}
		res := lrmd.Result{Op: op, CallID: i + 1}
		if r.Promoted {
			res.Op.Action = "promote"
		}
		records.Add(res, history.OriginRefresh, nil)
		op.Action = "stop"
		switch {
		case r.StopFailed:
			records.Add(lrmd.Result{Op: op, CallID: i + 2, ExitCode: outcome.GenericError}, history.OriginRefresh, nil)
		case r.Promoted && r.SkipDemotion:
			// Record the demotion as pending, not as failed. For a failed demotion, the scheduler would apply the
			// on-fail policy, which may forbid the stop.
			records.Add(history.Pending(op, time.Time{}), history.OriginRefresh, nil)
		}
	}
	return records.LRM()
}

// overrideOption forces an option to a value. It removes every nvpair for the option below the
// parent element, and then adds a new attribute set that holds the value.
func overrideOption(parent *etree.Element, setTag, name, value string) {
	for _, pair := range slices.Collect(document.All(parent, "nvpair")) {
		if strings.EqualFold(document.Get(pair, "name"), name) {
			pair.Parent().RemoveChild(pair)
		}
	}
	id := "self-stop-" + parent.Tag + "-" + name
	document.Add(document.Add(parent, setTag, "id", id), "nvpair", "id", id+"-value", "name", name, "value", value)
}

func child(e *etree.Element, tag string) *etree.Element {
	if c := document.Child(e, tag); c != nil {
		return c
	}
	return document.Add(e, tag)
}
