// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/activelist"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// This file handles live migrations whose source node is lost. Until the source is fenced, the resource can still
// arrive on the target at any time, even after a stop on the target. When the source is fenced, its history is erased.
// That history holds the only record of the migration. The DC therefore deletes the resource's history on the target as
// well. The deletion makes the scheduler probe the resource on the target before starting the resource anywhere.
//
// If fencing is disabled, the scheduler ignores the history of an absent source. In that case, the DC triggers the
// probe on the target as soon as the DC stops waiting for the source to return.

// unprobedAttr is an attribute in the node_state of a migration's source node. It lists the interrupted migrations
// whose target still needs a new probe. The DC triggers each probe by deleting the resource's history on the
// target. If the DC changes, the next DC uses the list to complete the deletions.
const unprobedAttr = status.UnprobedMigrationsAttr

// A migration is a live migration whose source was lost.
type migration struct {
	resource string
	source   string // node UUID
	target   string // node name
	fenced   bool   // the source was fenced, needs no fencing (see isWrittenOff), or lost its migrate_to record
	listed   bool   // the migration is listed in the source's unprobedAttr
	// needsProbe is set if the target must be probed after migrate_to has ended. Two events during the migrate_to make
	// a probe necessary: the loss of the source, and a stop or probe that may have run on the target.
	needsProbe bool

	request  string             // the ID of the unanswered message that tells the target to forget its history, or ""
	askedOf  messaging.MemberID // the controller to which that message was sent
	answered bool               // the target has forgotten its history

	retryAt    time.Duration // when to resend the message after an error, or 0
	retryDelay time.Duration // the delay that was used to compute retryAt
}

func (m migration) isSameAs(o migration) bool {
	return m.resource == o.resource && m.source == o.source && m.target == o.target
}

// noteInterruptedMigration records that a node was lost while it ran a migrate_to. The CIB may
// hold no pending record of that operation.
func (s *nodeStates) noteInterruptedMigration(resource, source, target string) {
	m := migration{resource: resource, source: source, target: target}
	if !slices.Contains(s.migrations, m) {
		s.migrations = append(s.migrations, m)
	}
}

// onMigrationSourceFenced arranges a new probe on the target of each live migration from the given fenced node. Call it
// before erasing the fenced node's operation history. The CIB then holds evidence of the migration at every moment, in
// case the DC changes. A new DC finds either the migrate_to record, an entry in [unprobedAttr], or a target that
// already needs a probe.
func (s *nodeStates) onMigrationSourceFenced(uuid string) {
	s.takeMigrationOrders(func(source string) bool { return source == uuid })
	for rsc := range document.All(s.NodeState(uuid), "lrm_resource") {
		if s.isOpenOnSource(rsc) {
			s.noteInterruptedMigration(document.ID(rsc), uuid, document.Get(migrateToRecord(rsc), "migrate_target"))
		}
	}
	for i := range s.migrations {
		if s.migrations[i].source == uuid {
			s.migrations[i].fenced = true
		}
	}
	s.reprobeTargets()
}

// isOpenOnSource reports whether the operation history of a migration's source shows that the
// resource might still arrive on the target. As long as that is possible, even a successful
// stop on the target does not end the migration. The argument is the source's <lrm_resource>
// element, or nil.
//
// The result is false if the source has run other operations after the migrate_to and the
// target has shut down. Such a migration must be over, because the scheduler lets a target
// shut down only after the source has stopped the resource or has been fenced.
func (s *nodeStates) isOpenOnSource(records *etree.Element) bool {
	record := migrateToRecord(records)
	if record == nil {
		return false
	}
	return history.Last(records) == record ||
		status.MayStillMigrate(records, record) && !s.hasShutDown(attrs.NodeID(s.Root, document.Get(record, "migrate_target")))
}

// hasShutDown reports whether a cluster node is down and needs no fencing.
func (s *nodeStates) hasShutDown(uuid string) bool {
	n := s.Peers.ByUUID(uuid)
	return n != nil && s.Record(n).ExpectedDown() || s.hasStoppedCleanly(uuid)
}

