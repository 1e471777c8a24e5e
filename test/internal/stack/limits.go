// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
)

// Some known limits of docs/operations/guarantees.md depend on the outcome of a race, so a generator cannot avoid them
// without giving up splits altogether. The checkers report them like any other failure, and this file recognizes them.

// Each of these values of [Failure.Limit] stands for one entry under "Known limits".
const (
	limitRestartAfterSplit = "a node that returns from a split, or whose fencing was abandoned, can be unfenced although no device acted"
	limitForgottenCutOff   = "with two_node, a node can count as unfenced if its peer's crmd restarted during the split"
	limitCutOffDC          = "a node may not be unfenced if it returns and becomes the DC before its fencing has reached the CIB"
)

// A limitStatus holds the facts about a machine that decide whether a known limit applies.
type limitStatus struct {
	splitEndedAt time.Duration // when the node last returned to a ring from the smaller side of a split
	cutOff       cutOffRecord  // zero unless the node was cut off and has not been unfenced since
}

// A cutOffRecord describes what the cluster knows about the loss of a node's disks.
type cutOffRecord struct {
	by        *controller   // the controller that ran the device, until the two nodes are in one ring again
	orderedAt time.Duration // when the fence agent started
	recorded  bool          // the CIB of some node has shown the node as cut off
	limit     string        // the known limit that keeps the cluster from unfencing the node, or ""
}

// noteCutOffDCs records which nodes have returned and become the DC before a CIB showed them as cut off.
func (w *world) noteCutOffDCs() {
	for _, m := range w.nodes {
		st := &m.limits.cutOff
		if st.orderedAt == 0 || st.recorded || m.hasDisks() {
			continue
		}
		st.recorded = slices.ContainsFunc(w.nodes, func(o *machine) bool {
			return o.procs[cibDaemon].alive() && showsCutOff(o.cib.core.Root(), m)
		})
		switch {
		case st.recorded && st.limit == limitCutOffDC:
			st.limit = ""
		case !st.recorded && m.limits.splitEndedAt > st.orderedAt && w.dc() == m:
			st.limit = limitCutOffDC
		}
	}
}

func showsCutOff(root *etree.Element, m *machine) bool {
	return document.Get(document.ChildWith(document.Section(root, "status"), "node_state", "uname", m.name), "cut_off") == "true"
}

// noteReturns records which nodes return from a split when rings merge.
func (w *world) noteReturns(r *ring, previous map[*bus]*ring) {
	for _, b := range r.members {
		companions := slices.DeleteFunc(slices.Clone(r.members), func(o *bus) bool { return previous[o] != previous[b] })
		if len(companions) == len(r.members) {
			return
		}
		st := &b.m.limits
		if !w.isMajority(len(companions)) {
			st.splitEndedAt = w.now
		}
		if by := st.cutOff.by; by != nil && !by.alive() && w.cfg.twoNode() {
			st.cutOff.limit = limitForgottenCutOff
		}
		st.cutOff.by = nil
	}
}

// limitOfRestart returns the known limit that explains a needless restart of a service that began at the given
// time, or "".
func (m *machine) limitOfRestart(startedAt time.Duration) string {
	if m.limits.splitEndedAt > startedAt {
		return limitRestartAfterSplit
	}
	abandoned := func(e crmd.FenceEvent) bool {
		return e.Action != "on" && strings.Contains(e.Reason, "was lost while it ran") && e.Completed.After(epoch.Add(startedAt))
	}
	if m.isHealthy() && slices.ContainsFunc(m.managingNode().controller.core.FenceHistory(m.name), abandoned) {
		return limitRestartAfterSplit
	}
	return ""
}

// limitOfMissingDisks returns the known limit that explains why a member has no disks, or "".
func (m *machine) limitOfMissingDisks() string {
	if m.hasDisks() {
		return ""
	}
	m.w.noteCutOffDCs()
	return m.limits.cutOff.limit
}

// limitOfRecovery returns the known limit that explains why a resource is not recovered, or "". The cluster
// believes that a resource works if it runs on a member without disks.
func (w *world) limitOfRecovery(resource string) string {
	for _, m := range w.nodes {
		runs := func(s *service) bool { return s.spec.name == resource }
		if limit := m.limitOfMissingDisks(); limit != "" && slices.ContainsFunc(m.sortedServices(), runs) {
			return limit
		}
	}
	return ""
}
