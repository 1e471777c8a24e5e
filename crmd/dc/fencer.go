// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/transition/graph"
)

// A fencer coordinates fencing operations and acts on their results.
type fencer struct {
	*view.Cluster
	joins       fenceJoins
	states      fenceStates
	transitions fenceTransitions
	writer      fenceWriter

	coordinator   *fencing.Coordinator
	unfencings    []fencing.Request // requests that wait for the metadata of fence agents
	unfenceIDs    map[string]string // the request ID of each target's latest unfencing, by lowercase name
	cutOffTargets []string          // nodes that have already lost storage access in an unfinished fencing
	planned       map[string]bool   // lowercase names of the latest plan's fencing targets; nil before the first plan
	retries       []time.Duration   // the times at which the backoffs of failed fencings end
	overtaken     overtakenFencings
	held          []heldRequest
	// migrationLog avoids repeated log messages about a migration that delays a fencing. For each fencing target, it
	// holds the end time of the last migration that was logged.
	migrationLog map[string]time.Duration
}

// fenceJoins lists the methods of [joins] that a [fencer] calls.
type fenceJoins interface {
	isWaived(m messaging.MemberID) bool
	phase(m messaging.MemberID) join.Phase
}

// fenceStates lists the methods of [nodeStates] that a [fencer] calls.
type fenceStates interface {
	markDown(n *peer.Node, then func(error))
	clearCutOff(n *peer.Node)
	dropFenceDevices(n *peer.Node) bool
	markRemoteDown(name string, then func(error))
	markUnlistedDown(name string, then func(error)) bool
	syncNodeStates()
}

// fenceTransitions lists the methods of [transitions] that a [fencer] calls.
type fenceTransitions interface {
	confirmFencing(e fencing.Event, failed bool)
	confirmFencingLater(e fencing.Event) func(error)
	confirmLater(a *graph.Action) func(error)
	firedFencing(target string) bool
	invalidate(why string)
	noteUnfenced(e fencing.Event)
	schedule(why string)
	skipAction(a *graph.Action)
}

// fenceWriter lists the methods of the CIB [writer] that a [fencer] calls.
type fenceWriter interface {
	setAttr(up cib.AttrUpdate, then func(cib.Version, error))
}

// mayTakeDown reports whether a fencing in progress may still switch off the target and erase its operation history.
// For a cluster node, the result is true only if the node has rebooted since the fencing began; see
// [nodes.Record.ConfirmLate].
func (f *fencer) mayTakeDown(target string) bool {
	if f.Peers.ByName(target) != nil {
		return f.coordinator.Endangers(target)
	}
	return f.coordinator.TakesDown(target)
}

// takesDown reports whether a node is being fenced.
func (f *fencer) takesDown(target string) bool {
	return target != "" && f.coordinator.TakesDown(target)
}

// isMigrating reports whether the storage fencing of a target has to wait for a live migration
// to end. It logs the delay once for each migration.
func (f *fencer) isMigrating(target string) bool {
	uuid := f.Remote(target)
	if n := f.Peers.ByName(target); n != nil {
		uuid = n.UUID()
	}
	resource, left := f.RunningMigration(uuid)
	if end := f.Now.Mono + left; resource != "" && f.migrationLog[target] != end {
		f.migrationLog[target] = end
		f.Log(step.Warn, "delaying storage fencing until a live migration has ended, "+
			"because the node could complete the migration even after it is cut off from storage",
			"target", target, "resource", resource, "at_most", left.Round(time.Second))
	}
	return resource != ""
}

// eligibleRunners lists the nodes that may run fence devices, starting with this node.
// The list includes nodes that have not joined yet, because they already obey this DC.
func (f *fencer) eligibleRunners() []fencing.Runner {
	var list []fencing.Runner
	for _, n := range f.Peers.All() {
		if f.Record(n).Is(nodes.Unconfirmed, nodes.CrashLooping) || !n.Online() || f.joins.phase(n.Member) == join.Nacked {
			continue
		}
		if n.ID == f.Cfg.Self {
			list = slices.Insert(list, 0, fencing.Runner{Name: n.Name})
			continue
		}
		list = append(list, fencing.Runner{Name: n.Name})
	}
	return list
}

// retryAfter arranges a scheduler run after the given delay. Callers pass the remaining backoff of a fencing
// target.
func (f *fencer) retryAfter(wait time.Duration) {
	if at := f.Now.Mono + wait; !slices.Contains(f.retries, at) {
		f.retries = append(f.retries, at)
	}
	f.setRetryTimer()
}

// onRetryTimer requests a scheduler run because a backoff has ended.
func (f *fencer) onRetryTimer() {
	f.retries = slices.DeleteFunc(f.retries, func(at time.Duration) bool { return at <= f.Now.Mono })
	f.setRetryTimer()
	f.transitions.schedule("retrying a failed fencing")
}

// setRetryTimer sets the timer for the backoff that ends first.
func (f *fencer) setRetryTimer() {
	if len(f.retries) > 0 {
		f.Emit(step.SetTimer{Name: timerRefence, At: slices.Min(f.retries)})
	}
}

// setFenceTimer sets the timer for the coordinator's next deadline.
func (f *fencer) setFenceTimer() {
	if at, ok := f.coordinator.Deadline(); ok {
		f.Emit(step.SetTimer{Name: timerFence, At: at})
	}
}
