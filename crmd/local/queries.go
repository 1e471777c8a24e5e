// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/internal/activelist"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/status"
)

// This file has read-only queries about the node's state.

// isShuttingDown reports whether a shutdown was requested and the node has not begun to leave.
func (l *Node) isShuttingDown() bool { return len(l.shutdown) > 0 && !l.leaving }

func (l *Node) hasQuorum() bool { return l.IsConnected() && l.Quorum.Quorate }

func (l *Node) anyActive() bool { return len(l.possiblyActive())+len(l.unprobedResources()) > 0 }

// leavesResources reports whether resources may stay active if the controller exits now.
func (l *Node) leavesResources() bool { return !l.ready || l.anyActive() }

// isDetaching reports whether this node is about to leave while its resources stay active. In
// maintenance mode, the result is true as soon as the shutdown is requested. Each node can then
// give up its terms early, so all nodes can stop at the same time.
func (l *Node) isDetaching() bool {
	leaves := l.departure != nil || l.isShuttingDown() && l.Options.Bool("maintenance-mode")
	return leaves && l.HoldsAnything()
}

func (l *Node) hasDC() bool { return l.DC != (messaging.MemberID{}) && l.joined > 0 }

// mayLeaveBeforeFirstPlan reports whether this node may shut down before the first scheduler
// run. That run is delayed until all nodes have joined or dc-deadtime has passed.
//
// If any member runs resources, the node normally has to wait for that run. There are two reasons. Only the DC can
// order stops across nodes, and the departure of even an idle node can cost the other nodes their quorum. A node that
// has not been probed waits too, unless it is alone, because a clean exit would tell the others that it runs nothing.
//
// The node does not wait in maintenance mode. It also does not wait without quorum if any member runs resources,
// because that member would be reset or fenced in the meantime.
func (l *Node) mayLeaveBeforeFirstPlan() bool {
	if l.Settled || !l.hasDC() {
		return false
	}
	if l.Options.Bool("maintenance-mode") {
		return true
	}
	isBusy := func(n *peer.Node) bool {
		// A node might have left the cluster earlier without stopping its resources. Its operation history does
		// not show those resources until they have been probed, so also check the node's list of active resources.
		listed := document.Get(document.Child(l.NodeState(n.UUID()), "lrm"), activelist.Attr)
		return n.Online() && (listed != "" || l.Runs(n.UUID()))
	}
	if l.anyActive() || slices.ContainsFunc(l.Peers.All(), isBusy) {
		return !l.Quorum.Quorate
	}
	isWitness := func(n *peer.Node) bool { return n.Ring && n.ID != l.Cfg.Self }
	return l.isProbed() || !slices.ContainsFunc(l.Peers.All(), isWitness)
}

// isProbed reports whether every configured resource has a result on this node. Without one, the node cannot know what
// it runs, because the init system or an administrator may have started a service.
func (l *Node) isProbed() bool {
	probed := map[string]bool{}
	for _, r := range l.history.Resources() {
		if last := r.Last(); last != nil && !history.IsPending(last) {
			probed[status.StripInstance(r.ID)] = true
		}
	}
	for top := range document.Children(document.Section(l.Root, "resources"), "") {
		if top.Tag == "bundle" { // Only the containers of a bundle are probed on a cluster node.
			isPart := func(id string) bool { return strings.HasPrefix(id, document.ID(top)+"-") }
			if !slices.ContainsFunc(slices.Collect(maps.Keys(probed)), isPart) {
				return false
			}
			continue
		}
		for _, p := range append(top.FindElements(".//primitive"), top) {
			if p.Tag == "primitive" && !probed[document.ID(p)] {
				return false
			}
		}
	}
	return true
}

// stopsWithoutQuorum reports whether the configuration makes this node stop its resources itself if it loses quorum.
func (l *Node) stopsWithoutQuorum() bool {
	return l.Root != nil && !l.Options.Bool("stonith-enabled") && !l.Options.Bool("maintenance-mode") &&
		l.Options.Text("no-quorum-policy") == "stop"
}

