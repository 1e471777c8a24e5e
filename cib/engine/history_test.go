// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/cibtest"
)

func version(n uint64) cib.Version { return cib.Version{Epoch: 1, NumUpdates: n} }

func TestChangeHistoryIsBounded(t *testing.T) {
	var p changeHistory
	p.startLine(queuedChange{Version: version(0)})
	change := func(n uint64, size int) cib.Change {
		ch := cib.Change{Version: version(n), Patchset: make([]byte, size)}
		ch.Line = p.add(queuedChange{Change: ch, seq: n})
		return ch
	}
	first := change(1, 1)
	for n := range uint64(maxHistory) {
		change(2+n, 1)
	}
	if _, _, known := p.changesAfter(first); !known || len(p.list) != maxHistory {
		t.Errorf("%d changes are kept, the first known: %t", len(p.list), known)
	}
	last := change(2+maxHistory, 1)
	if _, _, known := p.changesAfter(first); known {
		t.Error("the history exceeds its limit")
	}
	huge := change(3+maxHistory, maxHistoryBytes)
	if list, _, known := p.changesAfter(last); !known || len(list) != 1 || len(p.list) != 1 {
		t.Errorf("behind the last small one are %d, known %t; %d are kept", len(list), known, len(p.list))
	}
	if list, state, known := p.changesAfter(huge); !known || len(list) != 0 || state.seq != 3+maxHistory {
		t.Errorf("behind the latest are %d, known %t, state %d", len(list), known, state.seq)
	}
}

// The change history must start over when the version goes backward or the whole document is replaced, because an
// earlier version number can then be reused for a different document.
func TestHistoryIsClearedWhenVersionIsReused(t *testing.T) {
	var p changeHistory
	p.startLine(queuedChange{Version: version(5)})
	had := cib.Change{Version: version(6), Patchset: []byte("a")}
	had.Line = p.add(queuedChange{Change: had})
	for _, ch := range []cib.Change{{Version: version(4), Patchset: []byte("b")}, {Version: version(9), Snapshot: []byte("c")}} {
		before := p.before.Line
		if line := p.add(queuedChange{Change: ch}); line == before {
			t.Errorf("%s did not start a new line", ch.Version)
		}
		p.add(queuedChange{Version: version(ch.Version.NumUpdates + 2)})
		if _, _, known := p.changesAfter(had); known {
			t.Errorf("after %s: version %s from the previous line is still found", ch.Version, had.Version)
		}
	}
}

// This test checks that a resumed watch starts with a snapshot if the user is subject to ACLs. Such a user has
// received only a filtered document, so the recorded patchsets for the full document would not apply.
func TestResumedWatchSendsSnapshotToRestrictedUser(t *testing.T) {
	e := start(t, cibtest.NewNet().Bus(1, "node1"), "", nil)
	ctx := t.Context()
	s := e.As(acl.User{Name: "u"})
	w, err := s.Watch(ctx)
	if err != nil {
		t.Fatal(err)
	}
	free, err := w.Next(ctx)
	if err != nil || free.Line == "" {
		t.Fatalf("%+v, %v", free, err)
	}
	aclsOn := func(on string) {
		if _, err := e.Do(ctx, cib.Request{Op: cib.OpModify, Section: "configuration", CanCreate: true, Data: []byte(
			`<configuration><crm_config><cluster_property_set id="o"><nvpair id="o-a" name="enable-acl" value="` + on + `"/></cluster_property_set></crm_config>` +
				`<acls><acl_role id="r"><acl_permission id="p" kind="read" xpath="/cib/configuration/resources"/></acl_role><acl_target id="u"><role id="r"/></acl_target></acls></configuration>`)}); err != nil {
			t.Fatal(err)
		}
	}
	aclsOn("true")
	whole, err := e.Watch(ctx)
	if err != nil {
		t.Fatal(err)
	}
	bound, err := whole.Next(ctx) // the restricted user will resume from this unfiltered change
	if err != nil {
		t.Fatal(err)
	}
	if err := create(ctx, e, "a"); err != nil {
		t.Fatal(err)
	}
	for what, last := range map[string]cib.Change{"before the lists": free, "with lists": bound} {
		w, err := cib.WatchAfter(ctx, s, last)
		if err != nil {
			t.Fatal(err)
		}
		if ch, err := w.Next(ctx); err != nil || ch.Snapshot == nil {
			t.Errorf("from %s: %s, %v", what, ch.Patchset, err)
		}
	}
	aclsOn("false")
	w, err = cib.WatchAfter(ctx, s, bound)
	if err != nil {
		t.Fatal(err)
	}
	if ch, err := w.Next(ctx); err != nil || ch.Snapshot == nil {
		t.Errorf("from a state with lists, when they are off: %s, %v", ch.Patchset, err)
	}
}
