// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/activelist"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// A Resource is the history of one resource on one node.
type Resource struct {
	ID    string
	Agent lrmd.Agent
	// Records holds the lrm_rsc_op elements by ID.
	Records map[string]*etree.Element
	// Started holds the instance attributes of the last start, which the stop must use
	// too. It is nil if the resource is not known to be running on this node.
	Started map[string]string
	// StartedBy is the agent that started the resource. Only that agent can stop it.
	StartedBy lrmd.Agent
	// Given holds the parameters of the last operation.
	Given map[string]string
	// The lock field is the time at which a shutdown locked the resource to this node, or "0" once the lock has ended.
	lock string
	// Recurring holds the recurring operations that the executor is running, by operation
	// key.
	Recurring map[string]lrmd.Op
	// probeInconclusive is true if the last probe failed, and its result suggests that the agent cannot work on this
	// node; see cannotRun. The flag is never set if the resource is known to have been started. The flag is cleared as
	// soon as any operation other than a stop is attempted.
	probeInconclusive bool
	needsProbe        bool  // see [Resource.NeedsProbe]
	node              *Node // the history that this resource belongs to
	// The probed field is true once any result has shown whether the resource is active.
	probed bool
	// The field latest holds up to two results; see [Node.UnrecoveredFailures]. The first is
	// the last result that shows the resource's state. The second is the result of the most
	// recent reload after that, if there was one.
	latest []lrmd.Result
	// The managed field is set if the cluster was in control of the resource when its history was erased.
	managed bool
	// sequenceFloor is the highest sequence number that was seen in the CIB.
	sequenceFloor int
	// overwrittenRecords saves each record that a pending record has replaced, so that the old record can be restored.
	// The map is keyed by record ID, and each list is oldest first.
	overwrittenRecords map[string][]*etree.Element
}

// Active reports whether the resource may be running, according to its last one-shot
// operation or a later monitor with role=Stopped.
func (r *Resource) Active() bool { return mayRun(r.Agent, r.Last()) || r.needsProbe || r.hasFinding() }

// HasIncompleteStop reports whether the last one-shot operation is a stop that is pending or has failed.
func (r *Resource) HasIncompleteStop() bool {
	last := r.Last()
	return document.Get(last, "operation") == "stop" && document.Get(last, "rc-code") != "0"
}

// MayRun is like [Resource.Active] for an <lrm_resource> element. It returns false if rsc is nil.
func MayRun(rsc *etree.Element) bool {
	last := Last(rsc)
	return mayRun(AgentOf(rsc), last) || hasFinding(last, document.Children(rsc, "lrm_rsc_op"), showsRunning)
}

// mayRun is like [Runs], but has a special case for remote connection resources. After a successful migrate_to, a
// connection resource counts as inactive on the node that it is migrating from.
func mayRun(agent lrmd.Agent, last *etree.Element) bool {
	return Runs(last) && (!agent.IsConnection() || !IsHandover(last))
}

// IsHandover reports whether a record shows a successful migrate_to.
func IsHandover(record *etree.Element) bool {
	return document.Get(record, "operation") == "migrate_to" && document.Get(record, "rc-code") == "0"
}

// Probed reports whether the history is based on a probe, or on another result that shows the state
// of the resource. It returns false if r is nil.
func (r *Resource) Probed() bool { return r != nil && r.probed }

// Last returns the record of the last one-shot operation, or nil.
func (r *Resource) Last() *etree.Element {
	return status.NewestOp(r.Records[r.ID+"_last_0"], r.Records[r.ID+"_migrate_to_0"], r.Records[r.ID+"_migrate_from_0"])
}

// Last returns the record of the last one-shot operation in an <lrm_resource> element, or
// nil. See also [Resource.Last].
func Last(rsc *etree.Element) *etree.Element { return status.LastOp(rsc) }

