// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/pengine/status"
)

// machineOf returns the machine of the named remote node, or this node's machine if the
// name is empty. If the remote node is not connected here, machineOf returns nil and sends
// an error reply to the request with the given ID.
func (l *Node) machineOf(remote, id string) *machine {
	if remote == "" {
		return l.machine
	}
	if r := l.remotes[remote]; r != nil && r.ready && !r.leaving {
		return r.machine
	}
	l.Send(&wire.Message{Forgotten: &wire.Forgotten{ID: id, Why: remote + " is not connected to " + l.name}})
	return nil
}

// OnForget deletes resource history. The history belongs to this node, or to a remote node whose
// connection resource runs here.
func (l *Node) OnForget(f *wire.Forget) {
	if f.To != l.Cfg.Self {
		return
	}
	m := l.machineOf(f.Remote, f.ID)
	if m == nil {
		return
	}
	if f.Remote == "" {
		l.devices.RecheckDevices(f.Resource)
	}
	var list []string
	for rsc, failed := range m.resourcesWithHistory() {
		base, _, _ := strings.Cut(rsc, ":")
		if (f.Resource == "" || f.Resource == rsc || f.Resource == base) && (failed || !f.FailuresOnly) {
			list = append(list, rsc)
		}
	}
	slices.Sort(list)
	why := ""
	list = slices.DeleteFunc(list, func(rsc string) bool {
		refusal := m.whyKeepFailedStop(rsc)
		why = cmp.Or(why, refusal)
		return refusal != ""
	})
	left := len(list)
	if left == 0 {
		l.Send(&wire.Message{Forgotten: &wire.Forgotten{ID: f.ID, Why: why}})
		return
	}
	disowned := slices.DeleteFunc(m.unconfigured(list), m.keepsGuestKnown)
	m.listActive(disowned...)
	m.noteManaged(list)
	if !f.FailuresOnly {
		m.probeUnmanagedContainers(list)
	}
	for _, rsc := range list {
		forget := m.eraseHistory
		if m.keepsRemoteOnline(rsc) || m.keepsGuestKnown(rsc) {
			forget = m.forgetFailure
		} else if slices.Contains(disowned, rsc) {
			forget = m.disown
		}
		forget(rsc, func(v cib.Version, err error) {
			if err != nil && !view.NoSuch(err) {
				why = "on " + m.name + ": " + err.Error()
			}
			if left--; left == 0 {
				l.Send(&wire.Message{Forgotten: &wire.Forgotten{ID: f.ID, Why: why, Version: v.String()}})
			}
		})
	}
}

// OnFail records a simulated failure of a resource.
func (l *Node) OnFail(f *wire.Fail) {
	if f.To != l.Cfg.Self {
		return
	}
	m := l.machineOf(f.Remote, f.ID)
	if m == nil {
		return
	}
	r := m.history.Resource(f.Resource)
	if r == nil {
		l.Send(&wire.Message{Forgotten: &wire.Forgotten{ID: f.ID, Why: "resource " + f.Resource + " is not known on " + m.name}})
		return
	}
	if action := r.FailedAction(); action != "" {
		// Refuse, because the simulated failure would replace the real failure in the history. The scheduler would
		// then drop the fencing, or unblock the resource, although the real failure is unresolved.
		why := "the " + action + " of " + f.Resource + " has already failed on " + m.name +
			"; see crm_mon for the state of the recovery"
		l.Send(&wire.Message{Forgotten: &wire.Forgotten{ID: f.ID, Why: why}})
		return
	}
	if last := r.Last(); history.IsPending(last) {
		// Refuse, because the result of the running operation would overwrite the simulated failure.
		why := "the " + document.Get(last, "operation") + " of " + f.Resource + " is still running on " + m.name + "; try again afterward"
		l.Send(&wire.Message{Forgotten: &wire.Forgotten{ID: f.ID, Why: why}})
		return
	}
	// Reuse the last call ID for the failure, so that the recovery's operations get higher IDs and count as later.
	m.record(history.MadeUpFailure(r.ID, r.Agent, r.Started, m.calls, l.Now.Wall, l.Cfg.NewID()))
	l.Send(&wire.Message{Forgotten: &wire.Forgotten{ID: f.ID}})
}

