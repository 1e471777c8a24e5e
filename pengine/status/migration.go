// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// historyID returns the ID under which the nodes record the entry's resource. For an instance of
// an anonymous clone, that ID has no instance number.
func (h *entry) historyID() string { return document.ID(h.xml.Parent()) }

// findUniqueOp returns the history entry for a task of a resource on a node. Several entries can
// match, for example for recurring monitors. The result is then nil, because there is no way to
// tell which entry is reliable. Two optional arguments narrow the search. A non-empty peer names
// the other node of a migration. A non-negative wantExit is the exit code with which the operation
// must have completed.
func (c *Cluster) findUniqueOp(rsc, task, node, peer string, wantExit ExitCode) *etree.Element {
	var only *etree.Element
	for op := range document.Children(c.History(node, rsc), "lrm_rsc_op") {
		if document.Get(op, "operation") != task {
			continue
		}
		if peer != "" && (task == "migrate_to" && document.Get(op, "migrate_target") != peer ||
			task == "migrate_from" && document.Get(op, "migrate_source") != peer) {
			continue
		}
		if only != nil {
			return nil
		}
		only = op
	}
	if only != nil && wantExit >= 0 &&
		(ExitCode(intAttr(only, "rc-code", 1)) != wantExit || ExecStatus(intAttr(only, "op-status", 4)) != ExecDone) {
		return nil
	}
	return only
}

// isUnknownOn reports whether the resource has no completed operation in the node's history.
func (h *entry) isUnknownOn(node string) bool {
	for op := range document.Children(h.c.History(node, h.historyID()), "lrm_rsc_op") {
		if rc, has := document.Lookup(op, "rc-code"); has && rc != "193" {
			return false
		}
	}
	return true
}

func (h *entry) stoppedAfter(node string, op *etree.Element) bool {
	m := h.c.findUniqueOp(h.historyID(), "monitor", node, "", ExitNotRunning)
	return m != nil && NewerOp(m, op) > 0
}

// changedAfter reports whether the resource's history on a node has a start, stop or migration that
// is newer than the history entry op.
func (h *entry) changedAfter(node string, op *etree.Element) bool {
	for o := range document.Children(h.c.History(node, h.historyID()), "lrm_rsc_op") {
		if o != op && changesState(o) && NewerOp(o, op) > 0 {
			return true
		}
	}
	return false
}

// hasChangeAfter reports whether the history that contains op has a newer start, stop or migration. It ignores the
// entry "except", which may be nil.
func hasChangeAfter(op, except *etree.Element) bool {
	return slices.ContainsFunc(historyEntries(op.Parent()), func(o *etree.Element) bool {
		return o != op && o != except && changesState(o) && (isPendingEntry(o) || NewerOp(o, op) > 0)
	})
}

func (h *entry) newerStateAfterMigrate(node string, to, from *etree.Element) bool {
	op := from
	if op == nil {
		op = to
	}
	if op != to && to != nil && strings.EqualFold(node, document.Get(op, "migrate_source")) {
		op = to
	}
	return op != nil && (h.changedAfter(node, op) || h.stoppedAfter(node, op))
}

// migrationNodes returns the source and target nodes named in a migration's history entry. It also
// checks that the right node recorded the entry. Pass "migrate_source" for a migrate_to entry, which
// only the source may record, and "migrate_target" for a migrate_from entry.
func (h *entry) migrationNodes(mine string) (source, target string, ok bool) {
	source, ok1 := document.Lookup(h.xml, "migrate_source")
	target, ok2 := document.Lookup(h.xml, "migrate_target")
	if !ok1 || !ok2 {
		h.c.errorf("ignoring resource history entry %s without migrate_source and migrate_target", h.id)
		return "", "", false
	}
	if !strings.EqualFold(document.Get(h.xml, mine), h.n.Name) {
		h.c.errorf("ignoring resource history entry %s because its %s is not %s", h.id, mine, h.n.Name)
		return "", "", false
	}
	return source, target, true
}

