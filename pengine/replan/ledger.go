// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan

import (
	"slices"
	"strconv"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/opdigest"
	"github.com/quorate/quorate/internal/activelist"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// A State is the progress of an action.
type State uint8

// The states of an action.
const (
	Waiting State = iota // not fired
	Running              // fired, with no result yet
	Done                 // completed successfully
	Failed
)

// A Ledger tracks the actions of one transition while it executes.
type Ledger struct {
	graph *graph.Graph
	acts  map[int]*trackedAction
	keys  map[graph.Key]int // the IDs of the fired actions, by transition key
	// unfinishedBySet counts the unfinished actions that are left over from earlier transitions. There
	// is one counter for each set of related resources.
	unfinishedBySet []int
}

type trackedAction struct {
	src   *graph.Action
	syn   *graph.Synapse
	state State
	key   graph.Key // the transition key with which the action was fired
	// previousEntry is the operation history entry that this action overwrites, or nil if there is
	// none.
	previousEntry *etree.Element
	// outcomeUnknown is true if the action's result had not arrived yet when [Ledger.Show] last prepared the
	// scheduler's input. The scheduler therefore did not see the result.
	outcomeUnknown bool
	set            int // 1-based index into Ledger.unfinishedBySet; 0 for an action of the current plan
}

// NewLedger returns a ledger for a graph in which no action has been fired.
func NewLedger(g *graph.Graph) *Ledger {
	l := &Ledger{graph: g, acts: make(map[int]*trackedAction, len(g.Synapses)), keys: map[graph.Key]int{}}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			l.acts[a.ID] = &trackedAction{src: a, syn: s}
		}
	}
	return l
}

// Fired records that the DC has fired an action, and stores the action's transition key. The cib
// argument is the DC's current copy of the CIB.
func (l *Ledger) Fired(id int, key graph.Key, cib *etree.Element) {
	a := l.acts[id]
	if a == nil || a.state != Waiting {
		return
	}
	a.state, a.key, a.outcomeUnknown = Running, key, true
	l.keys[key] = id
	if a.src.StartsLater() {
		a.state = Done // the transition does not wait for a monitor with a start delay
		return
	}
	if a.src.Kind == graph.RscOp {
		if e := document.ChildWith(historyOf(cib, a.src), "lrm_rsc_op", "id", recordID(a.src)); e != nil {
			a.previousEntry = document.Clone(e)
		}
	}
}

// Find looks up a fired action by its transition key and returns the action's ID. It also finds
// actions that an earlier transition fired.
func (l *Ledger) Find(key graph.Key) (id int, ok bool) {
	id, ok = l.keys[key]
	return id, ok
}

// Ended records the result of an action, and reports whether the DC must run the scheduler again. While a set of
// related resources has unfinished actions from an earlier transition, the plan contains no new actions for that set.
// Ended returns true when the last unfinished action of such a set ends, because the set's new actions can then be
// planned. If the action was never fired, Ended records it as failed.
func (l *Ledger) Ended(id int, failed bool) (again bool) {
	a := l.acts[id]
	if a == nil || a.state >= Done {
		return false
	}
	if failed || a.state == Waiting {
		a.state = Failed
	} else {
		a.state = Done
	}
	if a.set == 0 {
		return false
	}
	l.unfinishedBySet[a.set-1]--
	return l.unfinishedBySet[a.set-1] == 0
}

// State returns the state of the action with the given ID.
func (l *Ledger) State(id int) State {
	if a := l.acts[id]; a != nil {
		return a.state
	}
	return Waiting
}

