// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd"
)

// This file recognizes failures that are caused by the known limitations in docs/operations/limits.md. The checkers
// report these failures like any other failure. The scenario generators do not try to avoid the limitations. The
// limitations depend on races, and the only way to avoid those races would be to never partition the network.

// These constants are the values of [Failure.Limit]. Each stands for one known limitation in
// docs/operations/limits.md.
const (
	limitRestartAfterAbandon = "a member whose fencing was abandoned can be unfenced although no device acted"
	limitRestartInSplit      = "a node is unfenced again if its controller restarts between a split and its next join"
	limitSurplusInstance     = "a healthy clone instance can restart if a node that was cut off returns with a surplus instance"
	limitSecondFencing       = "a fencing that uses storage or several devices is repeated if partitions merge meanwhile"
	limitUnrecordedFencing   = "a node is fenced again if quorum is lost before its fencing is recorded"
	limitLostShutdown        = "a node that shut down is fenced if the status section is lost with replaced disks"
	limitUnmanagedDependent  = "an order does not keep a resource running under an unmanaged dependent"
	limitLateAnswer          = "a node that rejoins while a fence agent runs is fenced again if the answer is late"
)

// A limitStatus holds facts about a machine. These facts decide whether a known limitation explains a failure.
type limitStatus struct {
	splitEndedAt time.Duration // when the node last returned to a ring from the smaller side of a split
	// restartedInSplitAt is the most recent time at which the node's controller started or exited during a network
	// split. The split counts as ongoing until the node has rejoined the cluster.
	restartedInSplitAt time.Duration
	// isAnswerLate describes the last fence agent that acted on the node. The flag is set if two conditions hold.
	// First, the node rebooted between the start of the agent and the moment when the agent switched the node off.
	// Second, the agent then took longer than maxAnswerDelay to report its result.
	isAnswerLate bool
}

// maxAnswerDelay is the longest time that a fence agent may take to report its result after it has switched a node off.
// The limit matters only if the node rebooted and rejoined while the agent was running. If the result arrives after the
// limit, the cluster cannot tell whether the agent switched the node off before or after that reboot.
const maxAnswerDelay = 5 * time.Second

// limitOfStopUnder is called when a resource stops although a dependent resource is still running. It returns the
// known limitation that explains the stop, or "" if there is none.
func (w *world) limitOfStopUnder(dependent *service, m *machine) string {
	if n := m.managingNode(); n != nil && n.procs[cibDaemon].alive() {
		// Read the settings from this node's own CIB. If the node has no quorum, its configuration can differ from that
		// of the other nodes.
		w.recovery.indexSettings(n.cib.core.Root())
	}
	if w.isUnmanaged(dependent.spec, m) {
		return limitUnmanagedDependent
	}
	return ""
}

// noteControllerChange records that the machine's controller has started or ended.
func (m *machine) noteControllerChange() {
	isApart := m.bus != nil && m.bus.ring != nil && !m.w.isMajority(len(m.bus.ring.members))
	if isApart || m.w.now < m.limits.splitEndedAt+maxJoinTime {
		m.limits.restartedInSplitAt = m.w.now
	}
}

// noteReturns records the time at which nodes return from a network split. It is called for each new ring. It
// records the time only for nodes whose side of the split had no majority.
func (w *world) noteReturns(r *ring, previous map[*bus]*ring) {
	for _, b := range r.members {
		companions := slices.DeleteFunc(slices.Clone(r.members), func(o *bus) bool { return previous[o] != previous[b] })
		if len(companions) == len(r.members) {
			return
		}
		if !w.isMajority(len(companions)) {
			b.m.limits.splitEndedAt = w.now
		}
	}
}

// limitOfRestart returns the known limitation that explains a needless restart of a service, or "" if there is
// none. The argument startedAt is the time at which the service was originally started.
func (m *machine) limitOfRestart(r *resource, startedAt time.Duration) string {
	if r.cloned() && r.maxInstances() < len(m.w.nodes) && m.storage.unfencedAt < m.storage.stoppedAt {
		// The machine was not unfenced between the service's stop and its new start, so unfencing did not cause the
		// restart.
		return limitSurplusInstance
	}
	if m.limits.restartedInSplitAt > startedAt {
		return limitRestartInSplit
	}
	abandoned := func(e crmd.FenceEvent) bool {
		wasLeft := strings.Contains(e.Reason, "was lost while it was running") || strings.Contains(e.Reason, "for the operation has left")
		return e.Action != "on" && wasLeft && e.Completed.After(epoch.Add(startedAt))
	}
	if m.isHealthy() && slices.ContainsFunc(m.managingNode().controller.core.FenceHistory(m.name), abandoned) {
		return limitRestartAfterAbandon
	}
	return ""
}

// limitOfSecondFencing is called when a node is fenced although it is already off. It returns the known limitation that
// explains the fencing, or "" if there is none.
func (w *world) limitOfSecondFencing(by, target *machine) string {
	if len(w.cfg.devices) > 1 && by.procs[controllerDaemon].alive() &&
		showsFencingFailure(by, target, "may have rejoined another partition") {
		return limitSecondFencing
	}
	if target.limits.isAnswerLate && target.fencingStatus.downBy != orderlyShutdown {
		return limitLateAnswer
	}
	// The remaining limitations apply only if at least one controller missed the moment at which the target went
	// down. Such a controller has to learn from the CIB that the target is down.
	st := &target.fencingStatus
	if !slices.ContainsFunc(controllersOf(by.bus), func(c *controller) bool { return !slices.Contains(st.knownDownBy, c) }) {
		return ""
	}
	lostQuorum := func(c *controller) bool { return c.knowledge.inquorate || c.knowledge.inquorateAt > st.downSince }
	switch {
	case st.downBy != orderlyShutdown && slices.ContainsFunc(st.knownDownBy, lostQuorum):
		return limitUnrecordedFencing
	case st.downBy == orderlyShutdown && target.disk.replaced:
		return limitLostShutdown
	}
	return ""
}