// findMigrateFrom returns the migrate_from history entry that belongs to the same migration as this
// migrate_to entry, or nil. The target may still have a migrate_from entry from an earlier
// migration between the same nodes. Such an entry is ignored.
//
// A migrate_from entry normally names its migrate_to. If it does not, the pairing is inferred from
// the order of the entries, which may depend on the clocks of both nodes.
func (h *entry) findMigrateFrom(source, target string, done ExitCode) *etree.Element {
	from := h.c.findUniqueOp(h.historyID(), "migrate_from", target, source, done)
	if belongs, known := BelongsToMigration(from, document.Get(h.xml, "transition-key")); known {
		if !belongs {
			return nil
		}
		return from
	}
	if from == nil || h.followsMigration(target, from) {
		return nil
	}
	if h.changedAfter(source, h.xml) {
		return from
	}
	if order, known := compareTransitions(from, h.xml); known {
		if order < 0 {
			return nil
		}
		return from
	}
	if !h.isRecordedByQuorate() && NewerOp(from, h.xml) > 0 {
		return from
	}
	if sameTransition(from, h.xml) || !h.changedAfter(target, from) {
		return from
	}
	// The migrate_from entry belongs to an earlier migration: the resource has left the target
	// since then, and the source has done nothing since its migrate_to. Treat the current migration
	// as unfinished. At worst, that causes one extra stop.
	return nil
}

// followsMigration reports whether this migrate_to is newer than the given migrate_from entry, which then belongs to
// an earlier migration. Entries from different DCs are compared by timestamp. Clocks can differ, so the target must in
// that case also have started, stopped or migrated the resource since its migrate_from. For compatibility, the result
// is always false for an entry that comes from Pacemaker.
func (h *entry) followsMigration(target string, from *etree.Element) bool {
	if !h.isRecordedByQuorate() || sameTransition(from, h.xml) || NewerOp(from, h.xml) >= 0 {
		return false
	}
	_, known := compareTransitions(from, h.xml)
	return known || h.changedAfter(target, from)
}

// hasTargetActed reports whether the migration's target node has run an operation on the resource
// after this migrate_to. In that case, the target's own history shows whether the resource is
// active there.
func (h *entry) hasTargetActed(source, target string, from *etree.Element) bool {
	if from == nil && !h.changedAfter(source, h.xml) && h.isRecordedByQuorate() {
		// Order the entries by transition, because their timestamps come from two different clocks.
		// If the order is unknown, assume that the target has not acted. That costs only an extra
		// stop on the target, and the resource has to be stopped on the source anyway.
		for op := range document.Children(h.c.History(target, h.historyID()), "lrm_rsc_op") {
			if order, known := compareTransitions(op, h.xml); known && order > 0 && changesState(op) {
				return true
			}
		}
		return false
	}
	return h.newerStateAfterMigrate(target, h.xml, from)
}

func (h *entry) isRecordedByQuorate() bool { return document.Get(h.xml, SequenceAttr) != "" }

// changesState reports whether an entry is a start, stop or migration. A promotion or demotion stands for the start
// whose entry it has replaced. For compatibility, that does not apply to an entry that comes from Pacemaker.
func changesState(op *etree.Element) bool {
	switch document.Get(op, "operation") {
	case "start", "stop", "migrate_to", "migrate_from":
		return true
	case "promote", "demote":
		return document.Get(op, SequenceAttr) != ""
	}
	return false
}

// A pendingMigration is an unfinished migration to a remote or guest node. It is saved for later
// processing, because whether the target is online becomes known only after the source's
// history has been read.
type pendingMigration struct {
	resource *Resource
	target   *Node
	// ifDeparting is set if the resource needs a stop on the target only in case that node is shutting down.
	ifDeparting bool
}

func (h *entry) isUnreadRemote(target *Node) bool {
	return target != nil && target.Remote && !target.unpacked && h.isRecordedByQuorate()
}

// stopOnMigrationTargets stops resources on the remote nodes that an unfinished migration may
// have reached.
func (c *Cluster) stopOnMigrationTargets() {
	for _, a := range c.pendingMigrations {
		if a.ifDeparting && (!a.target.Online || !a.target.Shutdown) {
			continue
		}
		if a.target.Online || a.target.Unclean && !a.target.RemoteAbsent {
			c.requestStop(a.resource, a.target)
		}
	}
}

