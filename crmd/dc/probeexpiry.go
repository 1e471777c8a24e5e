// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"maps"
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

// This file keeps a failed probe from expiring early because of clock skew. A probe's record holds the time at
// which the probe began, according to the clock of the probed node. If that clock is behind the DC's clock, the
// failure can seem older than failure-timeout as soon as the result arrives. The scheduler would then repeat the
// probe forever and never recover the resource. In the scheduler's input, the DC therefore replaces the probe's
// timestamp with the time at which the result arrived.

// A failedProbe identifies the operation records of a failed probe. It is used only for probes that this DC has
// requested.
type failedProbe struct {
	node     string // node UUID
	resource string
	key      string // transition key
}

// recordsIn returns the probe's records in a CIB.
func (p failedProbe) recordsIn(root *etree.Element) []*etree.Element {
	state := document.ChildWith(document.Section(root, "status"), "node_state", "id", p.node)
	rsc := document.ChildWith(document.At(state, "lrm", "lrm_resources"), "lrm_resource", "id", p.resource)
	var records []*etree.Element
	for record := range document.Children(rsc, "lrm_rsc_op") {
		if document.Get(record, "transition-key") == p.key {
			records = append(records, record)
		}
	}
	return records
}

// withProbeArrivals returns the CIB to pass to the scheduler. If any failed probes would expire too early, the
// result is a copy in which each such probe is stamped with the time at which its result arrived.
func (t *transitions) withProbeArrivals(root *etree.Element) *etree.Element {
	maps.DeleteFunc(t.failedProbes, func(p failedProbe, at time.Duration) bool { return !t.expiredEarly(p, t.Now.Mono-at) })
	if len(t.failedProbes) == 0 {
		return root
	}
	root = document.Clone(root)
	for p, at := range t.failedProbes {
		for _, record := range p.recordsIn(root) {
			document.Set(record, "last-rc-change", strconv.FormatInt(t.Now.Wall.Add(at-t.Now.Mono).Unix(), 10))
		}
	}
	return root
}

// expiredEarly reports whether the scheduler would let a failed probe expire too early. That happens if the
// timestamp in the probe's record is older than failure-timeout, but the result arrived less than failure-timeout
// ago. The argument "age" is the time that has passed since the result arrived.
func (t *transitions) expiredEarly(p failedProbe, age time.Duration) bool {
	records, c := p.recordsIn(t.Root), t.unpacked.cluster()
	if len(records) == 0 || c == nil {
		return false
	}
	r := c.FindResource(status.StripInstance(p.resource), status.MatchBasename)
	began, ok := value.Int(document.Get(records[0], "last-rc-change"))
	if r == nil || !ok {
		return false
	}
	timeout := time.Duration(r.FailureTimeoutMS) * time.Millisecond
	return age < timeout && t.Now.Wall.Sub(time.Unix(began, 0)) >= timeout
}
