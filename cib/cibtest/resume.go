// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtest

import (
	"context"
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

// readUntilVersion reads changes from a watch and applies them to a document, until the document
// reaches the target version. It returns the resulting document and the last change. The initial
// document may be nil if the watch starts with a snapshot.
func readUntilVersion(ctx context.Context, t *testing.T, w cib.Watch, have []byte, until cib.Version) ([]byte, cib.Change) {
	t.Helper()
	for {
		ch, err := w.Next(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if ch.Snapshot != nil {
			have = ch.Snapshot
		} else {
			root, err := document.Parse(have)
			if err != nil {
				t.Fatalf("a patchset without a document: %v", err)
			}
			diff, err := document.Parse(ch.Patchset)
			if err != nil {
				t.Fatal(err)
			}
			if root, err = patch.Apply(root, diff); err != nil {
				t.Fatal(err)
			}
			have = document.Format(root)
		}
		if ch.Version == until {
			return have, ch
		}
	}
}

// testWatchResumes closes a watch, and checks that a new watch can continue where the first
// one stopped.
func testWatchResumes(ctx context.Context, t *testing.T, s cib.Store) {
	first := do(ctx, t, s, primitive("first"))
	w, err := s.Watch(ctx)
	if err != nil {
		t.Fatal(err)
	}
	have, _ := readUntilVersion(ctx, t, w, nil, first.Version)
	var res cib.Result
	for i := range 3 {
		res = do(ctx, t, s, primitive(fmt.Sprint("seen", i)))
	}
	have, last := readUntilVersion(ctx, t, w, have, res.Version)
	_ = w.Close()
	for i := range 3 {
		res = do(ctx, t, s, primitive(fmt.Sprint("missed", i)))
	}
	for _, tc := range []struct {
		what     string
		after    cib.Change
		snapshot bool
	}{
		{"the last change", last, false},
		{"an unknown line", cib.Change{Version: last.Version, Line: "x"}, true},
		{"an unknown version", cib.Change{Version: cib.Version{Epoch: 1 << 40}, Line: last.Line}, true},
		{"nothing", cib.Change{}, true},
	} {
		w, err := cib.WatchAfter(ctx, s, tc.after)
		if err != nil {
			t.Fatal(err)
		}
		ch, err := w.Next(ctx)
		if err != nil || (ch.Snapshot != nil) != tc.snapshot {
			t.Errorf("after %s: a snapshot of %d bytes, %v", tc.what, len(ch.Snapshot), err)
		}
		_ = w.Close()
	}
	w, err = cib.WatchAfter(ctx, s, last)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	have, _ = readUntilVersion(ctx, t, w, have, res.Version)
	if whole := do(ctx, t, s, cib.Request{Op: cib.OpQuery}); string(have) != string(whole.Output) {
		t.Errorf("applying the watched changes produced\n%s\nwant\n%s", have, whole.Output)
	}
}
