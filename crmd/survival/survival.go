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

// An Input is a cluster as it is now.
type Input struct {
	CIB *etree.Element // with its status
	// Ring is corosync.conf. Without it each node has one vote, two nodes have two_node,
	// and neither links nor an arbitration device are tried.
	Ring *conf.Config
	Now  time.Time
	// Only limits the report to these resources and their members, and has the policy
	// engine explain why it would not place them.
	Only []string
	// Canceled, if set, is asked often; an error of it ends the computation.
	Canceled func() error
}

// A Verdict is what a failure does to a resource. Larger ones are worse.
type Verdict int

// The verdicts.
const (
	Unaffected  Verdict = iota
	Recovered           // it is interrupted, and runs again
	Unprotected         // it runs on, but its node cannot be fenced any more
	Lost                // it runs nowhere, or is promoted nowhere
	Twice               // it runs, or is promoted, in partitions that do not know of each other
)

func (v Verdict) String() string {
	return [...]string{"unaffected", "recovered", "unprotected", "lost", "twice"}[v]
}

// MarshalText returns the verdict's word.
func (v Verdict) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

// Survives reports whether the resource serves again without an administrator.
func (v Verdict) Survives() bool { return v < Lost }

// An Outcome is what one failure does to one resource.
type Outcome struct {
	Failure Failure `json:"failure"`
	Verdict Verdict `json:"verdict"`
	Detail  string  `json:"detail,omitempty"` // where it runs then, or why it does not
	// Explanation is the policy engine's answer, in lines; see [Input.Only].
	Explanation string `json:"explanation,omitempty"`
}

// A Resource is a primitive, with all its instances if it is cloned.
type Resource struct {
	ID       string    `json:"id"`
	Outcomes []Outcome `json:"outcomes"` // one for each of the report's failures
}

// A Report has the outcome of each failure for each resource but the fence devices.
type Report struct {
	Failures  []Failure  `json:"failures"`
	Resources []Resource `json:"resources"`         // sorted by id
	Stopped   []string   `json:"stopped,omitempty"` // resources that do not run to begin with
}

// Assess tries each failure on the state that the cluster is heading for.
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
		outcomes, err := b.try(f)
		if err != nil {
			return nil, err
		}
		for i, r := range rep.Resources {
			rep.Resources[i].Outcomes = append(r.Outcomes, outcomes[r.ID])
		}
	}
	return rep, nil
}

// A Regression is a failure that resources survive before a change and not after it.
type Regression struct {
	Outcome
	Resources []string
}

// Regressions returns what changing the CIB into next takes away. Resources that the change
// stops or leaves unmanaged are left out: whoever asks for that knows.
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
	is, err := after.try(f)
	if err != nil {
		return nil, err
	}
	ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return is[id].Verdict.Survives() || !after.services[id].managed })
	if len(ids) == 0 {
		return nil, nil
	}
	was, err := before.try(f)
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