// Runs reports whether a resource may be running, given the record of its last one-shot
// operation. It returns false if there is no record, and true after an inconclusive probe. It
// also returns true after a successful migrate_to. The resource might still be on the source
// node at that point, because some agents do all the work of a migration in migrate_from.
func Runs(last *etree.Element) bool {
	if last == nil {
		return false
	}
	rc := document.Get(last, "rc-code")
	switch document.Get(last, "operation") {
	case "stop":
		return rc != "0" && document.Get(last, "known-active") != "false"
	case "monitor":
		// A pending reload and a pending probe are both recorded as monitors. The expected exit code tells them apart:
		// only a reload expects success. A pending reload means that the resource is running.
		key, err := graph.ParseKey(document.Get(last, "transition-key"))
		return !showsNotRunning(last) || IsPending(last) && err == nil && key.TargetRC == int(outcome.OK)
	}
	return true
}

// showsNotRunning reports whether the resource counts as stopped according to the record of a probe. It does if the
// agent reported one of [stoppedExitCodes], if the agent is not installed, or if the probe is still pending.
func showsNotRunning(probe *etree.Element) bool {
	opStatus, _ := strconv.Atoi(document.Get(probe, "op-status"))
	switch outcome.Status(opStatus) {
	case outcome.Pending, outcome.NoAgent:
		return true
	case outcome.Done:
		return slices.Contains(stoppedExitCodes, status.ExitCodeOf(probe))
	}
	return false
}

// stoppedExitCodes lists the exit codes of a probe that the scheduler reads as "stopped". The scheduler plans no stop
// after such a probe.
var stoppedExitCodes = []lrmd.ExitCode{outcome.NotRunning, outcome.NotInstalled, outcome.InvalidParam}

// A Node is the operation history of this node.
type Node struct {
	// Policy returns the on-fail policy of an operation. If two monitors fail, their policies determine which
	// failure is stored in the last_failure record. The policies also determine which failures are ignored. If
	// Policy is nil, the later failure is stored, and no failure is ignored.
	Policy PolicyFunc

	uuid, name string
	resources  map[string]*Resource
	// The unconfirmed map holds the resources that were active when their history was dropped.
	unconfirmed map[string]*Resource
	// instances mirrors the executor's list of resources that may be active. [Node.Forget] does not
	// change this field.
	instances lrmd.Instances
	// The arriving set holds the resources that a live migration may bring to this node. See [Node.ExpectArrival].
	arriving lrmd.Instances
}

// NewNode creates an empty history.
func NewNode(uuid, name string) *Node {
	return &Node{
		uuid: uuid, name: name,
		resources: map[string]*Resource{}, unconfirmed: map[string]*Resource{}, instances: lrmd.Instances{},
		arriving: lrmd.Instances{},
	}
}

// Resource returns the history of a resource, or nil if there is none.
func (n *Node) Resource(id string) *Resource { return n.resources[id] }

// Resources returns all resources, sorted by ID.
func (n *Node) Resources() []*Resource {
	list := make([]*Resource, 0, len(n.resources))
	for _, id := range slices.Sorted(maps.Keys(n.resources)) {
		list = append(list, n.resources[id])
	}
	return list
}

// ForgetRecord deletes one record of a resource.
func (n *Node) ForgetRecord(rsc, id string) {
	if r := n.resources[rsc]; r != nil {
		r.deleteRecord(id)
	}
}

// Know returns the history of a resource, creating it if necessary, and sets its agent.
func (n *Node) Know(id string, a lrmd.Agent) *Resource {
	r := n.resources[id]
	if r == nil {
		r = &Resource{ID: id, Records: map[string]*etree.Element{}, Recurring: map[string]lrmd.Op{}, node: n}
		n.resources[id] = r
	}
	r.Agent = a
	n.copyInstance(r)
	return r
}