// hasStoppedCleanly reports whether a cluster node has stopped its resources and shut down. If this controller was cut
// off at the time, it knows the node only as lost, and the shutdown appears only in the CIB.
func (s *nodeStates) hasStoppedCleanly(uuid string) bool {
	n := s.Peers.ByUUID(uuid)
	if n == nil {
		return false
	}
	if r := s.Record(n); !r.Is(nodes.Lost) {
		return r.ExpectedDown() && r.Is(nodes.Stopped)
	}
	return document.Get(s.NodeState(uuid), "expected") == "down" && s.HasHistory(uuid) && !s.Runs(uuid)
}

// takeMigrationOrders stops tracking the migrate_to actions that were sent to lost nodes. The
// argument reports whether a source node is lost. If one of these actions has left no record
// in the CIB, the migration might have begun anyway, so the method records it as interrupted.
func (s *nodeStates) takeMigrationOrders(isLost func(source string) bool) {
	var kept []view.MigrationOrder
	for _, o := range s.MigrationOrders {
		switch {
		case !isLost(o.Source):
			kept = append(kept, o)
		case o.Arrived:
			// The resource has arrived on the target, so the migration was not interrupted. If
			// the migrate_to record is missing, the reason is that a former DC has fenced the
			// source and erased its history.
		case (s.isWrittenOff(o.Source) || s.hasShutDown(o.Source)) && !s.HasHistory(o.Source) &&
			s.hasStoppedCleanly(attrs.NodeID(s.Root, o.Target)):
			// A former DC has fenced the source of the migration, so nothing is left to do. If the target still needs a
			// probe, that DC has listed the migration in [unprobedAttr].
		case document.Get(migrateToRecord(s.HistoryOf(o.Source, o.Resource)), "transition-key") != o.Key:
			s.noteInterruptedMigration(o.Resource, o.Source, o.Target)
		}
	}
	s.MigrationOrders = kept
}

// isAbsent reports whether a node has no controller and the DC has stopped waiting for a controller to restart.
// For a remote node, the relevant controller is the one that runs the connection.
func (s *nodeStates) isAbsent(uuid string) bool {
	if n := s.Peers.ByUUID(uuid); n != nil {
		return !n.Online() && s.Record(n).GraceLeft(s.Now.Mono, s.Cfg.Grace) <= 0
	}
	return len(s.Holders(uuid)) == 0 && graceLeft(s.Cluster) == 0
}

// isWrittenOff reports whether the scheduler recovers a node's resources without waiting for a fencing. That is the
// case if the node is absent, and either fencing is disabled or the node has already been fenced.
func (s *nodeStates) isWrittenOff(uuid string) bool {
	n := s.Peers.ByUUID(uuid)
	return s.isAbsent(uuid) && (!s.Options.Bool("stonith-enabled") || n != nil && s.Record(n).IsFenced())
}

// hasReturnedWithoutRecord reports whether the source of an interrupted migration has rejoined without any record of
// the migration. This happens if the source reboots so quickly that it is never marked as fenced.
func (s *nodeStates) hasReturnedWithoutRecord(m migration) bool {
	n := s.Peers.ByUUID(m.source)
	return n != nil && n.Online() && s.joins.phase(n.Member) == join.Confirmed &&
		s.Root != nil && migrateToRecord(s.HistoryOf(m.source, m.resource)) == nil
}

// noteMigrations looks for live migrations among the changed operation records, and remembers them.
func (s *nodeStates) noteMigrations(diffs []view.Difference) {
	for _, diff := range diffs {
		for i, record := range diff.Ops {
			s.noteMigration(diff.UUID, diff.Resources[i], record)
		}
	}
}

func (s *nodeStates) noteMigration(source, resource string, record *etree.Element) {
	if document.Get(record, "operation") != "migrate_to" {
		return
	}
	s.noteUnfinished(migration{resource: resource, source: source, target: document.Get(record, "migrate_target")})
}