// recoverFailedMigrations handles the resources whose migrate_to has failed. It marks each as failed until the
// resource has been stopped on the migration's target. Call it after all histories have been read, because reading a
// stop on the source would clear the mark. It leaves a resource alone if some node's own history shows it as active.
func (c *Cluster) recoverFailedMigrations() {
	for _, r := range c.failedMigrations {
		if r.Role <= RoleStopped && c.IsRunByQuorate() {
			r.setActive()
			r.Set(Failed | StopIfFailed)
		}
	}
}

// isAbsentTarget reports whether the target of an unfinished migration is a cluster node that has left and may still run
// the resource. A clean shutdown does not prove that the resource is stopped, because the node did not know about the
// resource. A node without a history has already been fenced.
func (c *Cluster) isAbsentTarget(target *Node) bool {
	if target == nil || target.Remote || target.Online || !c.Options.FencingEnabled {
		return false
	}
	return document.Child(document.ChildWith(c.statusXML, "node_state", "uname", target.Name), "lrm") != nil
}

// fenceAbsentTarget fences an offline cluster node if a migration may have brought a resource to it. If the node is in
// maintenance, the resource counts as active there instead, which makes it unmanaged.
func (c *Cluster) fenceAbsentTarget(r *Resource, target *Node) {
	switch {
	case !c.isAbsentTarget(target):
	case target.Maintenance:
		c.addRunning(r, target, false)
		c.heldMigrations = append(c.heldMigrations, r)
	case r.Is(Managed):
		c.FenceNode(target, r.ID+" may have migrated there", false)
	}
}

// fenceUnprobedTargets handles the offline targets of interrupted migrations. It finds them in
// [UnprobedMigrationsAttr], because the source node's history of the migration has been erased. It also marks the
// resources in heldMigrations as active, so call it after all histories have been read.
func (c *Cluster) fenceUnprobedTargets() {
	for state := range document.Children(c.statusXML, "node_state") {
		for pair := range strings.FieldsSeq(document.Get(state, UnprobedMigrationsAttr)) {
			id, name, _ := strings.Cut(pair, "=")
			r, target := c.FindResource(StripInstance(id), MatchBasename), c.FindNode(name)
			if r != nil && c.isAbsentTarget(target) && target.Maintenance {
				r = c.resourceOfHistory(target, id) // Only the clone instance that has migrated counts as active there.
			}
			if r != nil {
				c.fenceAbsentTarget(r, target)
			}
		}
	}
	for _, r := range c.heldMigrations {
		if r.Role < RoleStarted {
			r.setActive()
		}
	}
}

// handlePendingMigrateTo handles a pending migrate_to, during which the resource may become
// active on the target at any time.
func (h *entry) handlePendingMigrateTo() {
	target := h.c.FindNode(document.Get(h.xml, "migrate_target"))
	switch {
	case target == nil:
	case h.n.Unclean && h.r.Is(IsConnection) && h.isRecordedByQuorate():
		// A connection's migrate_to does nothing on the target. A stop there would end the connection that has taken over.
	case h.n.Unclean && h.isUnreadRemote(target):
		h.r.FailedSource, h.r.FailedTarget = h.n, target
		h.c.pendingMigrations = append(h.c.pendingMigrations, pendingMigration{resource: h.r, target: target})
	case h.n.Unclean:
		h.c.requestStop(h.r, target)
		h.n.MigratingTo = append(h.n.MigratingTo, target)
	case h.n.Online:
		target.MigrationPending = true
	}
}

