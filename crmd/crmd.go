// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmd

import (
	"context"
	"time"
)

// A Controller is the interface that a node's controller daemon offers to the operator tools. Tools read the
// cluster's state from the CIB. This interface covers only what the controller alone knows or can do.
type Controller interface {
	// Status returns the status of this node's controller.
	Status(ctx context.Context) (Status, error)
	// NodeStatus returns the status of another node's controller.
	NodeStatus(ctx context.Context, node string) (Status, error)
	// Peers lists the nodes that the controller knows.
	Peers(ctx context.Context) ([]Peer, error)
	// Fence asks the cluster to fence a node. The action is off, reboot or on. Fence returns when the fencing has
	// been confirmed or has failed. See also [WithTag].
	Fence(ctx context.Context, node, action string, timeout, delay time.Duration) error
	// ConfirmFenced records the operator's confirmation that a node is off (stonith_admin -C).
	ConfirmFenced(ctx context.Context, node string) error
	// FenceHistory lists the fencing operations that targeted a node, newest first. The names "" and "*" mean all
	// nodes.
	FenceHistory(ctx context.Context, node string) ([]FenceEvent, error)
	// ClearFenceHistory removes the completed fencing operations that targeted a node from the history on every
	// node. The names "" and "*" mean all targets.
	ClearFenceHistory(ctx context.Context, node string) error
	// FenceDevices lists the registered fence devices. If node is not "", it lists only those that can fence the
	// node.
	FenceDevices(ctx context.Context, node string) ([]string, error)
	// Cleanup clears a resource's failures or its whole history on a node, so that the resource is probed again.
	// An empty resource name selects all resources, and an empty node name selects all nodes. Cleanup returns when
	// every node has answered.
	Cleanup(ctx context.Context, req CleanupRequest) error
	// Fail injects a failure of a resource (crm_resource --fail).
	Fail(ctx context.Context, resource, node string) error
	// RemoveNode deletes the cluster's records of a node that has permanently left the cluster (crm_node -R).
	RemoveNode(ctx context.Context, node string) error
	// RequestShutdown asks the cluster to stop or move this node's resources. It returns when that is done and the
	// controller has left the cluster.
	RequestShutdown(ctx context.Context) error
	// AgentMetadata returns an agent's metadata from this node's executor.
	AgentMetadata(ctx context.Context, class, provider, typ string) (string, error)
	Close() error
}

// Status describes the state of a controller. It includes what crmadmin -S prints.
type Status struct {
	Node  string
	ID    uint32
	DC    string // the name of the DC, or "" if there is none
	State string // S_IDLE, S_TRANSITION_ENGINE, S_NOT_DC, …
	// Quorate reports whether the messaging layer has quorum.
	Quorate bool
	// Transition is the number of the DC's current or last transition. Idle reports
	// whether the DC has nothing left to do. Other nodes report the values that the DC
	// sent them.
	Transition int
	Idle       bool
	Version    string
	FeatureSet string
}

// A Peer is a node and its membership state.
type Peer struct {
	ID    uint32
	Name  string
	State string // "member" or "lost"
	// Controller reports whether the node's controller has joined the controllers' process group.
	Controller bool
}

// A FenceEvent is one fencing operation.
type FenceEvent struct {
	ID                                          string
	Target, Action, Device, Client, Origin, Dlg string
	State                                       string // "pending", "success" or "failed"
	Reason                                      string // the exit reason, if the operation failed
	Completed                                   time.Time
}

// A CleanupRequest selects the history to clear.
type CleanupRequest struct {
	Resource, Node string
	Operation      string
	Interval       time.Duration
	// If FailuresOnly is set, only the history of failed resources is cleared (cleanup). Otherwise all history is
	// cleared (refresh).
	FailuresOnly bool
}

type tagKey struct{}

// WithTag returns a context that carries a tag. Fencing requests made with the context record the tag in the
// fencing history, to identify the caller.
func WithTag(ctx context.Context, tag string) context.Context {
	return context.WithValue(ctx, tagKey{}, tag)
}

// Tag returns the tag set by [WithTag], or "" if there is none.
func Tag(ctx context.Context) string {
	tag, _ := ctx.Value(tagKey{}).(string)
	return tag
}

// AttrUnusableDaemons is a transient node attribute that lists the daemons that are down, hung or crashing on the
// node. The names are separated by spaces.
const AttrUnusableDaemons = "unusable-daemons"

// AttrOutdatedCIB is a transient node attribute that the DC sets on its own node while the
// DC's CIB might be out of date. This happens when a node that might hold a newer CIB is not
// running its CIB daemon, so that the two copies cannot be compared. While the attribute is
// set, the DC does not start or promote resources, and does not fence nodes.
const AttrOutdatedCIB = "cib-outdated"

// AttrStartsRefused is a transient node attribute. It says why the node refuses to start or promote resources although
// it has quorum.
const AttrStartsRefused = "starts-refused"

// AttrBlocked is a transient attribute of the DC's node. It names a planned action for which the roll call has had no room for some
// time, with the cause and a remedy.
const AttrBlocked = "recovery-blocked"