// Add adds a result to the history and returns the records to write to the CIB.
func (n *Node) Add(res lrmd.Result, origin Origin, meta *Metadata) []*etree.Element {
	op := res.Op
	r := n.Know(op.Resource, op.Agent)
	records := Records(res, n.name, origin, meta)
	r.markIfNeverActive(res, records)
	r.annotate(res, records, n.unconfirmed[op.Resource], n.instances.For(op).Promoted)
	n.keepWorseFailure(r, records[0])
	records = append(r.displacedBy(records[0]), records...)
	r.Given = op.Params
	n.instances.Observe(res)
	n.copyInstance(r)
	if res.Status != lrmd.StatusPending && res.ShowsActive() {
		delete(n.arriving, op.Resource)
	} else if _, ok := n.arriving[op.Resource]; ok && op.Action == "stop" && res.Status == lrmd.StatusDone && res.ExitCode == outcome.OK {
		n.arriving[op.Resource] = lrmd.Instance{Resource: op.Resource}
	}
	for _, e := range records {
		r.store(e)
	}
	if r.lock != "" && r.Active() {
		r.lock = "0" // Even a pending start ends the lock, because the resource may be active from then on.
	}
	if res.Status == lrmd.StatusPending {
		return records
	}
	r.remember(res)
	if op.ShowsState() {
		r.probed, r.needsProbe = true, false
		n.DropUnconfirmed(op.Resource)
	}
	ok := res.Status == lrmd.StatusDone && res.ExitCode == 0
	if lock := op.Params[lockParam]; lock != "" && !r.Active() {
		r.lock = lock
	} else if r.lock != "" {
		r.lock = "0"
	}
	key := OpKey(op.Resource, op.Action, op.Interval)
	switch {
	case op.Interval > 0:
		r.Recurring[key] = op
	case op.Action == "stop" && ok:
		clear(r.Recurring)
	}
	return records
}

// markIfNeverActive tracks whether the resource was ever seen active on this node. If a stop
// fails for a resource that was never seen active, it marks the stop's records with
// known-active=false. The scheduler then does not fence the node.
func (r *Resource) markIfNeverActive(res lrmd.Result, records []*etree.Element) {
	ok := res.Status == lrmd.StatusDone
	switch pending := res.Status == lrmd.StatusPending; {
	case res.Op.Action == "monitor" && res.Op.Interval == 0:
		if !pending {
			r.probeInconclusive = cannotRun(res) && r.StartedBy == lrmd.Agent{}
		}
	case res.Op.Action != "stop":
		r.probeInconclusive = false
	case res.Status == lrmd.StatusTimeout: // a stop that hangs suggests that something is running
	case r.probeInconclusive && !pending && (!ok || res.ExitCode != 0):
		for _, e := range records {
			document.Set(e, "known-active", "false")
		}
	}
}

// cannotRun reports whether a probe's result suggests that the agent cannot work on this
// node. It returns false for a probe that timed out or was lost, because the resource may
// be hung.
func cannotRun(probe lrmd.Result) bool {
	switch probe.Status {
	case lrmd.StatusDone:
		return !probe.ExitCode.ShowsRunning() && probe.ExitCode != outcome.NotRunning
	case lrmd.StatusError:
		return probe.ExitCode != outcome.GenericError
	}
	return probe.Status != lrmd.StatusTimeout && probe.Status != lrmd.StatusNotConnected
}

// IsPending reports whether a record describes an operation that has no result yet.
func IsPending(record *etree.Element) bool { return document.Get(record, "op-status") == "-1" }

// MayBePromoted reports whether a resource may be promoted, given the record of its last
// one-shot operation.
func MayBePromoted(last *etree.Element) bool {
	if status.Annotation(last, status.RoleAttr) == status.RolePromoted.String() {
		return true
	}
	switch document.Get(last, "operation") {
	case "promote":
		return true
	case "demote":
		return !status.ExitCodeOf(last).EndsPromotion()
	case "monitor":
		return status.ExitCodeOf(last).ShowsPromoted()
	}
	return false
}