// handleMigrateToSuccess determines the state of a migration whose migrate_to has succeeded.
func (h *entry) handleMigrateToSuccess() {
	source, target, ok := h.migrationNodes("migrate_source")
	if !ok {
		return
	}
	c, r := h.c, h.r
	sourceNewer := h.changedAfter(source, h.xml)
	if sourceNewer && h.isNamedOn(target) {
		return // both nodes have run newer operations, so their own histories show the resource's state
	}
	rc, status := ExitOK, ExecPending
	from := h.findMigrateFrom(source, target, -1)
	if from != nil {
		if sourceNewer {
			return
		}
		rc, status = ExitCode(intAttr(from, "rc-code", 0)), ExecStatus(intAttr(from, "op-status", -1))
	}
	targetNewer := h.hasTargetActed(source, target, from)
	if sourceNewer && targetNewer || from == nil && h.isMigrationObsolete(source, target, targetNewer) {
		return
	}
	if rc == ExitOK && status == ExecDone {
		h.leaveSource()
		return
	}
	r.Role = RoleStarted
	t := c.FindNode(target)
	// If the source has run a newer operation, the migration is over. In that case, a target without a
	// history needs no special handling and is simply probed.
	if !targetNewer && h.isUnreadRemote(t) && (!sourceNewer || !h.isUnknownOn(target)) {
		c.pendingMigrations = append(c.pendingMigrations, pendingMigration{resource: r, target: t})
	}
	if !targetNewer && (!sourceNewer || !h.isUnknownOn(target)) && h.isRecordedByQuorate() {
		c.fenceAbsentTarget(r, t)
	}
	activeOnTarget := !targetNewer && t != nil && t.Online
	if status != ExecPending {
		if activeOnTarget {
			c.addRunning(r, t, true)
		} else {
			r.Set(Failed | StopIfFailed)
			r.Clear(Migratable)
		}
		return
	}
	if t != nil && t.Online && h.isUnknownOn(target) {
		// The resource has left the source, and its state on the target is unknown, so schedule a recovery. This does
		// not disturb a resource that has arrived safely. The probe on the target would find it and abort the
		// transition before the resource is stopped.
		if from == nil && !sourceNewer && h.isRecordedByQuorate() {
			r.Set(Failed | StopIfFailed)
			r.Clear(Migratable)
			h.stopOnDepartingTarget(t)
		}
		return
	}
	if activeOnTarget {
		c.addRunning(r, t, false)
		r.HandedFrom, r.HandedTo = h.n, t
		if h.n.Online {
			r.MigrationTarget, r.MigrationSource = t, h.n
		}
	} else if !sourceNewer {
		r.Set(Failed | StopIfFailed)
		r.Clear(Migratable)
	}
}

// isOnlyMigrating reports whether a resource's only active nodes are the source and target of a half-finished
// migration. Only one copy is really running in that case, so the multiple-active policy does not apply. Pacemaker
// applies the policy anyway, so the result is always false for a CIB that comes from Pacemaker.
func (c *Cluster) isOnlyMigrating(r *Resource) bool {
	isThird := func(n *Node) bool { return n != r.MigrationSource && n != r.MigrationTarget }
	return !slices.ContainsFunc(r.ActiveOn, isThird) && c.IsRunByQuorate()
}

// wasLostAfterMigration reports whether an unclean node was lost during the cleanup stop that follows a successful
// migration, so that the resource no longer runs there. The node's sorted history must end with that pending stop.
//
// A pending stop overwrites any earlier start in the history, so it could hide that the resource came back to the
// node after migrating away. Either of two facts rules that out. The first is that the stop, the migrate_to and the
// migrate_from all belong to one transition. The second is that the resource has been running on the target ever
// since the migration. That second fact is not accepted for a clone, whose instances share one history, or for a
// resource that may start without waiting for fencing.
func (c *Cluster) wasLostAfterMigration(r *Resource, n *Node, ops []*etree.Element) bool {
	if !n.Unclean || len(ops) == 0 {
		return false
	}
	stop := ops[len(ops)-1]
	if !isPendingEntry(stop) || document.Get(stop, "operation") != "stop" || !c.IsRunByQuorate() {
		return false
	}
	id := document.ID(stop.Parent())
	to := c.findUniqueOp(id, "migrate_to", n.Name, "", ExitOK)
	if to == nil {
		return false
	}
	from := c.findUniqueOp(id, "migrate_from", document.Get(to, "migrate_target"), n.Name, ExitOK)
	if from == nil {
		return false
	}
	if sameTransition(to, stop) && sameTransition(from, to) {
		return true
	}
	isExclusive := r.Is(NeedsFencing) && c.Options.FencingEnabled && r.Top(false).Variant != Clone
	return isExclusive && !hasChangeAfter(from, nil) && !hasChangeAfter(to, stop)
}

// leaveSource updates the source node after both migrate_to and migrate_from have succeeded. Normally the source
// still needs a cleanup stop. If the source has shut down, the stop is skipped, so that the node is not fenced, and
// the resource's history on the source is deleted. If that history were kept, the migration would look unfinished as
// soon as the target's history was erased.
func (h *entry) leaveSource() {
	r, n := h.r, h.n
	r.Role = RoleStopped
	if !n.Online && !n.Unclean && n.Expected == "down" && h.isRecordedByQuorate() && h.isLatest() {
		h.c.addIntent(Intent{Kind: IntentDeleteHistory, Rsc: r, Node: n})
		return
	}
	r.DanglingMigrations = append([]*Node{n}, r.DanglingMigrations...)
	if h.isRecordedByQuorate() {
		target := h.c.FindNode(document.Get(h.xml, "migrate_target"))
		h.c.arrivals = append(h.c.arrivals, arrival{r: r, source: n, target: target})
	}
}

