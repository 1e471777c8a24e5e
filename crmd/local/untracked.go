// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/internal/selfstop"
	"github.com/quorate/quorate/crmd/step"
)

// After an administrator cleans up a failed probe, the resource counts as possibly active until its next probe. That
// probe never comes if the administrator has turned off the resource's probes on this node. The node must then forget
// the resource, as the scheduler does. Otherwise the node would never count as idle, and would be fenced when it shuts
// down.

const (
	timerUntracked = "untracked"
	// untrackedDelay is how long the node waits before it looks for resources that will not be probed again. The search
	// is costly, and the delay often makes it unnecessary, because most resources are probed soon after their history
	// is erased.
	untrackedDelay = time.Second
)

// dropUntrackedSoon calls [Node.dropUntracked] after a delay, unless there is nothing to drop.
func (l *Node) dropUntrackedSoon() {
	if l.untrackedTimerSet {
		return
	}
	l.untrackedTimerSet = len(l.clearedFailures(l.strays)) > 0
	for _, r := range l.remotes { // any order: one match is enough
		l.untrackedTimerSet = l.untrackedTimerSet || len(r.clearedFailures(r.strays)) > 0
	}
	if l.untrackedTimerSet {
		l.Emit(step.SetTimer{Name: timerUntracked, At: l.Now.Mono + untrackedDelay})
	}
}

// clearedFailures returns the configured resources whose failure an administrator has cleaned up. It omits a resource
// if anything other than that failure suggests that the resource might be active.
func (l *machine) clearedFailures(strays []string) []string {
	ids := slices.Clone(strays)
	for _, r := range l.history.Unconfirmed() {
		ids = append(ids, r.ID)
	}
	return slices.DeleteFunc(ids, func(id string) bool { return !l.history.HasOnlyFailed(id) || !l.isStray(id) })
}

// dropUntracked forgets the resources from [machine.clearedFailures] that the scheduler will not probe again. It covers
// this node and the remote nodes whose connections run here.
func (l *Node) dropUntracked() {
	l.strays = l.dropUntrackedOn(l.machine, l.strays)
	for _, r := range l.remotes { // any order: the machines are independent
		r.strays = l.dropUntrackedOn(r.machine, r.strays)
	}
}

// dropUntrackedOn is like [Node.dropUntracked], but for a single machine. The argument "strays" lists resources
// that might be active although their results were erased; see [Node.hasStrays]. The method returns those of the
// listed resources that still have to be tracked.
func (l *Node) dropUntrackedOn(m *machine, strays []string) []string {
	if l.Root == nil || l.Stale {
		return strays
	}
	host, remote := selfstop.Node{UUID: l.uuid, Name: l.name}, ""
	if m != l.machine {
		remote = m.name
		if conn := l.history.Resource(remote); conn != nil {
			host.Active = []selfstop.Resource{{ID: conn.ID, Agent: conn.Agent}}
			if container := l.history.Resource(conn.Container()); container != nil {
				host.Active = append(host.Active, selfstop.Resource{ID: container.ID, Agent: container.Agent})
			}
		}
	}
	untracked := selfstop.NeverProbed(l.Root, host, remote, m.clearedFailures(strays), l.Now.Wall)
	for _, id := range untracked {
		m.history.DropUnconfirmed(id)
	}
	return slices.DeleteFunc(slices.Clone(strays), func(id string) bool { return slices.Contains(untracked, id) })
}
