// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/lrmd"
)

// A machine is an executor with the history of what it ran: that of this node, or that of a
// remote node whose connection runs here.
type machine struct {
	*view.Cluster
	on         step.Machine
	uuid, name string // in the CIB

	// What ran here, and what the executor knows.
	history *history.Node
	ready   bool   // the executor has told what it knows
	boot    string // of the executor
	calls   int    // greatest call id seen
	// accepted are the operations that the executor took and that have no result;
	// handed those that it has not answered for, with whether the result is there.
	accepted map[string]lrmd.Op // by transition key
	handed   map[string]bool
	asked    map[string]string             // by resource: the key of the last operation that does not recur
	repeated map[string]repeat             // by the key under which an operation runs again
	ahead    map[string]lrmd.Op            // by transition key: one-shot operations without a result, also those not sent yet
	heard    map[string]map[string]verdict // the last results, by resource and operation
	// unanswered are the keys of the accepted operations that may never have reached the executor.
	unanswered map[string]bool
	// refusals say, by key, why operations did not run. They count as accepted until they are withdrawn.
	refusals map[string]error
	// answers are for what the executor was asked, writes for changes of the CIB.
	answers map[step.Token]func(err error, callID int)
	writes  map[step.Token]func(v cib.Version, err error)
	agents  map[lrmd.Agent]*agent

	leaving bool
	// givenUp: somebody else writes this history now. What is left open is only reported to
	// the DC as not done.
	givenUp bool

	// speaks reports whether the CIB is to have this history now.
	speaks func() bool
	// holdsBack reports whether it keeps a result, to record it later. It and afterRecord
	// may be nil.
	holdsBack   func(lrmd.Result) bool
	afterRecord func(lrmd.Result)
}

// An agent is what is known of a resource agent's metadata.
type agent struct {
	asked bool              // the metadata is asked for
	meta  *history.Metadata // nil until an answer came
	held  []lrmd.Result     // they wait for it
}

func newMachine(c *view.Cluster, uuid, name string) *machine {
	return &machine{
		Cluster: c, uuid: uuid, name: name, history: history.NewNode(uuid, name),
		accepted: map[string]lrmd.Op{}, handed: map[string]bool{}, asked: map[string]string{}, repeated: map[string]repeat{},
		ahead: map[string]lrmd.Op{}, unanswered: map[string]bool{}, refusals: map[string]error{},
		heard:   map[string]map[string]verdict{},
		answers: map[step.Token]func(error, int){}, writes: map[step.Token]func(cib.Version, error){}, agents: map[lrmd.Agent]*agent{},
	}
}

type verdict struct {
	call   int
	exit   lrmd.ExitCode
	status lrmd.OpStatus
}

// hear notes a result of the executor, and reports whether it is news.
func (l *machine) hear(res lrmd.Result) bool {
	rsc := res.Op.Resource
	if res.CallID <= 0 || res.Status == lrmd.StatusCancelled {
		return false
	}
	if l.heard[rsc] == nil {
		l.heard[rsc] = map[string]verdict{}
	}
	key, now := history.OpKey("", res.Op.Action, res.Op.Interval), verdict{res.CallID, res.ExitCode, res.Status}
	was := l.heard[rsc][key]
	l.heard[rsc][key] = now
	return was != now
}