// isFrozen reports whether three conditions hold: quorum is lost, no-quorum-policy is "freeze", and fencing is enabled.
// This node must not start a resource in that state, or the resource could run twice. The partition with quorum does
// not see the start, and might already consider this node down or fenced. That partition fences only the node on which
// it last saw the resource, and then starts a second copy.
func (l *machine) isFrozen() bool {
	return !l.Quorum.Quorate && l.Options.Text("no-quorum-policy") == "freeze" && l.Options.Bool("stonith-enabled")
}

// isStray reports whether a resource is still configured and has no operation result yet. Callers
// use it for resources that may be active although their history was erased.
func (l *machine) isStray(id string) bool {
	r := l.history.Resource(id)
	unprobed := r == nil || r.Last() == nil || history.IsPending(r.Last()) && !r.Active()
	return unprobed && (l.primitive(id) != nil || l.inBundle(id))
}

// inBundle reports whether id names one of the resources that a bundle creates, such as a container.
func (l *machine) inBundle(id string) bool {
	for bundle := range document.Children(document.Section(l.Root, "resources"), "bundle") {
		if strings.HasPrefix(id, document.ID(bundle)+"-") {
			c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
			return err != nil || c.FindResource(id, status.MatchBasename) != nil
		}
	}
	return false
}

// primitive returns the configuration of a resource, or nil if the resource is not configured.
func (l *machine) primitive(rsc string) *etree.Element {
	base, _, _ := strings.Cut(rsc, ":")
	resources := document.Section(l.Root, "resources")
	if resources == nil {
		return nil
	}
	return document.ByID(resources, "primitive", base)
}

// unprobedResources lists the configured resources that the machine holds although its history does not show them as active. Either
// their history was lost, or they have just migrated here. The list omits those that [machine.possiblyActive] returns.
func (l *machine) unprobedResources() (names []string) {
	known := l.possiblyActive()
	for _, h := range l.Roll.Own(l.id, "") {
		isKnown := slices.ContainsFunc(known, func(r *history.Resource) bool { return r.ID == h.Resource })
		if h.Role == hold.Active && !isKnown && (l.primitive(h.Resource) != nil || l.inBundle(h.Resource)) {
			names = append(names, h.Resource)
		}
	}
	return names
}

// possiblyActive returns the resources that might be running here. The result includes every active resource. A
// resource also counts if it was active when a refresh or an executor restart erased its history, and it has not been
// probed since.
func (l *machine) possiblyActive() []*history.Resource {
	var list []*history.Resource
	for _, r := range l.history.Resources() {
		if r.Active() {
			list = append(list, r)
		}
	}
	for _, r := range l.history.Unconfirmed() {
		// A cleanup ends the suspicion that a failed probe has raised.
		if !l.isActive(r.ID) && !l.history.HasOnlyFailed(r.ID) {
			list = append(list, r)
		}
	}
	return list
}

func (l *machine) isActive(rsc string) bool {
	r := l.history.Resource(rsc)
	return r != nil && r.Active()
}

// keepsRemoteOnline reports whether a resource keeps a remote or guest node online. That is true
// for a connection or container that runs here without a failure. If the resource's
// history were deleted, the remote or guest node would count as lost and be fenced.
func (l *machine) keepsRemoteOnline(rsc string) bool {
	r := l.history.Resource(rsc)
	if r == nil || !r.Active() || !status.ExitCodeOf(r.Last()).ShowsUnpromoted() {
		return false
	}
	failure := r.Records[rsc+"_last_failure_0"]
	if failure != nil && !status.IsDegraded(failure) && status.NewerOp(failure, r.Last()) > 0 {
		return false
	}
	return r.Agent.IsConnection() || slices.ContainsFunc(l.Remotes(), func(guest string) bool {
		return slices.ContainsFunc(l.Holders(guest), func(n *peer.Node) bool {
			return document.Get(l.HistoryOf(n.UUID(), guest), "container") == rsc
		})
	})
}