// whyKeepFailedStop returns a reason to refuse the cleanup of a resource, or "" if the cleanup
// may proceed. It refuses if the resource is a guest node's container that has failed to stop
// and has been removed from the configuration. Such a container is never probed again. After a
// cleanup, the guest's resources would therefore count as stopped although they might be
// running.
func (l *machine) whyKeepFailedStop(rsc string) string {
	if r := l.history.Resource(rsc); r == nil || !r.Active() || r.FailedAction() != "stop" {
		return ""
	}
	for _, guest := range l.Remotes() {
		if l.containerOf(guest) == rsc && l.Runs(guest) && l.isRemoved(rsc) {
			return "the removed container " + rsc + " has failed to stop on " + l.name + ", and may still run resources; " +
				"make sure that the container is down, run 'stonith_admin --confirm " + guest + "', and clean up again"
		}
	}
	return ""
}

// keepsGuestKnown reports whether a resource's history must not be deleted. The scheduler needs some histories to keep
// track of a guest node that still runs resources. Deleting a history is normally harmless, because a probe rebuilds
// it. However, a resource that has been removed from the configuration is never probed. The result is therefore true
// for:
//
//   - the guest's container, if it has been removed from the configuration;
//   - the guest's connection, even if it is still configured, because it may be removed before the next probe.
//
// There are two exceptions, in which the result is false:
//
//   - The connection has failed and is still configured. Keeping its history would make a dead guest appear to be
//     connected. Deleting the history is safe even if the connection is removed before the next probe. The connection
//     stays on this node's list of active resources, so the guest is fenced in that case.
//   - The resource has failed to stop. Deleting that failure is how an administrator confirms that the resource is
//     down. For a container, [machine.whyKeepFailedStop] demands an explicit confirmation first.
func (l *machine) keepsGuestKnown(rsc string) bool {
	r := l.history.Resource(rsc)
	if r != nil && r.HasIncompleteStop() && r.Active() && !history.IsPending(r.Last()) {
		return false
	}
	isPart := func(guest string) bool {
		container := l.containerOf(guest)
		return container != "" && (rsc == guest && r != nil || rsc == container) && l.Runs(guest)
	}
	if !slices.ContainsFunc(l.Remotes(), isPart) {
		return false
	}
	if r != nil && r.Agent.IsConnection() && (!r.Active() || l.keepsRemoteOnline(rsc)) {
		return true
	}
	return l.isRemoved(rsc)
}

// isRemoved reports whether a resource has a history, but has been removed from the configuration.
func (l *machine) isRemoved(rsc string) bool {
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall})
	if err != nil {
		return false
	}
	found := c.FindResource(rsc, status.MatchExact)
	return found != nil && found.Is(status.Removed)
}

// containerOf returns the container of a guest node, or "" for any other node. It looks in the history of the
// guest's connection first. It falls back to the node_state, which remains after the connection's history has been
// erased.
func (l *machine) containerOf(guest string) string {
	if conn := l.history.Resource(guest); conn != nil && conn.Container() != "" {
		return conn.Container()
	}
	return document.Get(l.NodeState(guest), status.ContainerAttr)
}

func (l *machine) forgetFailure(rsc string, then func(cib.Version, error)) {
	l.forgetDisplacedFailures(rsc)
	id := rsc + "_last_failure_0"
	l.history.ForgetRecord(rsc, id)
	l.ownWrite(cib.Request{Op: cib.OpDelete, XPath: view.RecordPath(l.uuid, rsc, id)}, then)
}

// OnExpired removes an expired failure from the local history, so that the next join does not write the failure to the
// CIB again. If a monitor is still failing, its failure is kept. The scheduler decided to clear only the old failure,
// and the monitor might have failed again since that decision. The executor reports the new failure only once.
func (l *Node) OnExpired(e *wire.Expired) {
	m := l.machine
	if r := l.remotes[e.Node]; r != nil {
		m = r.machine
	}
	r := m.history.Resource(e.Resource)
	if m.name != e.Node || r == nil {
		return
	}
	written, deleted := r.ClearFailures()
	if r.NeedsProbe() {
		m.forgetResource(r.ID, func(cib.Version, error) {}) // If this fails, the resource still counts as active here.
		return
	}
	if len(written) > 0 && m.mayWriteHistory() {
		m.ownWrite(view.StatusUpdate(m.history.Update(r.ID, written, history.OriginRefresh)), nil)
	}
	for _, id := range deleted {
		m.ownWrite(cib.Request{Op: cib.OpDelete, XPath: view.RecordPath(m.uuid, r.ID, id)}, nil)
	}
}
