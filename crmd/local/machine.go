// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/transition/graph"
)

// A machine is an executor together with its operation history. It represents either this node or a remote
// node whose connection runs on this node.
type machine struct {
	*view.Cluster
	on         step.Machine
	id         roll.Machine
	uuid, name string // the node's ID and name in the CIB

	// The operation history and the state of the executor.
	history *history.Node
	ready   bool   // the executor has sent its first snapshot
	boot    string // identifies the executor's current run
	calls   int    // the highest call ID seen
	// The accepted map holds the operations that the executor has acknowledged and that have no result yet. The
	// unacknowledged map holds the operations that were sent but not acknowledged. A value in the unacknowledged
	// map is true if the operation's result has already arrived.
	accepted       map[string]lrmd.Op // by transition key
	unacknowledged map[string]bool
	lastRequested  map[string]string                   // the key of each resource's last one-shot op other than notify
	unfinishedOps  map[string]lrmd.Op                  // one-shot operations without a result, sent or not, by transition key
	lastResults    map[string]map[string]resultSummary // the last results, by resource and operation
	erasedKeys     map[string]string                   // each resource's erased transition key, until the DC is told
	// The unanswered map holds the transition keys of the operations whose requests the executor never answered.
	// These operations are also in the accepted map, although the executor might never have received them.
	unanswered map[string]bool
	// The refusals map holds the reason why the executor refused an operation, indexed by transition key. A
	// refused operation stays in the accepted map until the operation is withdrawn.
	refusals map[string]error
	// The answers map holds the callbacks for requests to the executor. The writes map holds the
	// callbacks for CIB writes.
	answers map[step.Token]func(err error, callID int)
	writes  map[step.Token]func(v cib.Version, err error)
	agents  map[lrmd.Agent]*agent
	reloads map[string]heldReload // by resource
	// newFailures holds the resources that have just failed in an operation for which the DC was not waiting. The DC
	// might not know of these failures yet.
	newFailures map[string]bool

	// units is the list that was last sent to the executor with [step.SetUnits].
	units []string

	leaving bool
	// handedOver is set when another node has become the writer of this machine's history. This node then tells
	// the DC that the unfinished operations were not completed, and does not record them in the CIB.
	handedOver bool

	// mayWriteHistory reports whether this history may be written to the CIB now.
	mayWriteHistory func() bool
	// deferResult is called with each result, and returns true if it has kept the result to
	// record it later. afterRecord is called after a result was recorded. Both may be nil.
	deferResult func(lrmd.Result) bool
	afterRecord func(lrmd.Result)
}

// An agent holds the cached metadata of a resource agent.
type agent struct {
	asked   bool              // a request for the metadata has not been answered yet
	askedAt time.Duration     // when the metadata was last requested
	text    string            // the XML of meta, or "" if the last request failed
	meta    *history.Metadata // nil until the executor has answered
	held    []lrmd.Result     // results that wait for the metadata
}

func newMachine(c *view.Cluster, id roll.Machine, uuid, name string) *machine {
	l := &machine{
		Cluster: c, id: id, uuid: uuid, name: name, history: history.NewNode(uuid, name),
		accepted:       map[string]lrmd.Op{},
		unacknowledged: map[string]bool{},
		lastRequested:  map[string]string{},
		unfinishedOps:  map[string]lrmd.Op{}, unanswered: map[string]bool{}, refusals: map[string]error{},
		erasedKeys:  map[string]string{},
		lastResults: map[string]map[string]resultSummary{},
		answers:     map[step.Token]func(error, int){},
		writes:      map[step.Token]func(cib.Version, error){},
		agents:      map[lrmd.Agent]*agent{},
		reloads:     map[string]heldReload{},
		newFailures: map[string]bool{},
	}
	l.history.Policy = l.policyOf
	return l
}

type resultSummary struct {
	call   int
	exit   lrmd.ExitCode
	status lrmd.OpStatus
}

// storeResult stores a result from the executor, and reports whether the result
// differs from the previous result of the same operation.
func (l *machine) storeResult(res lrmd.Result) bool {
	rsc := res.Op.Resource
	if res.CallID <= 0 || res.Status == lrmd.StatusCancelled {
		return false
	}
	if l.lastResults[rsc] == nil {
		l.lastResults[rsc] = map[string]resultSummary{}
	}
	key, now := history.OpKey("", res.Op.Action, res.Op.Interval), resultSummary{res.CallID, res.ExitCode, res.Status}
	was := l.lastResults[rsc][key]
	l.lastResults[rsc][key] = now
	return was != now
}

func (l *machine) cancelOp(rsc, op string, every time.Duration, then func(error, int)) {
	t := l.NextToken()
	l.answers[t] = then
	l.Emit(step.CancelOp{On: l.on, Token: t, Resource: rsc, Action: op, Interval: every})
}

// keysIn returns the transition keys of all operations in a snapshot.
func keysIn(snap lrmd.Snapshot) map[string]bool {
	known := map[string]bool{}
	for _, op := range slices.Concat(snap.InFlight, snap.Recurring) {
		known[op.UserData] = true
	}
	for _, r := range snap.Results {
		known[r.Op.UserData] = true
	}
	return known
}

// targetRC returns the exit code that the DC expects of an operation. The default is success.
func targetRC(op lrmd.Op) int {
	key, _ := graph.ParseKey(op.UserData)
	return key.TargetRC
}

// machines returns this node, and the remote nodes with which it has a session.
func (l *Node) machines() []*machine {
	list := []*machine{l.machine}
	for _, name := range slices.Sorted(maps.Keys(l.remotes)) {
		if r := l.remotes[name]; r.live {
			list = append(list, r.machine)
		}
	}
	return list
}

func (l *Node) noteHolds(m roll.Machine, u hold.Update) {
	l.Roll.OnUpdate(m, u)
	l.arrivals.isDue = l.arrivals.isDue || slices.ContainsFunc(u.Holds, func(h hold.Hold) bool { return h.Role == hold.Incoming })
}