func (s *nodeStates) noteUnfinished(m migration) {
	if !slices.ContainsFunc(s.unfinished, m.isSameAs) {
		s.unfinished = append(s.unfinished, m)
	}
}

// findErasedMigrations looks for unfinished migrations whose migrate_to record has disappeared from the source's
// history. It handles such migrations as if the source had been fenced. The record disappears when the source's
// executor is restarted cleanly, or when the source's history is refreshed. A record also counts as erased if the
// scheduler ignores the source's history (see isWrittenOff).
func (s *nodeStates) findErasedMigrations() {
	if s.Root == nil {
		return
	}
	isFirstScan := !s.scanned
	if isFirstScan {
		s.scanned = true
		// Another DC may have handled a migration while this DC was absent. If the migration's target has shut down
		// cleanly, the other DC has listed any remaining work in the CIB. Drop such migrations from memory.
		isHandled := func(m migration) bool { return s.hasStoppedCleanly(attrs.NodeID(s.Root, m.target)) }
		s.migrations, s.unfinished = slices.DeleteFunc(s.migrations, isHandled), slices.DeleteFunc(s.unfinished, isHandled)
		for state := range document.Children(document.Section(s.Root, "status"), "node_state") {
			s.readUnprobed(state)
			for rsc := range document.All(state, "lrm_resource") {
				s.noteMigration(document.ID(state), document.ID(rsc), migrateToRecord(rsc))
			}
		}
		// Also check the list of migrate_to actions that DCs have sent to the nodes. The CIB alone is not enough,
		// because a migrate_to record might have been written and erased while there was no DC. Skip an action if its
		// target has shut down, because a DC allows a shutdown only after it has handled the node's migrations.
		for _, o := range s.MigrationOrders {
			remote := s.Remote(o.Target)
			isTargetDown := s.hasShutDown(attrs.NodeID(s.Root, o.Target)) ||
				remote != "" && document.Get(s.NodeState(remote), "absent") == "true"
			if !o.Arrived && !isTargetDown {
				s.noteUnfinished(migration{resource: o.Resource, source: o.Source, target: o.Target})
			}
		}
	}
	var unfinished []migration
	for _, m := range s.unfinished {
		records, n := s.HistoryOf(m.source, m.resource), s.Peers.ByUUID(m.source)
		// A joining node deletes its history before it writes it again.
		joining := n != nil && n.Online() && s.joins.phase(n.Member) != join.Confirmed
		record := migrateToRecord(records)
		isRunning := s.isOpenOnSource(records) && (history.IsPending(record) || wasDisconnected(record))
		// A new DC cannot tell when an operation on the target ran, so it assumes the worst.
		if isRunning && s.isAbsent(m.source) || (isRunning || isFirstScan && s.isOpenOnSource(records)) && s.isStoppedOnTarget(m, record) {
			m.needsProbe = true
		}
		switch {
		case m.needsProbe && !joining && record != nil && !isRunning:
			// migrate_to has ended, so a probe on the target is conclusive now.
			m.needsProbe = false
			if status.MayStillMigrate(records, record) {
				unfinished = append(unfinished, m)
			}
			m.fenced = true
			s.migrations = append(s.migrations, m)
		case s.isOver(m, records) && (!joining || s.hasStoppedCleanly(attrs.NodeID(s.Root, m.target))):
			// The migration is over, so stop tracking it. If the source node is still joining, the migration normally
			// stays tracked (see the next case). The join might erase the migrate_to record, and the target would then
			// need a probe. However, the migration is dropped even during a join if the target has shut down. Such a
			// target cannot be probed, so requiring a probe would get it fenced.
		case joining:
			unfinished = append(unfinished, m)
		case record == nil, s.isWrittenOff(m.source), !s.isOpenOnSource(records) && s.targetHistoryMayMislead(m, record):
			m.fenced = true
			s.migrations = append(s.migrations, m)
		default:
			unfinished = append(unfinished, m)
		}
	}
	s.unfinished = unfinished
}