// Show returns the CIB to use as the scheduler's input. It marks each running start as pending, and hides every
// other running action, as if that action had not begun. The returned CIB shares XML elements with the original
// CIB. The caller may serialize or clone the returned CIB, but must not use it in any other way.
func (l *Ledger) Show(cib *etree.Element) *etree.Element {
	var running []*trackedAction
	for _, s := range l.graph.Synapses {
		for _, src := range s.Actions {
			a := l.acts[src.ID]
			a.outcomeUnknown = a.state == Running
			if a.outcomeUnknown && src.Kind == graph.RscOp && src.Primitive != nil {
				running = append(running, a)
			}
		}
	}
	if len(running) == 0 {
		return cib
	}
	cib = copyForEditing(cib, running)
	for _, a := range running {
		if a.src.Operation == "start" {
			a.addPendingEntry(cib)
		} else {
			a.restoreHistoryEntry(cib)
			a.hideArrival(cib)
			a.markPromotion(cib)
		}
	}
	return cib
}

// copyForEditing returns a partial copy of the CIB, so that the caller can modify the history entries of running
// actions. Only the node_state elements of the nodes that take part in a running action are cloned. All other
// node_state elements and all other sections are shared with the original CIB.
func copyForEditing(cib *etree.Element, running []*trackedAction) *etree.Element {
	busy := map[string]bool{}
	for _, a := range running {
		busy[a.src.OnNode] = true
		if a.src.Operation == "migrate_to" {
			busy[a.migrationTarget()] = true
		}
	}
	root := shallowCopy(cib)
	for i, t := range root.Child {
		section, ok := t.(*etree.Element)
		if !ok || section.Tag != "status" {
			continue
		}
		section = shallowCopy(section)
		root.Child[i] = section
		for j, t := range section.Child {
			if state, ok := t.(*etree.Element); ok && busy[document.Get(state, "uname")] {
				section.Child[j] = document.Clone(state)
			}
		}
	}
	return root
}

func shallowCopy(e *etree.Element) *etree.Element {
	return &etree.Element{Space: e.Space, Tag: e.Tag, Attr: e.Attr, Child: slices.Clone(e.Child)}
}

// restoreHistoryEntry hides a running action from the scheduler. It replaces the action's pending
// history entry with the entry that was there before.
func (a *trackedAction) restoreHistoryEntry(cib *etree.Element) {
	h := historyOf(cib, a.src)
	e := document.ChildWith(h, "lrm_rsc_op", "id", recordID(a.src))
	if e == nil || document.Get(e, "op-status") != "-1" || keyOf(e) != a.key {
		return // the node has not written the pending record yet
	}
	at := e.Index()
	h.RemoveChildAt(at)
	if a.previousEntry != nil {
		h.InsertChildAt(at, document.Clone(a.previousEntry))
	} else if document.Child(h, "lrm_rsc_op") == nil {
		h.Parent().RemoveChild(h)
	}
}

// markPromotion shows the scheduler that a promotion is in progress, although [Ledger.Show]
// hides the promote action itself. It sets an attribute in the resource's history. The
// scheduler needs this information if the promoted role depends on a ticket with
// loss-policy=fence. If that ticket is lost, the node must be fenced without waiting for the
// promotion to end.
func (a *trackedAction) markPromotion(cib *etree.Element) {
	if h := historyOf(cib, a.src); h != nil && a.src.Operation == "promote" {
		document.Set(h, status.PromotingAttr, "true")
	}
}

// hideArrival keeps the scheduler from seeing how a running migrate_to affects the target node. The CIB has a list of
// possibly active resources for each node, and hideArrival removes the migrating resource from the target node's list.
// If the resource stayed on the list, the scheduler would plan to probe the target node first. The new plan could then
// not take over the running migration.
//
// Removing the resource from the list is safe even if the new plan does not continue the migration. In that case,
// the new plan waits for the result of the migrate_to. The scheduler then runs again, and sees the unmodified
// list.
func (a *trackedAction) hideArrival(cib *etree.Element) {
	if a.src.Operation != "migrate_to" {
		return
	}
	lrm := document.Child(document.ChildWith(document.Child(cib, "status"), "node_state", "uname", a.migrationTarget()), "lrm")
	list := activelist.Parse(document.Get(lrm, activelist.Attr))
	if at := slices.Index(list, activelist.Entry{ID: a.src.Primitive.ID}); at >= 0 {
		document.Set(lrm, activelist.Attr, activelist.Format(slices.Delete(list, at, at+1)))
	}
}