// Restore rebuilds the history from a snapshot of the executor. Operations that are still
// running become pending records.
//
// If the CIB has a record with the same transition key and call ID, Restore keeps that record. The reason is that the
// record's digests cannot be recomputed without the agent's metadata.
func (n *Node) Restore(snap lrmd.Snapshot, state *etree.Element) {
	old := n.recorded(state)
	for id := range n.resources {
		n.Forget(id)
	}
	snap.Instances = slices.Clone(snap.Instances)
	for at, i := range snap.Instances {
		// The executor does not know the role of a service that it knows only by name, for example from a journal of
		// release 70c3bf3. Take the role of such a service from the CIB.
		if !i.Known() && MayBePromoted(old[i.Resource+"_last_0"]) {
			snap.Instances[at].Promoted = true
		}
	}
	results := slices.Clone(snap.Results)
	slices.SortStableFunc(results, func(a, b lrmd.Result) int { return a.CallID - b.CallID })
	n.instances.Merge(snap.Instances...) // the records of failed stops depend on the instances
	for _, res := range results {
		n.restoreResult(res, old)
	}
	n.instances.Merge(snap.Instances...) // merge again, because the snapshot's instances are newer than its results
	// Add running operations last, so that their pending records replace the previous
	// results, which may no longer be true.
	for _, op := range snap.InFlight {
		if op.Interval == 0 && op.Action != "notify" {
			n.restoreResult(Pending(op, time.Time{}), old)
		}
	}
	// A recurring operation that has not run yet needs a record too, or the scheduler could not cancel it.
	for _, op := range snap.Recurring {
		if !slices.ContainsFunc(results, func(res lrmd.Result) bool { return res.Op.UserData == op.UserData }) {
			n.restoreResult(Pending(op, time.Time{}), old)
		}
	}
	for _, r := range n.resources {
		n.copyInstance(r)
		clear(r.Recurring)
	}
	for _, op := range snap.Recurring {
		r := n.Know(op.Resource, op.Agent)
		r.Recurring[OpKey(op.Resource, op.Action, op.Interval)] = op
	}
	for _, r := range n.resources {
		r.dropStaleMonitors()
	}
	n.KeepLocks(state)
	n.DropClearedFailures(state)
	n.KeepMonitorFailures(state)
}

// restoreResult adds an operation result to the history. The argument "old" holds the records
// that are already in the CIB. If an old record describes the same execution, restoreResult
// prefers it to the newly built record. However, the new record wins if it contains the
// promoted role or the start parameters and the old record does not. Records that release 70c3bf3
// wrote lack both.
func (n *Node) restoreResult(res lrmd.Result, old map[string]*etree.Element) {
	if res.Status == lrmd.StatusCancelled {
		return
	}
	for _, e := range n.Add(res, OriginRefresh, nil) {
		was := old[document.ID(e)]
		if was == nil || !sameRun(was, e) {
			continue
		}
		knowsMore := MayBePromoted(e) && !MayBePromoted(was) || status.StartedWith(e) != nil && status.StartedWith(was) == nil
		if !knowsMore {
			n.resources[res.Op.Resource].Records[document.ID(e)] = document.Clone(was)
		}
	}
}

// KeepLocks copies the shutdown locks from a node_state element into the history.
func (n *Node) KeepLocks(state *etree.Element) {
	for e := range document.All(state, "lrm_resource") {
		if Locked(e) && n.resources[document.ID(e)] == nil {
			n.Know(document.ID(e), AgentOf(e)).lock = document.Get(e, "shutdown-lock")
		}
	}
}

// Locked reports whether an <lrm_resource> element has a shutdown lock.
func Locked(rsc *etree.Element) bool {
	return strings.TrimLeft(document.Get(rsc, "shutdown-lock"), "0") != ""
}

// AgentOf returns the agent of an <lrm_resource> element.
func AgentOf(rsc *etree.Element) lrmd.Agent {
	return lrmd.Agent{Class: document.Get(rsc, "class"), Provider: document.Get(rsc, "provider"), Type: document.Get(rsc, "type")}
}