// isLatest reports whether the resource's history on the node has no newer entry of any kind.
func (h *entry) isLatest() bool {
	for op := range document.Children(h.xml.Parent(), "lrm_rsc_op") {
		if NewerOp(op, h.xml) > 0 {
			return false
		}
	}
	return true
}

// MayStillMigrate reports whether a failed migrate_to could still move the resource to its target, because the agent
// or a hypervisor may still be working on it. That remains possible until a later operation on the source establishes
// the resource's state. A pending or failed stop is not enough. The migrate_to entry may be nil.
//
// The history argument is the <lrm_resource> element that contains the entry. It must be passed explicitly, because
// parent pointers are unreliable in the controller's CIB (see [document.Draft]).
func MayStillMigrate(history, to *etree.Element) bool {
	if to == nil || ExitCode(intAttr(to, "rc-code", 1)) == ExitOK {
		return false
	}
	return !slices.ContainsFunc(historyEntries(history), func(op *etree.Element) bool {
		return endsMigration(op) && (isPendingEntry(op) || NewerOp(op, to) > 0)
	})
}

// endsMigration reports whether an entry on the source of an earlier migration proves that the migration is over.
func endsMigration(op *etree.Element) bool {
	rc := ExitCode(intAttr(op, "rc-code", 1))
	switch document.Get(op, "operation") {
	case "start", "migrate_from", "promote", "demote":
		return true
	case "stop":
		return rc == ExitOK
	case "monitor":
		return rc == ExitOK || rc == ExitNotRunning || rc == ExitPromoted
	}
	return false
}

func (h *entry) handleMigrateToFailure() {
	source, target, ok := h.migrationNodes("migrate_source")
	if !ok {
		return
	}
	r := h.r
	r.Role = RoleStarted
	from := h.findMigrateFrom(source, target, ExitOK)
	t, known := h.c.FindNode(target), !h.isUnknownOn(target)
	sourceNewer, targetNewer := h.changedAfter(source, h.xml), h.hasTargetActed(source, target, from)
	isOpen := t != nil && MayStillMigrate(h.xml.Parent(), h.xml)
	if sourceNewer && !isOpen && h.isRecordedByQuorate() && isKnownOnlyFromProbe(h.c.History(target, h.historyID())) {
		return // The migration is over, and the target's own history shows what runs there.
	}
	if !targetNewer && (!sourceNewer || known) && h.isRecordedByQuorate() {
		h.c.fenceAbsentTarget(r, t)
	}
	if isOpen {
		h.n.MigratingTo = append(h.n.MigratingTo, t)
	}
	if known && !targetNewer {
		r.FailedSource, r.FailedTarget = h.n, t
		if t != nil && t.Online {
			h.c.addRunning(r, t, false)
			h.c.failedMigrations = append(h.c.failedMigrations, r)
		} else if h.isUnreadRemote(t) {
			h.c.pendingMigrations = append(h.c.pendingMigrations, pendingMigration{resource: r, target: t})
		}
	} else if !sourceNewer {
		r.DanglingMigrations = append([]*Node{h.n}, r.DanglingMigrations...)
	}
	if !known && !sourceNewer || isOpen {
		h.stopOnDepartingTarget(t)
	}
}

// stopOnDepartingTarget stops the resource on the target of an unfinished migration if that node is shutting down. A probe
// that finds nothing does not end the migration. Normally a later plan deals with the target, but this node would be gone
// by then.
func (h *entry) stopOnDepartingTarget(target *Node) {
	switch {
	case h.isUnreadRemote(target):
		h.c.pendingMigrations = append(h.c.pendingMigrations, pendingMigration{resource: h.r, target: target, ifDeparting: true})
	case target != nil && target.Online && target.Shutdown && h.isRecordedByQuorate():
		h.c.requestStop(h.r, target)
	default:
		return
	}
	h.r.FailedSource, h.r.FailedTarget = h.n, target
}

