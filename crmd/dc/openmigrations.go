// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/activelist"
)

// This file handles live migrations whose source was only fenced from its storage. Such a source keeps running, and
// its agent can deliver the resource until migrate_to times out. A probe on the target therefore proves nothing before
// that time. The DC lists the migration in [activelist.OpenMigrationsAttr], which makes the scheduler start the
// resource nowhere but on the target. After the timeout, the DC has the target probed again and removes the entry.

// killGrace is how long a source may need to end an agent that has timed out.
const killGrace = 5 * time.Second

// An openMigration is a live migration that can still complete although its source has been fenced.
type openMigration struct {
	migration
	until     time.Duration // when the source has ended the agent
	isProbing bool          // the wait is over, and the migration is in [nodeStates.migrations] again
}

// keepOpen starts to wait for the end of a migration, unless the DC is waiting for it already.
func (s *nodeStates) keepOpen(m migration) {
	if slices.ContainsFunc(s.open, func(o openMigration) bool { return o.isSameAs(m) && !o.isProbing }) {
		return
	}
	wait := m.timeout + killGrace
	s.Log(step.Warn, "a node that was cut off can still complete a live migration, so the resource may start only on the target for now",
		"resource", m.resource, "target", m.target, "wait", wait)
	s.open = slices.DeleteFunc(s.open, func(o openMigration) bool { return o.isSameAs(m) })
	s.open = append(s.open, openMigration{migration: m, until: s.Now.Mono + wait})
	s.setReprobeTimer()
}

// openMigrationsFrom waits for the migrations that a node was performing when it was cut off.
func (s *nodeStates) openMigrationsFrom(source string) {
	for _, m := range s.migrations {
		if m.source == source && m.timeout > 0 {
			s.keepOpen(m)
			s.writeOpenMigrations(source)
			s.transitions.invalidate(m.resource + " can still migrate to " + m.target)
		}
	}
}

// closeMigrations requests the last probe for each open migration that can no longer complete, and removes the
// migration once the target has forgotten its earlier results.
func (s *nodeStates) closeMigrations() {
	for i := range s.open {
		if o := &s.open[i]; !o.isProbing && (s.Now.Mono >= o.until || s.isFencedTarget(o.target)) {
			o.isProbing = true
			s.migrations = append(s.migrations, migration{resource: o.resource, source: o.source, target: o.target, fenced: true})
		}
	}
	s.reprobeTargets()
	for i, o := range slices.Backward(s.open) {
		if o.isProbing && !slices.ContainsFunc(s.migrations, o.isSameAs) {
			s.open = slices.Delete(s.open, i, i+1)
			s.writeOpenMigrations(o.source)
			s.transitions.invalidate("the migration of " + o.resource + " to " + o.target + " has ended")
		}
	}
}

// isFencedTarget reports whether the target of a migration has been fenced and has not returned.
func (s *nodeStates) isFencedTarget(name string) bool {
	uuid := cmp.Or(s.Remote(name), attrs.NodeID(s.Root, name))
	if n := s.Peers.ByUUID(uuid); n != nil {
		return s.Record(n).IsFenced()
	}
	state := s.NodeState(uuid)
	return !slices.Contains([]string{"", "0"}, document.Get(state, "node_fenced")) && !s.HasHistory(uuid)
}

// verifyOpenMigrations takes over the open migrations that another DC has listed, and lists those that the CIB
// lacks. The clocks of the nodes cannot be compared, so this DC waits for the whole timeout again.
func (s *nodeStates) verifyOpenMigrations() {
	for state := range document.Children(document.Section(s.Root, "status"), "node_state") {
		for pair := range strings.FieldsSeq(document.Get(state, activelist.OpenMigrationsAttr)) {
			m := migration{source: document.ID(state), timeout: history.Millis(document.Get(state, activelist.OpenMigrationsTimeoutAttr))}
			m.resource, m.target, _ = strings.Cut(pair, "=")
			if !slices.ContainsFunc(s.open, func(o openMigration) bool { return o.isSameAs(m) }) {
				s.keepOpen(m)
			}
		}
		if list, _ := s.openMigrationsOf(document.ID(state)); list != document.Get(state, activelist.OpenMigrationsAttr) {
			s.writeOpenMigrations(document.ID(state))
		}
	}
}

// openMigrationsOf returns the values of a node's [activelist.OpenMigrationsAttr] and of the matching timeout.
func (s *nodeStates) openMigrationsOf(source string) (list string, timeout time.Duration) {
	var pairs []string
	for _, o := range s.open {
		if o.source == source {
			pairs, timeout = append(pairs, o.resource+"="+o.target), max(timeout, o.timeout)
		}
	}
	return strings.Join(pairs, " "), timeout
}

func (s *nodeStates) writeOpenMigrations(source string) {
	if s.NodeState(source) == nil {
		return
	}
	list, timeout := s.openMigrationsOf(source)
	s.writer.writeStatus("migrations from "+source, document.New("node_state", "id", source,
		activelist.OpenMigrationsAttr, list, activelist.OpenMigrationsTimeoutAttr, strconv.FormatInt(timeout.Milliseconds(), 10)))
}