// Container returns the ID of the resource's container, or "" if it has none.
func (r *Resource) Container() string { return r.Given["CRM_meta_container"] }

// dropStaleMonitors deletes the records of the recurring operations that the executor has stopped running. The
// scheduler then schedules those operations again.
func (r *Resource) dropStaleMonitors() {
	if failure := r.Records[r.failureID()]; status.HistoryInterval(failure) > 0 && !r.isOfRunningMonitor(failure) {
		r.EndMonitor(document.Get(failure, "operation_key"))
	}
	for id, e := range r.Records {
		iv := document.Get(e, "interval")
		if iv == "" || iv == "0" || strings.HasSuffix(id, "_last_failure_0") {
			continue
		}
		if _, repeats := r.Recurring[document.Get(e, "operation_key")]; !repeats {
			delete(r.Records, id)
		}
	}
}

func (n *Node) recorded(state *etree.Element) map[string]*etree.Element {
	m := map[string]*etree.Element{}
	if state == nil {
		return m
	}
	for e := range document.All(state, "lrm_rsc_op") {
		m[document.ID(e)] = e
	}
	return m
}

func sameRun(a, b *etree.Element) bool {
	return document.Get(a, "transition-key") == document.Get(b, "transition-key") &&
		document.Get(a, "call-id") == document.Get(b, "call-id") &&
		document.Get(a, "rc-code") == document.Get(b, "rc-code")
}

// LRM builds the whole <lrm> element of the node.
func (n *Node) LRM() *etree.Element {
	lrm := document.New("lrm", "id", n.uuid)
	if active := n.ActiveList(); active != "" {
		document.Set(lrm, activelist.Attr, active)
	}
	list := document.Add(lrm, "lrm_resources")
	for _, r := range n.Resources() {
		if len(r.Records) == 0 && r.lock == "" {
			continue
		}
		list.AddChild(r.Element())
	}
	return lrm
}

// Element builds the whole <lrm_resource> element of the resource.
func (r *Resource) Element() *etree.Element {
	e := document.New("lrm_resource", agentAttrs(r)...)
	for _, id := range slices.Sorted(maps.Keys(r.Records)) {
		rec := document.Clone(r.Records[id])
		document.Set(rec, "crm-debug-origin", string(OriginRefresh))
		e.AddChild(rec)
	}
	return e
}

// Update builds the node_state fragment that writes records of one resource to the CIB.
func (n *Node) Update(rsc string, records []*etree.Element, origin Origin) *etree.Element {
	r := n.resources[rsc]
	state := document.New("node_state", "id", n.uuid, "uname", n.name, "crm-debug-origin", string(origin))
	lrm := document.Add(state, "lrm", "id", n.uuid)
	e := document.Add(document.Add(lrm, "lrm_resources"), "lrm_resource", agentAttrs(r)...)
	for _, rec := range records {
		e.AddChild(document.Clone(rec))
	}
	return state
}

func agentAttrs(r *Resource) []string {
	attrs := []string{"id", r.ID, "type", r.Agent.Type, "class", r.Agent.Class}
	for _, a := range [][]string{{"provider", r.Agent.Provider}, {"container", r.Container()}, {"shutdown-lock", r.lock}} {
		if a[1] != "" {
			attrs = append(attrs, a...)
		}
	}
	return attrs
}

// MadeUpFailure returns the result that `crm_resource --fail` injects: a failed monitor
// that belongs to no transition.
func MadeUpFailure(rsc string, a lrmd.Agent, params map[string]string, call int, now time.Time, uuid string) lrmd.Result {
	return lrmd.Result{
		Op: lrmd.Op{
			Resource: rsc, Agent: a, Action: "asyncmon", Params: params,
			UserData: graph.Key{ActionID: call, TransitionID: -1, UUID: uuid}.String(),
		},
		CallID: call, ExitCode: 1, Status: lrmd.StatusDone, ExitReason: "Simulated failure", Started: now, Ended: now,
	}
}
