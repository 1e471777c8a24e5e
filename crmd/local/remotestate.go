// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/alerts"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

// This file writes the node_state of a remote node while this node holds the connection, and when it
// disconnects.

// writeRemoteState writes the state of a remote node to the CIB. Afterwards it records the remote
// connection resource as running.
func (l *Node) writeRemoteState(r *remote) {
	if !r.guest {
		l.ensureNodeEntry(r)
	}
	whole := true
	state := view.RemoteState(r.name, append(status.MachineAttrs(r.address, r.container),
		"in_ccm", "true", "absent", "false", status.UnprobedAttr, strings.Join(l.unprobedOn(r), " "))...)
	if r.guest {
		document.Set(state, status.StartFailedAttr, "false")
	}
	l.restoreRemoteAttrs(r)
	r.ownWrite(view.StatusUpdate(state), func(_ cib.Version, err error) { whole = err == nil })
	r.writeHistory(func(_ cib.Version, err error) {
		if !whole || err != nil {
			l.Emit(step.SetTimer{Name: timerCompare, At: l.Now.Mono + compareAfter})
			return
		}
		held := r.held
		r.shown, r.held = true, nil
		for _, res := range held {
			l.record(res)
		}
		// Clear node_fenced last. Until the connection's new start has been recorded, the scheduler still sees the
		// connection's earlier failure. During that time, only node_fenced keeps the scheduler from fencing the remote
		// node again.
		if !r.leaving {
			r.ownWrite(view.StatusUpdate(view.RemoteState(r.name, "node_fenced", "0")), nil)
		}
	})
}

// ensureNodeEntry adds an entry for a remote node to the CIB's nodes section, unless the entry exists already.
// From this entry, the scheduler knows that resources might be running on the remote node, even if the status
// section is lost. The method also sets the node attribute [status.InUseAttr], whose value identifies the address
// of the remote machine. As long as that attribute is set, the scheduler honors the entry even after the
// connection resource has been deleted. Only the DC deletes the attribute.
func (l *Node) ensureNodeEntry(r *remote) {
	name := r.name
	hasMoved := r.live && status.RecordedInUseValue(l.Root, name) != status.InUseValue(r.address) &&
		(!r.shown || !l.heldElsewhere(name))
	switch {
	case l.DefinesRemote(name) && (hasMoved || !status.IsMarkedInUse(l.Root, name)):
		l.ownWrite(l.InUseUpdate(name, r.address, ""), nil)
	case l.NodeEntry(name) == nil:
		nodes := document.New("nodes")
		document.Add(nodes, "node", "id", name, "uname", name, "type", "remote")
		l.ownWrite(cib.Request{Op: cib.OpModify, Section: "nodes", CanCreate: true, Data: document.Compact(nodes)}, nil)
	}
}

// restoreNodeEntries adds the attached remote nodes to the CIB's nodes section again. Their entries are lost if an
// administrator replaces the configuration. If the new configuration also lacks the connection resource, the
// method skips the remote node, and the DC decides whether the node still needs an entry.
func (l *Node) restoreNodeEntries() {
	for _, name := range slices.Sorted(maps.Keys(l.remotes)) {
		if r := l.remotes[name]; r.shown && !r.guest && l.primitive(name) != nil {
			l.ensureNodeEntry(r)
		}
	}
}

// isAnotherMachine reports whether a remote node's address now seems to lead to a different
// machine, while the old machine might still be running resources. If so, the remote node must
// be fenced before the cluster connects to it. The machine counts as different if its snapshot
// shows none of the resources that might be active at the old address.
func (l *Node) isAnotherMachine(r *remote, snap lrmd.Snapshot) bool {
	recorded := document.Get(l.NodeState(r.name), status.AddressAttr)
	isStatusLost := recorded == "" && !l.HasHistory(r.name)
	hasMoved := recorded != "" && recorded != r.address
	if mark := status.RecordedInUseValue(l.Root, r.name); isStatusLost && l.Options.Bool("startup-fencing") {
		hasMoved = !slices.Contains([]string{"", status.InUseValue(""), status.InUseValue(r.address)}, mark)
	}
	if r.guest || !hasMoved || l.IsRemoteIdle(r.name) || !l.Options.Bool("stonith-enabled") {
		return false
	}
	unprobed := l.UnprobedOnRemote(r.name)
	return !slices.ContainsFunc(mayBeRunning(r.name, snap), func(rsc string) bool {
		return isStatusLost || history.MayRun(l.HistoryOf(r.name, rsc)) || slices.Contains(unprobed, rsc)
	})
}

func (l *Node) heldElsewhere(name string) bool {
	return slices.ContainsFunc(l.Holders(name), func(n *peer.Node) bool { return n.ID != l.Cfg.Self })
}

func (r *remote) erase(part string) {
	r.ownWrite(cib.Request{Op: cib.OpDelete, XPath: view.StatePath(r.name, part)}, nil)
}

// attributeErasure returns the request that deletes the transient attributes of a remote node. A pending request to
// fence the node is kept, and the DC deletes it after the fencing.
func (l *Node) attributeErasure(name string) cib.Request {
	path := view.StatePath(name, "transient_attributes")
	if l.AwaitsTermination(name) {
		return cib.Request{Op: cib.OpDeleteAll, XPath: path + "/*/nvpair[@name!='" + status.TerminateAttr + "']"}
	}
	return cib.Request{Op: cib.OpDelete, XPath: path}
}