// wasDisconnected reports whether an operation was recorded as failed because the connection to its remote node was lost.
// The agent may still be running.
func wasDisconnected(record *etree.Element) bool {
	return document.Get(record, "op-status") == strconv.Itoa(int(status.ExecNotConnected))
}

// isStoppedOnTarget examines the last operation on a migration's target. It reports whether that operation shows the
// resource as stopped and might have been requested after the given migrate_to. The operation can be a probe or a stop.
// The scheduler does not always make a stop on the target wait for the migration. For example, the lost source might be
// impossible to fence, or the resource might have lost its ticket.
func (s *nodeStates) isStoppedOnTarget(m migration, record *etree.Element) bool {
	last := history.Last(historyByName(s.Cluster, m.target, m.resource))
	task := document.Get(last, "operation")
	if task != "stop" && (task != "monitor" || history.Runs(last) && !history.IsPending(last)) ||
		s.hasShutDown(attrs.NodeID(s.Root, m.target)) {
		return false
	}
	if haveSameDC(last, record) {
		return history.IsPending(last) || status.NewerOp(last, record) > 0
	}
	return history.IsPending(last) || changeTime(last) >= changeTime(record)
}

// changeTime returns the time of an operation record in seconds, according to the clock of the record's node.
func changeTime(record *etree.Element) int64 {
	t, _ := strconv.ParseInt(document.Get(record, "last-rc-change"), 10, 64) // A missing time counts as the earliest.
	return t
}

// isOver reports whether a migration has certainly ended. Two conditions are both required: the source has
// finished its part of the migration, and the scheduler can rely on the target's history. The second argument is
// the source's <lrm_resource> element.
func (s *nodeStates) isOver(m migration, records *etree.Element) bool {
	record := migrateToRecord(records)
	return record != nil && !s.isOpenOnSource(records) && s.targetHistorySuffices(m, record) && !s.targetHistoryMayMislead(m, record)
}

// targetHistorySuffices reports whether the scheduler can safely handle an interrupted migration without a new
// probe on the target. That is the case if the resource's operation history on the target is empty, shows the
// resource as running, or is newer than the migration.
func (s *nodeStates) targetHistorySuffices(m migration, record *etree.Element) bool {
	last := history.Last(historyByName(s.Cluster, m.target, m.resource))
	return last == nil || history.Runs(last) || s.hasMigrateFrom(m, record) || status.NewerOp(last, record) > 0
}

// targetHistoryMayMislead reports whether the history on a migration's target might wrongly
// show the resource as stopped. That can happen if the last operation on the target appears to
// be newer than the migration. The result is true in two cases:
//
//   - The migrate_to has failed, and the last operation on the target is a probe that has not
//     found the resource. The resource might have arrived after the probe.
//   - The last operation on the target might really be older than the migrate_to. Operations
//     that different DCs requested are ordered by timestamp, and clock skew can reverse that
//     order. The method suspects a reversal only if the target is still waiting for the
//     resource, or if [status.PrecedesMigration] returns true.
//
// The result is always false if the target has a migrate_from record for this migration. It is
// also false if the target has shut down. Such a node cannot be probed, so distrusting its
// history would get it fenced.
func (s *nodeStates) targetHistoryMayMislead(m migration, record *etree.Element) bool {
	uuid := cmp.Or(s.Remote(m.target), attrs.NodeID(s.Root, m.target))
	if s.hasShutDown(uuid) || s.hasMigrateFrom(m, record) {
		return false
	}
	last := history.Last(s.HistoryOf(uuid, m.resource))
	if last == nil || status.NewerOp(last, record) <= 0 && !history.IsPending(last) {
		return false
	}
	isProbe := document.Get(last, "operation") == "monitor" && status.HistoryInterval(last) == 0
	if isProbe && (document.Get(last, "rc-code") == "7" || history.IsPending(last)) && document.Get(record, "rc-code") != "0" {
		return document.Get(s.NodeState(uuid), "absent") != "true"
	}
	mayBeOlder := s.expectsArrival(uuid, m.resource) || status.PrecedesMigration(last, record)
	return status.NewerOp(last, record) > 0 && !haveSameDC(last, record) && mayBeOlder
}

