// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "fmt"

// maxProbeResults is the number of probe results above which the scheduler warns. About 85,000 of them fill a CIB of
// 64 MiB, and the configuration and the other results need room too.
const maxProbeResults = 70_000

// warnAboutTooManyProbes warns if the results of all probes would nearly fill the CIB. It includes the nodes that are
// offline, so that the warning appears when the configuration is made.
func (s *scheduler) warnAboutTooManyProbes() {
	probed, total := make(map[*rsc][]*rsc, len(s.rscs)), 0
	for _, r := range s.rscs {
		probed[r] = r.probedOnEachNode()
		total += len(probed[r])
	}
	if total*len(s.nodes) <= maxProbeResults {
		return
	}
	total = 0
	for i, candidates := range s.probeCandidates() {
		n := s.nodes[i]
		for _, top := range candidates {
			for _, r := range probed[top] {
				if !top.isExcludedFromRemote(n) && r.isDiscoverable(n) && !r.isExemptFromProbeOn(n) {
					total++
				}
			}
		}
	}
	if total > maxProbeResults {
		s.c.Warnings = append(s.c.Warnings, fmt.Sprintf(
			"probing the resources on %d nodes produces about %d results, which may fill the CIB (it holds about 85000); "+
				"limit resources to a few nodes with location constraints that have resource-discovery=exclusive",
			len(s.nodes), total))
	}
}

// probedOnEachNode returns the primitives of a top-level resource for which each node keeps a probe result.
func (r *rsc) probedOnEachNode() []*rsc {
	if r.IsAnonymousClone() && len(r.children) > 0 {
		return r.children[0].primitives()
	}
	return r.primitives()
}
