// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package survival

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/messaging/conf"
)

// ErrNoNodes is returned for a CIB in which no node is online.
var ErrNoNodes = errors.New("survival: no node is online")

// An Input describes the current state of a cluster.
type Input struct {
	CIB *etree.Element // must include the status section
	// Ring is the parsed corosync.conf. If it is nil, each node has one vote, a two-node cluster uses two_node, and
	// failures of links and of the quorum device are not simulated.
	Ring *conf.Config
	Now  time.Time
	// The Only field limits the report to the listed resources. Listing a collective resource, such as a group,
	// selects all its primitives. If the field is set, the report also explains why the scheduler could not place
	// a resource.
	Only []string
	// Canceled, if set, is called frequently. If it returns an error, the computation stops.
	Canceled func() error
}

// A Verdict is the effect of a failure on a resource. Larger values are worse.
type Verdict int

// These are the verdicts.
const (
	Unaffected  Verdict = iota
	Recovered           // the resource is interrupted and then runs again
	Unprotected         // the resource keeps running, but its node can no longer be fenced
	Lost                // the resource is not running, or not promoted, on any node
	Twice               // the resource is running, or promoted, in several partitions at once
)

func (v Verdict) String() string {
	return [...]string{"unaffected", "recovered", "unprotected", "lost", "twice"}[v]
}

// MarshalText returns the name of the verdict.
func (v Verdict) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

// Survives reports whether the resource stays available or recovers without manual intervention.
func (v Verdict) Survives() bool { return v < Lost }

// An Outcome is the effect of one failure on one resource.
type Outcome struct {
	Failure Failure `json:"failure"`
	Verdict Verdict `json:"verdict"`
	Detail  string  `json:"detail,omitempty"` // where the resource runs afterwards, or why it does not run
	// Explanation is the scheduler's multi-line explanation. See [Input.Only].
	Explanation string `json:"explanation,omitempty"`
}

// A Resource is a primitive, with all its instances if it is cloned.
type Resource struct {
	ID       string    `json:"id"`
	Outcomes []Outcome `json:"outcomes"` // one for each of the report's failures
}

// A Report lists the outcome of each failure for each resource, except for fence devices.
type Report struct {
	Failures  []Failure  `json:"failures"`
	Resources []Resource `json:"resources"`         // sorted by ID
	Stopped   []string   `json:"stopped,omitempty"` // the resources that are not running even without a failure
}

// Assess simulates each single failure. It starts from the state that the cluster will reach after its pending
// actions.
func Assess(in Input) (*Report, error) {
	b, err := newBaseline(in)
	if err != nil {
		return nil, err
	}
	rep := &Report{Failures: b.failures(), Resources: []Resource{}}
	for _, id := range slices.Sorted(maps.Keys(b.services)) {
		if len(b.services[id].nodes) == 0 {
			rep.Stopped = append(rep.Stopped, id)
		} else {
			rep.Resources = append(rep.Resources, Resource{ID: id})
		}
	}
	for _, f := range rep.Failures {
		outcomes, err := b.simulateFailure(f)
		if err != nil {
			return nil, err
		}
		for i, r := range rep.Resources {
			rep.Resources[i].Outcomes = append(r.Outcomes, outcomes[r.ID])
		}
	}
	return rep, nil
}

// A Regression is a failure that some resources survive now but would not survive after a
// configuration change.
type Regression struct {
	Outcome
	Resources []string
}

// Regressions finds the failures that a configuration change would make harmful. It returns a failure if some resource
// survives that failure with the current CIB, but not with the changed CIB. Resources that the change deliberately
// stops or makes unmanaged are ignored.
func Regressions(in Input, next *etree.Element) ([]Regression, error) {
	before, err := newBaseline(in)
	if err != nil {
		return nil, err
	}
	ids := before.running()
	if len(ids) == 0 {
		return nil, nil
	}
	in.CIB = next
	after, err := newBaseline(in)
	if err != nil {
		return nil, err
	}
	var list []Regression
	known := before.failures()
	for _, f := range after.failures() {
		if !slices.Contains(known, f) {
			continue
		}
		found, err := regressions(before, after, f, ids)
		if err != nil {
			return list, err
		}
		list = append(list, found...)
	}
	return list, nil
}

func regressions(before, after *baseline, f Failure, ids []string) ([]Regression, error) {
	is, err := after.simulateFailure(f)
	if err != nil {
		return nil, err
	}
	ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		return is[id].Verdict.Survives() || !after.services[id].managed
	})
	if len(ids) == 0 {
		return nil, nil
	}
	was, err := before.simulateFailure(f)
	if err != nil {
		return nil, err
	}
	var list []Regression
	for _, id := range ids {
		if is[id].Verdict <= was[id].Verdict || !before.services[id].managed {
			continue
		}
		i := slices.IndexFunc(list, func(r Regression) bool { return r.Outcome == is[id] })
		if i < 0 {
			i, list = len(list), append(list, Regression{Outcome: is[id]})
		}
		list[i].Resources = append(list[i].Resources, id)
	}
	return list, nil
}