func (a *trackedAction) migrationTarget() string { return a.src.Attr("CRM_meta_migrate_target") }

// addPendingEntry records a start that is in progress as pending in the operation history. It does nothing if the
// node has already written the pending entry.
func (a *trackedAction) addPendingEntry(cib *etree.Element) {
	state := document.ChildWith(document.Child(cib, "status"), "node_state", "uname", a.src.OnNode)
	if state == nil {
		return
	}
	p := a.src.Primitive
	h := historyOf(cib, a.src)
	if h == nil {
		h = document.Add(child(child(state, "lrm", "id", document.ID(state)), "lrm_resources"), "lrm_resource", "id", p.ID)
		for _, at := range [][2]string{{"class", p.Class}, {"provider", p.Provider}, {"type", p.Type}} {
			if at[1] != "" {
				document.Set(h, at[0], at[1])
			}
		}
	}
	e := document.ChildWith(h, "lrm_rsc_op", "id", recordID(a.src))
	if e == nil {
		e = document.Add(h, "lrm_rsc_op", "id", recordID(a.src))
	}
	if keyOf(e) == a.key {
		return
	}
	sequence := lastSequence(h)
	e.Attr = e.Attr[:0]
	if sequence > 0 {
		// Give the pending entry a sequence number. Without one, an earlier failed start would be
		// mistaken for the result of this start.
		document.Set(e, status.SequenceAttr, strconv.Itoa(sequence+1))
	}
	for _, at := range [][2]string{
		{"id", recordID(a.src)},
		{"operation_key", a.src.OperationKey},
		{"operation", a.src.Operation},
		{"transition-key", a.key.String()},
		{"transition-magic", graph.Magic{OpStatus: -1, RC: 193, Key: a.key}.String()},
		{"on_node", a.src.OnNode},
		{"call-id", "-1"},
		{"rc-code", "193"},
		{"op-status", "-1"},
		{"interval", "0"},
		{"op-digest", opdigest.All(a.src.Parameters())},
	} {
		document.Set(e, at[0], at[1])
	}
	status.SetPrerequisites(e, a.src.Attr(status.PrerequisitesParam))
}

// lastSequence returns the highest sequence number in a resource's history, or 0 if it has none.
func lastSequence(history *etree.Element) int {
	last := 0
	for e := range document.Children(history, "lrm_rsc_op") {
		n, _ := strconv.Atoi(document.Get(e, status.SequenceAttr))
		last = max(last, n)
	}
	return last
}

func child(e *etree.Element, tag string, attrs ...string) *etree.Element {
	if c := document.Child(e, tag); c != nil {
		return c
	}
	return document.Add(e, tag, attrs...)
}

// historyOf returns the history of an action's resource on the action's node, or nil.
func historyOf(cib *etree.Element, a *graph.Action) *etree.Element {
	if a.Primitive == nil {
		return nil
	}
	state := document.ChildWith(document.Child(cib, "status"), "node_state", "uname", a.OnNode)
	return document.ChildWith(document.At(state, "lrm", "lrm_resources"), "lrm_resource", "id", a.Primitive.ID)
}

func keyOf(record *etree.Element) graph.Key {
	k, _ := graph.ParseKey(document.Get(record, "transition-key"))
	return k
}

// recordID returns the ID of the history entry that marks the action as pending.
func recordID(a *graph.Action) string {
	if a.Primitive == nil {
		return ""
	}
	interval, _ := strconv.ParseUint(a.Attr("CRM_meta_interval"), 10, 32)
	switch {
	case a.Operation == "migrate_to", a.Operation == "migrate_from", interval > 0:
		return graph.OpKey(a.Primitive.ID, a.Operation, uint(interval))
	}
	return a.Primitive.ID + "_last_0"
}