// writeDisconnected records in the CIB that a remote node is disconnected. The argument clean is true if the
// connection was still working when it was closed. The argument live is true if this node had a session with the
// remote node at that time.
func (l *Node) writeDisconnected(r *remote, clean, live bool) {
	state := view.RemoteState(r.name, "in_ccm", "false")
	if l.HasHistory(r.name) {
		document.Add(state, "lrm", "id", r.name, status.CleanDisconnectAttr, strconv.FormatBool(clean),
			status.ReleasedByAttr, r.releasedBy)
	}
	unprobed := r.unprobed
	if r.ready {
		document.Set(state, status.UnprobedAttr, strings.Join(unprobed, " "))
	}
	drained := l.Seen.Attr(r.name, "shutdown") != ""
	idle := r.ready && len(unprobed) == 0 && r.history.IsIdle()
	// Mark the remote node as absent if it is known to run no resources. The node then does not have to be fenced
	// if a later attempt to connect fails.
	if idle && (drained || r.shutsDown || clean && live && !r.guest) {
		document.Set(state, "absent", "true")
	}

	if idle && drained {
		l.failBundleContainer(r)
	}
	r.ownWrite(view.StatusUpdate(state), nil)
	// After a clean disconnect, keep the remote node's transient attributes if resources are still running there. Those
	// resources depend on the attributes, for example during a guest's live migration. The attributes are erased later
	// if the node is fenced or turns out to have rebooted. For a node that is shutting down, see
	// [Node.eraseAttrsOfDrained].
	if !drained && (idle || !clean) {
		r.ownWrite(l.attributeErasure(r.name), nil)
	}
	l.Tell(alerts.NodeEvent(r.name, 0, "lost"))
}

// eraseAttrsOfDrained erases the transient attributes of a remote node that has requested a shutdown. It does so
// only after the stop of the connection resource has been recorded, because the shutdown request is itself a
// transient attribute. If the request disappeared while the connection still counted as running, the scheduler
// would move resources back to the remote node.
func (l *Node) eraseAttrsOfDrained(res lrmd.Result) {
	name := res.Op.Resource
	if !res.Op.Agent.IsConnection() || res.Op.Action != "stop" || res.Status != lrmd.StatusDone || history.Failed(res, 0) {
		return
	}
	if l.Seen.Attr(name, "shutdown") != "" && !l.heldElsewhere(name) {
		l.ownWrite(l.attributeErasure(name), nil)
	}
}

// unprobedOn returns the sorted names of the configured resources that may be active on a remote
// node but are missing from its history. A refresh erases that history, and so does a disconnect.
func (l *Node) unprobedOn(r *remote) []string {
	var names []string
	for _, rsc := range r.history.Unconfirmed() {
		if r.isStray(rsc.ID) && !r.history.HasOnlyFailed(rsc.ID) {
			names = append(names, rsc.ID)
		}
	}
	names = append(names, r.unprobedResources()...)
	slices.Sort(names)
	return slices.Compact(names)
}

// noteFailedConnect handles a failed attempt to reconnect to a guest node. It marks the guest
// as lost, by setting the clean-disconnect flag to false, in either of these cases:
//
//   - The guest had been disconnected cleanly.
//   - The cluster node that ran the connection was lost, and the CIB still shows the guest as connected.
func (l *Node) noteFailedConnect(name string) {
	recorded := l.NodeState(name)
	clean := document.Get(document.Child(recorded, "lrm"), status.CleanDisconnectAttr)
	lostHolder := clean == "" && document.Get(recorded, status.ContainerAttr) != "" &&
		document.Get(recorded, "in_ccm") == "true" && l.HasHistory(name)
	if clean == "true" || lostHolder {
		state := view.RemoteState(name)
		document.Add(state, "lrm", "id", name, status.CleanDisconnectAttr, "false")
		l.ownWrite(view.StatusUpdate(state), nil)
	}
}

// failBundleContainer records a failure of a bundle's container when the remote daemon in the container shuts down. The
// container exits together with the daemon, but the container's monitor might take a minute to notice the exit. Without
// an immediate failure record, one cluster node after another would try to connect during that minute. Each failed
// attempt bans a node from running the connection, so in the end no node could connect to the recovered container.
func (l *Node) failBundleContainer(r *remote) {
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	if err != nil {
		return
	}
	conn := c.FindResource(r.name, status.MatchExact)
	if conn == nil || conn.Launcher == nil || !conn.Launcher.Is(status.ReplicaContainer) {
		return
	}
	hosts := []*machine{l.machine}
	for _, name := range slices.Sorted(maps.Keys(l.remotes)) {
		hosts = append(hosts, l.remotes[name].machine)
	}
	for _, m := range hosts {
		if box := m.history.Resource(conn.Launcher.ID); box != nil && box.Active() {
			res := history.MadeUpFailure(box.ID, box.Agent, box.Given, m.calls, l.Now.Wall.Add(time.Second), l.Cfg.NewID())
			res.ExitReason = "the container was stopped outside the cluster"
			m.record(res)
		}
	}
}

// mayBeRunning returns the sorted names of the resources that may be running according to the snapshot of a
// node's executor.
func mayBeRunning(node string, snap lrmd.Snapshot) []string {
	known := history.NewNode(node, node)
	known.Restore(snap, nil)
	names := slices.Clone(snap.Strays)
	for _, rsc := range known.Resources() {
		if rsc.Active() {
			names = append(names, rsc.ID)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
