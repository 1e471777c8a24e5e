// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package graph

import "strconv"

// Kind is the type of an action. It is also the action's XML element name.
type Kind string

// These constants are the types of action.
const (
	RscOp       Kind = "rsc_op"       // an agent operation on a node
	CrmEvent    Kind = "crm_event"    // a controller action, such as fencing or clearing a failure
	PseudoEvent Kind = "pseudo_event" // an ordering point that executes nothing
)

// An Attr is a name-value pair. Attributes are kept in slices to preserve their order.
type Attr struct{ Name, Value string }

// A Primitive identifies the resource and the agent of an [RscOp] action.
type Primitive struct {
	ID, LongID            string
	Class, Provider, Type string
}

// A Downed identifies a node that goes down as the result of an action.
type Downed struct{ Node string }

// An Action is one step of a transition.
type Action struct {
	Kind         Kind
	ID           int // unique within the graph
	Operation    string
	OperationKey string
	InternalKey  string // internal_operation_key, if present
	OnNode       string
	OnNodeUUID   string
	RouterNode   string
	Primitive    *Primitive
	Attributes   []Attr // in output order
	Params       []Attr // parameters whose names are not valid XML names
	Downed       []Downed
	Maintenance  []string // the node IDs from the MaintenanceNodes field
	// MaintenanceNodes lists the remote nodes that enter or leave maintenance mode.
	MaintenanceNodes []MaintenanceNode
	Mode             string // "cib" if the action affects only the CIB
	ShutdownLock     string // Unix time of the resource's shutdown lock, if any
}

// A MaintenanceNode is a remote node that enters or leaves maintenance mode.
type MaintenanceNode struct {
	Node          string
	InMaintenance bool
}

// Attr returns the value of an action attribute, or "" if it is not set.
func (a *Action) Attr(name string) string {
	for _, at := range a.Attributes {
		if at.Name == name {
			return at.Value
		}
	}
	return ""
}

// OfConnection reports whether the action's resource is a remote node connection. Such a resource
// has the same name as its node.
func (a *Action) OfConnection() bool {
	p := a.Primitive
	return p != nil && p.Class == "ocf" && p.Provider == "pacemaker" && p.Type == "remote"
}

// FencesGuestMeta is the meta-attribute that marks the stop of a connection or container as an urgent fencing of a guest
// node. Its value is the guest's name.
const FencesGuestMeta = "fences_guest"

// FencesGuest reports whether the action has the meta-attribute [FencesGuestMeta].
func (a *Action) FencesGuest() bool { return a.Attr("CRM_meta_"+FencesGuestMeta) != "" }

// StartsExclusive reports whether the action starts a resource that must not run on more
// than one node. It returns false for fence devices and remote connections, because they
// hold no data.
func (a *Action) StartsExclusive() bool {
	return a.Operation == "start" && a.isExclusive()
}

func (a *Action) isExclusive() bool {
	if a.Primitive == nil || a.Primitive.Class == "stonith" || a.OfConnection() {
		return false
	}
	return a.Attr("CRM_meta_clone") == "" && a.Primitive.LongID == "" || a.Attr("CRM_meta_globally_unique") == "true"
}

// Parameters returns all parameters and attributes that are passed to the agent.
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

// StartsLater reports whether the action is a recurring operation with a start delay. Such an action counts as complete
// as soon as it is initiated, because the delay can be too long to wait for. For example, interval-origin can delay the
// first run of the operation by a day. An action that cancels such an operation has the same attributes, but is not
// delayed.
func (a *Action) StartsLater() bool {
	return a.Operation != "cancel" && isPositive(a.Attr("CRM_meta_interval")) && isPositive(a.Attr("CRM_meta_start_delay"))
}

func isPositive(ms string) bool {
	n, err := strconv.ParseInt(ms, 10, 64)
	return err == nil && n > 0
}

// An Input refers to an action that must complete before a synapse can fire. The field ActionID identifies that
// action. The other fields are copies of the action's fields, and exist only because the XML format requires them.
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

// A Synapse fires its actions once all of its inputs have completed.
type Synapse struct {
	ID       int
	Priority int
	Actions  []*Action
	Inputs   []Input
}

// A Graph is one transition: a set of actions and the orderings between them.
type Graph struct {
	// Attributes are the attributes of <transition_graph> in output order, such as cluster-delay
	// and transition_id.
	Attributes []Attr
	Synapses   []*Synapse
}

// Attr returns the value of a graph attribute, or "" if it is not set.
func (g *Graph) Attr(name string) string {
	for _, at := range g.Attributes {
		if at.Name == name {
			return at.Value
		}
	}
	return ""
}
