// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package graph

import "strconv"

// Kind is the element name of an action.
type Kind string

// The kinds of action.
const (
	RscOp       Kind = "rsc_op"       // an operation of an agent on a node
	CrmEvent    Kind = "crm_event"    // fencing, clearing failures, cleaning history, maintenance
	PseudoEvent Kind = "pseudo_event" // a mere point in the order
)

// An Attr is one name and value; their order is kept for output.
type Attr struct{ Name, Value string }

// A Primitive is the agent and the resource of an RscOp.
type Primitive struct {
	ID, LongID            string
	Class, Provider, Type string
}

// A Downed element lists a node that the action takes down.
type Downed struct{ Node string }

// An Action is one step of a transition.
type Action struct {
	Kind         Kind
	ID           int // unique in the graph
	Operation    string
	OperationKey string
	InternalKey  string // internal_operation_key, "" where absent
	OnNode       string
	OnNodeUUID   string
	RouterNode   string
	Primitive    *Primitive
	Attributes   []Attr // in output order
	Params       []Attr // attributes whose names are no XML names
	Downed       []Downed
	Maintenance  []string // maintenance node ids of a CrmEvent
	// MaintenanceNodes tells which remote nodes enter or leave maintenance.
	MaintenanceNodes []MaintenanceNode
	Mode             string // "cib" where only the CIB is concerned
	ShutdownLock     string // seconds, where the resource is locked to the node
}

// A MaintenanceNode is a remote node whose maintenance changes.
type MaintenanceNode struct {
	Node          string
	InMaintenance bool
}

// Attr gives the value of an attribute, "" where absent.
func (a *Action) Attr(name string) string {
	for _, at := range a.Attributes {
		if at.Name == name {
			return at.Value
		}
	}
	return ""
}

// OfConnection reports whether the action's resource connects a remote node, whose name
// it has.
func (a *Action) OfConnection() bool {
	p := a.Primitive
	return p != nil && p.Class == "ocf" && p.Provider == "pacemaker" && p.Type == "remote"
}

// StartsExclusive reports whether the action starts something that may run only once in the
// cluster. Fence devices and connections hold no data.
func (a *Action) StartsExclusive() bool {
	return a.Operation == "start" && a.exclusive()
}

// NeedsCertificate reports whether the action must prove that it is safe: a promotion, or the
// start or migration of something that may run only once in the cluster.
func (a *Action) NeedsCertificate() bool {
	switch a.Operation {
	case "start", "migrate_to", "migrate_from":
		return a.exclusive()
	case "promote":
		return a.Primitive != nil
	}
	return false
}

func (a *Action) exclusive() bool {
	if a.Primitive == nil || a.Primitive.Class == "stonith" || a.OfConnection() {
		return false
	}
	return a.Attr("CRM_meta_clone") == "" && a.Primitive.LongID == "" || a.Attr("CRM_meta_globally_unique") == "true"
}

// Parameters returns what the agent gets: all attributes by name.
func (a *Action) Parameters() map[string]string {
	m := make(map[string]string, len(a.Attributes)+len(a.Params))
	for _, at := range a.Attributes {
		m[at.Name] = at.Value
	}
	for _, at := range a.Params {
		m[at.Name] = at.Value
	}
	return m
}

// StartsLater reports whether the action is a recurring operation with a start
// delay. It counts as done as soon as it is fired: its first run may be a day away
// (interval-origin), and nothing else in the cluster may have to wait for that.
func (a *Action) StartsLater() bool {
	return positive(a.Attr("CRM_meta_interval")) && positive(a.Attr("CRM_meta_start_delay"))
}

func positive(ms string) bool {
	n, err := strconv.ParseInt(ms, 10, 64)
	return err == nil && n > 0
}

// An Input is an action that must be done before a synapse may fire. The other
// fields repeat the action's, as the XML form has them.
type Input struct {
	ActionID     int
	Kind         Kind
	Operation    string
	OperationKey string
	InternalKey  string
	OnNode       string
	OnNodeUUID   string
	RouterNode   string
}

// A Synapse fires its actions once all its inputs are done.
type Synapse struct {
	ID       int
	Priority int
	Actions  []*Action
	Inputs   []Input
}

// A Graph is one transition: what is to be done and in which partial order.
type Graph struct {
	// Attributes of <transition_graph> in output order: cluster-delay,
	// stonith-timeout, failed-stop-offset, failed-start-offset, transition_id, …
	Attributes []Attr
	Synapses   []*Synapse
}

// Attr gives the value of a graph attribute, "" where absent.
func (g *Graph) Attr(name string) string {
	for _, at := range g.Attributes {
		if at.Name == name {
			return at.Value
		}
	}
	return ""
}