// haveSameDC reports whether the same DC requested both operations.
func haveSameDC(a, b *etree.Element) bool {
	keyA, errA := graph.ParseKey(document.Get(a, "transition-key"))
	keyB, errB := graph.ParseKey(document.Get(b, "transition-key"))
	return errA == nil && errB == nil && keyA.UUID == keyB.UUID
}

// expectsArrival reports whether a node is waiting for a resource to migrate to it. The method searches the node's list
// of possibly active resources for an entry without an agent name, which marks an incoming migration. It ignores
// entries with an agent name, because those remain in the list even after the resource has stopped.
func (s *nodeStates) expectsArrival(uuid, resource string) bool {
	list := activelist.Parse(document.Get(document.Child(s.NodeState(uuid), "lrm"), activelist.Attr))
	return slices.ContainsFunc(list, func(e activelist.Entry) bool { return e.ID == resource && e.Type == "" })
}

// reprobeTargets makes the scheduler probe the target of each interrupted migration. The probe is delayed until
// the source has been fenced, or until the scheduler recovers the source's resources without fencing (see
// isWrittenOff).
func (s *nodeStates) reprobeTargets() {
	s.takeMigrationOrders(s.isAbsent)
	s.findErasedMigrations()
	var waiting []migration
	var changed []string // the sources whose unprobedAttr is out of date
	for _, m := range s.migrations {
		if !m.fenced && s.Root != nil && s.hasStoppedCleanly(m.source) && s.hasStoppedCleanly(attrs.NodeID(s.Root, m.target)) {
			// The source and the target have both shut down cleanly. Drop the migration,
			// because a DC lets nodes shut down only after it has handled their migrations.
			// The migrate_to record might be missing merely because of a refresh, and treating
			// the migration as interrupted would get the target fenced.
			continue
		}
		m.fenced = m.fenced || s.isWrittenOff(m.source) || s.hasReturnedWithoutRecord(m)
		if !m.fenced || s.Root == nil {
			waiting = append(waiting, m)
			continue
		}
		done := s.reprobe(&m)
		if done && m.listed || !done && !m.listed {
			changed = append(changed, m.source)
		}
		if !done {
			m.listed = true
			waiting = append(waiting, m)
		}
	}
	s.migrations = waiting
	slices.Sort(changed)
	for _, source := range slices.Compact(changed) {
		s.writeUnprobed(source)
	}
}

// readUnprobed loads the interrupted migrations that a DC has listed in a node's [unprobedAttr].
func (s *nodeStates) readUnprobed(state *etree.Element) {
	for entry := range strings.FieldsSeq(document.Get(state, unprobedAttr)) {
		resource, target, _ := strings.Cut(entry, "=")
		m := migration{resource: resource, source: document.ID(state), target: target, fenced: true}
		s.migrations = slices.DeleteFunc(s.migrations, func(o migration) bool {
			return o.fenced && o.isSameAs(m)
		})
		m.listed = true
		s.migrations = append(s.migrations, m)
	}
}

// writeUnprobed updates [unprobedAttr] in the node_state of a migration's source node.
func (s *nodeStates) writeUnprobed(source string) {
	if s.NodeState(source) == nil {
		return
	}
	var entries []string
	for _, m := range s.migrations {
		if entry := m.resource + "=" + m.target; m.listed && m.source == source && !slices.Contains(entries, entry) {
			entries = append(entries, entry)
		}
	}
	state := document.New("node_state", "id", source, unprobedAttr, strings.Join(entries, " "))
	s.writer.writeStatus("migrations from "+source, state)
}