func (h *entry) handleMigrateFromFailure() {
	source, target, ok := h.migrationNodes("migrate_target")
	if !ok {
		return
	}
	r := h.r
	r.Role = RoleStarted
	to := h.c.findUniqueOp(h.historyID(), "migrate_to", source, target, ExitOK)
	if !h.isUnknownOn(source) && !h.newerStateAfterMigrate(source, to, h.xml) {
		if s := h.c.FindNode(source); s != nil && s.Online {
			h.c.addRunning(r, s, true)
			r.FailedSource, r.FailedTarget = s, h.n
		}
	}
}

// isImpliedBySource reports whether this migrate_from entry adds nothing to the source node's
// history. That is the case if the source's history already shows the resource as active on the
// target.
func (h *entry) isImpliedBySource() bool {
	source := h.c.FindNode(document.Get(h.xml, "migrate_source"))
	if source == nil || !source.Online || !h.n.Online {
		return false
	}
	to := h.c.findUniqueOp(h.historyID(), "migrate_to", source.Name, h.n.Name, ExitOK)
	return to != nil && !h.changedAfter(source.Name, to) && !h.isUnknownOn(h.n.Name)
}

// isMigrationObsolete reports whether an unfinished migration is obsolete. A migration is
// obsolete if both nodes have run newer operations since the migrate_to. Treating it as
// still in progress would restart the resource in every transition. Timestamps are not
// compared, because they are whole seconds from two different clocks.
func (h *entry) isMigrationObsolete(source, target string, targetNewer bool) bool {
	last := func(node string) (*etree.Element, graph.Key) {
		op := document.ChildWith(h.c.History(node, h.historyID()), "lrm_rsc_op", "id", h.historyID()+"_last_0")
		key, _ := graph.ParseKey(document.Get(op, "transition-key"))
		return op, key
	}
	here, hereBy := last(source)
	there, thereBy := last(target)
	by, err := graph.ParseKey(document.Get(h.xml, "transition-key"))
	switch {
	case err != nil || here == nil || there == nil || NewerOp(here, h.xml) <= 0:
		return false
	case targetNewer || document.Get(there, "operation") == "start":
		// A start on the migration's target can only have happened after the resource stopped
		// on the source.
		return true
	case h.isRecordedByQuorate() && document.Get(there, "operation") == "monitor" && document.Get(there, "rc-code") == "0":
		// The probe found the resource running on the target, so the probe must have run
		// after the migration.
		return true
	case thereBy.UUID == by.UUID:
		return thereBy.TransitionID > by.TransitionID
	}
	return thereBy.UUID == hereBy.UUID // true if the same later DC initiated both operations
}

// migratingInstance returns the instance of an anonymous clone that is migrating to or from node n, if a probe has found
// it on the target and the other node's history has already been read. Otherwise it returns nil. Both histories describe
// one service, so a second instance would be stopped as surplus.
func (c *Cluster) migratingInstance(n *Node, clone *Resource, id string) *Resource {
	isFound := func(source, target *Node) bool {
		to := document.ChildWith(c.History(source.Name, id), "lrm_rsc_op", "operation", "migrate_to")
		return document.Get(to, SequenceAttr) != "" && c.FindNode(document.Get(to, "migrate_target")) == target &&
			!isPendingEntry(to) && !hasChangeAfter(to, nil) && isKnownOnlyFromProbe(c.History(target.Name, id))
	}
	for _, k := range clone.Children {
		r := k.Find(id, MatchClone)
		if r == nil || !r.Is(Migratable) && r.HandedTo == nil && r.FailedTarget == nil {
			continue
		}
		if slices.ContainsFunc(r.ActiveOn, func(other *Node) bool { return other != n && (isFound(other, n) || isFound(n, other)) }) {
			return r
		}
	}
	return nil
}

// isKnownOnlyFromProbe reports whether a history shows a resource as running, but has no start, stop or migration.
func isKnownOnlyFromProbe(history *etree.Element) bool {
	ops := historyEntries(history)
	isRunning := func(op *etree.Element) bool { return document.Get(op, "rc-code") == "0" }
	return slices.ContainsFunc(ops, isRunning) && !slices.ContainsFunc(ops, changesState)
}
