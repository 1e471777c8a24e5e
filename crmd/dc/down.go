// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"maps"
	"slices"
	"strconv"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/status"
)

// This file makes the status section show what the roll call knows about absent machines.
// It also declares stopped guests down, and unseen nodes if startup fencing is off.

// markDown records in the CIB that a cluster node has been fenced.
func (s *nodeStates) markDown(n *peer.Node, then func(error)) {
	attrs := [][2]string{{"in_ccm", "false"}, {"crmd", "offline"}, {"join", "down"}, {"expected", "down"}}
	s.writeState(n, attrs, "send_stonith_update")
	s.eraseAttributes(n, nil)
	s.writer.eraseHistory(n.UUID(), then)
}

// markRemoteDown records in the CIB that a remote or guest node has been fenced.
func (s *nodeStates) markRemoteDown(name string, then func(error)) {
	fencedAt := strconv.FormatInt(s.Now.Wall.Unix(), 10)
	s.writer.writeStatus("fencing of "+name, view.RemoteState(name, "in_ccm", "false", "absent", "true", "node_fenced", fencedAt))
	s.writer.deleteStatus(name, view.StatePath(name, "transient_attributes"), nil)
	s.writer.eraseHistory(name, then)
}

// dropEndedHistory deletes the records of the resources that seem active on an absent machine, but that it does not hold. That
// includes its fence devices, which have no process that could still be running.
func (s *nodeStates) dropEndedHistory(uuid string, m roll.Machine) {
	for r := range document.All(s.NodeState(uuid), "lrm_resource") {
		isKept := history.AgentOf(r).IsConnection() && len(s.Roll.Holds(m)) > 0 // A detached node's guests are still there.
		if id := document.ID(r); history.MayRun(r) && !isKept && !s.Roll.Has(m, hold.Hold{Resource: id}) {
			s.writer.deleteStatus(uuid, view.HistoryPath(uuid, id), nil)
			s.transitions.invalidate(id + " is no longer active on " + s.NameOf(m))
		}
	}
}

// syncAbsentNodes corrects what the CIB says about the cluster nodes without a controller.
func (s *nodeStates) syncAbsentNodes() {
	for _, n := range s.Peers.All() {
		state, m := s.NodeState(n.UUID()), view.Machine(n)
		switch {
		case n.Name == "" || n.Member != (messaging.MemberID{}) || isMoving(displacedNodes(s.Cluster), n.UUID()):
		case s.Roll.IsAccountedFor(m):
			s.dropEndedHistory(n.UUID(), m)
		case !s.UsesFencing() || !s.MayRunResources():
		case !s.Options.Bool("startup-fencing") && !n.HasVanished && !s.MayRunAsMember(n.UUID()):
			s.Roll.Declare(m)
		case s.NodeEntry(n.UUID()) == nil && s.NodeEntry(attrs.NodeID(s.Root, n.Name)) == nil && s.removing[n.Name] == "":
			// The scheduler ignores a node without an entry, so nobody would fence it.
			s.Log(step.Warn, "adding a node to the nodes section of the CIB because it may run resources", "node", n.Name)
			s.writer.write("node "+n.Name, nodeEntry(n.UUID(), n.Name))
		case document.Get(state, "expected") == "member" && s.Seen.Attr(n.UUID(), "shutdown") != "":
			// The scheduler would take the node for one that has shut down. It repeats its request if it joins again.
			s.writer.setAttr(cib.AttrUpdate{Node: n.Name, Name: "shutdown", Delete: true}, nil)
		}
	}
}

// syncAbsentRemotes corrects what the CIB says about the remote nodes to which no member is connected, and reports whether it has
// written anything. The scheduler then either connects to a node that may hold resources, or fences it.
func (s *nodeStates) syncAbsentRemotes() bool {
	if !s.Roll.IsOpen() || !s.UsesFencing() {
		return false
	}
	for _, name := range s.remotesInUse() {
		m, state := roll.Remote(name), s.NodeState(name)
		switch isIdle := s.IsRemoteIdle(name); {
		case len(s.Holders(name)) > 0 || s.Fences.TakesDown(name):
		case !s.Roll.IsAccountedFor(m) && !s.Options.Bool("startup-fencing") && !s.Runs(name):
			s.Roll.Declare(m)
		case !s.Roll.IsAccountedFor(m) && isIdle:
			s.writer.deleteStatus(name, "/cib/status/node_state[@id='"+xpathSafe(name)+"']", nil)
		case !s.Roll.IsAccountedFor(m):
		case len(s.Roll.Holds(m)) == 0 && (!isIdle || document.Get(state, "absent") != "true") && !s.isGuest(name):
			s.writer.writeStatus("state of "+name, view.RemoteState(name, "in_ccm", "false", "absent", "true"))
			s.writer.eraseHistory(name, nil)
		case len(s.Roll.Holds(m)) > 0 && (document.Get(state, "absent") != "false" || document.Get(state, "node_fenced") != "0"):
			s.writer.writeStatus("state of "+name, view.RemoteState(name, "in_ccm", "false", "absent", "false", "node_fenced", "0"))
		}
	}
	return s.writer.isWriting()
}

// remotesInUse returns the remote and guest nodes for which the cluster has to account. A remote node that has never been
// connected holds nothing.
func (s *nodeStates) remotesInUse() (names []string) {
	for entry := range document.Children(document.Section(s.Root, "nodes"), "node") {
		if name := document.ID(entry); document.Get(entry, "type") == "remote" && status.IsMarkedInUse(s.Root, name) {
			names = append(names, name)
		}
	}
	return append(names, slices.Sorted(maps.Keys(s.guests()))...)
}

// guests maps the names of the guest nodes to their containers. It includes those that have been removed from the configuration
// but may still hold something.
func (s *nodeStates) guests() map[string]string {
	containers := map[string]string{}
	for state := range document.Children(document.Section(s.Root, "status"), "node_state") {
		name := document.ID(state)
		if container := document.Get(state, status.ContainerAttr); container != "" && len(s.Roll.Holds(roll.Remote(name))) > 0 {
			containers[name] = container
		}
	}
	for _, n := range s.Configuration().Nodes {
		if n.IsGuest() {
			containers[n.Name] = n.Connection.Launcher.ID
		}
	}
	return containers
}

func (s *nodeStates) isGuest(name string) bool { return s.guests()[name] != "" }

// declareStoppedGuests records in the roll call that a guest holds nothing while no machine holds its container.
func (s *nodeStates) declareStoppedGuests() {
	guests := s.guests()
	if !s.Roll.IsOpen() || len(guests) == 0 {
		return
	}
	isUnknownHost := func(name string) bool { return guests[name] == "" && !s.Roll.IsAccountedFor(roll.Remote(name)) }
	if slices.ContainsFunc(s.remotesInUse(), isUnknownHost) {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(guests)) {
		m := roll.Remote(name)
		isEmpty := s.Roll.IsAccountedFor(m) && len(s.Roll.Holds(m)) == 0
		if !isEmpty && !s.Roll.IsHeld(guests[name]) && (!s.Roll.IsPresent(m) || len(s.Holders(name)) == 0) {
			s.Roll.Declare(m)
		}
	}
}