// reprobe deletes a resource's history on the migration target if that history shows the resource as stopped. The
// method returns false if the caller must call it again later.
//
// The deletion is complete only when the target's controller has confirmed it. If that controller restarts before
// it confirms, the new controller writes the old history to the CIB again when it joins.
func (s *nodeStates) reprobe(m *migration) (done bool) {
	uuid := attrs.NodeID(s.Root, m.target)
	node, remote := s.controllerOf(m.target)
	if remote != "" {
		uuid = remote
	}
	records := s.HistoryOf(uuid, m.resource)
	last := history.Last(records)
	hasJoined := node != nil && node.Online() && s.joins.phase(node.Member) == join.Confirmed
	if !hasJoined || node.Member != m.askedOf {
		m.request = ""
	}
	switch {
	case m.answered, history.AgentOf(records).IsConnection():
		return true
	case m.request != "", s.writer.isCIBBehind():
		return false // a join can be confirmed before its history appears in the DC's copy of the CIB
	case !hasJoined && node != nil && node.Ring && !s.Record(node).ExpectedDown():
		return false // the join will replace the history
	case m.retryAt > s.Now.Mono:
		return false
	case last == nil && (m.retryAt == 0 || !hasJoined):
		// The CIB has no history left to delete. This case does not apply if the target has joined and has failed to
		// erase its own copy of the history. The DC then asks the target again to erase that copy.
		return true
	case history.IsPending(last):
		// Wait for the pending operation. Its result might describe the resource as it was before the migration
		// finished.
		return false
	case history.Runs(last):
		return true
	case !hasJoined:
		return false
	case remote != "" && history.IsPending(history.Last(s.HistoryOf(node.UUID(), remote))):
		// Wait until the remote node is connected. If its history were deleted now, the history would be written to the
		// CIB again when the node connects.
		return false
	}
	s.Log(step.Warn, "probing the target of a live migration because the resource history of the source node was lost",
		"resource", m.resource, "target", m.target)
	s.writer.deleteStatus(uuid, view.HistoryPath(uuid, m.resource), nil)
	m.request, m.askedOf = s.Cfg.NewID(), node.Member
	s.Send(&wire.Message{Forget: &wire.Forget{ID: m.request, To: node.ID, Resource: m.resource, Remote: remote}})
	s.transitions.invalidate(m.resource + " may have migrated to " + m.target)
	return false
}

// onForgotten handles a node's answer to the message that [nodeStates.reprobe] has sent.
func (s *nodeStates) onForgotten(f *wire.Forgotten) {
	i := slices.IndexFunc(s.migrations, func(m migration) bool { return f.ID != "" && m.request == f.ID })
	if i < 0 {
		return
	}
	m := &s.migrations[i]
	if f.Why == "" {
		m.answered = true
		return
	}
	s.Log(step.Warn, "the target of a live migration could not erase the resource's history; asking again later",
		"resource", m.resource, "target", m.target, "error", f.Why)
	m.retryDelay = min(max(2*m.retryDelay, minBackoff), maxBackoff)
	m.request, m.retryAt = "", s.Now.Mono+m.retryDelay
	s.setReprobeTimer()
}

// setReprobeTimer sets the timer for the earliest retry. A retry is needed if a migration's target was asked to
// erase a resource's history and has answered with an error.
func (s *nodeStates) setReprobeTimer() {
	var times []time.Duration
	for _, m := range s.migrations {
		if m.retryAt > s.Now.Mono {
			times = append(times, m.retryAt)
		}
	}
	if len(times) > 0 {
		s.Emit(step.SetTimer{Name: timerReprobe, At: slices.Min(times)})
	}
}

// controllerOf returns the cluster node that keeps the operation history of the named node, or nil if there is
// none. For a remote or guest node, that is the cluster node that runs the connection, and the second result is
// the name of the remote or guest node. For a cluster node, the second result is "".
func (s *nodeStates) controllerOf(name string) (node *peer.Node, remote string) {
	remote = s.Remote(name)
	if remote == "" {
		return s.Peers.ByName(name), ""
	}
	if holders := s.Holders(remote); len(holders) > 0 {
		return holders[0], remote
	}
	return nil, remote
}

// rescanMigrations makes the DC search the CIB for migrations again after the CIB has been
// replaced.
func (s *nodeStates) rescanMigrations() {
	s.scanned = false
	for i := range s.migrations {
		s.migrations[i].listed = false
	}
}
