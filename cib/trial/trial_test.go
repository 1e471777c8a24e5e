// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package trial

import (
	"errors"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/schema"
)

var noon = time.Date(2031, 5, 6, 12, 0, 0, 0, time.UTC)

func addResource(parent *etree.Element, id string) {
	document.Add(parent, "primitive", "id", id, "class", "lsb", "type", "x")
}

// withUnconfirmedCommit returns two documents. The first has the resource "old". The second
// also has the resource "new", which an unconfirmed commit added.
func withUnconfirmedCommit(t *testing.T) (before, root *etree.Element) {
	t.Helper()
	before = document.Empty("pacemaker-3.9")
	addResource(document.Section(before, "resources"), "old")
	after := document.Clone(before)
	addResource(document.Section(after, "resources"), "new")
	root, err := Begin(before, after, noon, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	return before, root
}

func applied(t *testing.T, root, diff *etree.Element, err error) *etree.Element {
	t.Helper()
	if err == nil {
		root, err = patch.Apply(document.Clone(root), diff)
	}
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func TestRollbackRecordPassesValidation(t *testing.T) {
	_, root := withUnconfirmedCommit(t)
	for _, name := range []string{"pacemaker-1.2", "pacemaker-2.0", "pacemaker-3.9", schema.Newest()} {
		document.Set(root, "validate-with", name)
		if faults, problems := schema.Validate(root, nil), options.Problems(root, noon); len(faults)+len(problems) > 0 {
			t.Errorf("%s: %v %v", name, faults, problems)
		}
	}
	if got, _ := Pending(root); !got.Deadline.Equal(noon.Add(time.Minute)) {
		t.Errorf("the deadline is %v", got.Deadline)
	}
	if _, err := Begin(root, root, noon, time.Minute); !errors.Is(err, ErrPending) {
		t.Errorf("a second trial: %v", err)
	}
}

func TestConfirmAndRollbackAreMutuallyExclusive(t *testing.T) {
	before, root := withUnconfirmedCommit(t)
	keep, err := Confirm(root)
	kept := applied(t, root, keep, err)
	undo, err := TakeBack(root)
	undone := applied(t, root, undo, err)
	if !document.Equal(undone, before) || document.ByID(kept, "", "new") == nil || len(recordElements(kept)) > 0 {
		t.Errorf("undone:\n%skept:\n%s", document.Format(undone), document.Format(kept))
	}
	for doc, late := range map[*etree.Element]*etree.Element{kept: undo, undone: keep} {
		admin, epoch, _ := document.Versions(root)
		document.SetVersions(doc, admin, epoch+1, 0) // as the CIB daemon does when it applies the first patchset
		if first, second := patch.CheckEpochs(root, late), patch.CheckEpochs(doc, late); first != nil || second == nil {
			t.Errorf("as the first patchset: %v; as the second: %v", first, second)
		}
	}
}

func TestRollbackKeepsIndependentLaterChanges(t *testing.T) {
	want, root := withUnconfirmedCommit(t)
	resources := document.Section(root, "resources")
	addResource(resources, "later")
	addResource(document.Section(want, "resources"), "later")
	diff, err := TakeBack(root)
	if got := applied(t, root, diff, err); !document.Equal(got, want) {
		t.Errorf("got\n%s", document.Format(got))
	}
}

func TestRollbackRecordWithWrongDigestIsIgnored(t *testing.T) {
	before, root := withUnconfirmedCommit(t)
	document.Set(document.ChildWith(record(root), "nvpair", "name", nameUndo), "value", pack(merge.Diff(before, document.Empty(""))))
	if _, err := TakeBack(root); !errors.Is(err, ErrNone) {
		t.Errorf("got %v", err)
	}
}

func FuzzRollback(f *testing.F) {
	root := document.Empty("")
	addResource(document.Add(document.Section(root, "resources"), "group", "id", "g"), "a")
	f.Add(merge.Diff(root, document.Empty("")).Bytes())
	f.Add([]byte(`<c><configuration><merge-pool/><resources id="x"/></configuration><configuration id-ref="a"/></c>`))
	f.Fuzz(func(_ *testing.T, data []byte) {
		if c, err := merge.Parse(data); err == nil {
			_, _ = c.Undo(root) // it must not panic
		}
	})
}
