// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package trial_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/trial"
)

// This test checks that confirming or rolling back a commit never overwrites a concurrent write. A second client
// writes after the patchset for the confirmation or rollback has been computed, but before the patchset is
// applied. The patchset must either be refused or preserve the second client's write. A write to the status
// section must not cause a refusal.
func TestConfirmAndRollbackKeepConcurrentWrite(t *testing.T) {
	for name, tc := range map[string]struct {
		end   func(*etree.Element) (*etree.Element, error)
		other string
	}{
		"the rollback deletes a set":       {trial.TakeBack, `<meta_attributes id="m"><nvpair id="concurrent" name="is-managed" value="false"/></meta_attributes>`},
		"the rollback modifies an element": {trial.TakeBack, `<primitive id="db" type="concurrent"/>`},
		"the confirmation deletes acls":    {trial.Confirm, `<acls><acl_role id="concurrent"/></acls>`},
	} {
		t.Run(name, func(t *testing.T) {
			before := document.Empty("pacemaker-3.9")
			document.Add(document.Section(before, "resources"), "primitive", "id", "db", "class", "lsb", "type", "x")
			after := document.Clone(before)
			db := document.ByID(after, "primitive", "db")
			document.Set(db, "description", "new")
			document.Add(document.Add(db, "meta_attributes", "id", "m"), "nvpair", "id", "p", "name", "priority", "value", "1")
			root, err := trial.Begin(before, after, time.Now(), time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			diff, err := tc.end(root)
			if err != nil {
				t.Fatal(err)
			}
			endAfter := func(section, data string) (operation.Outcome, error) {
				out, err := operation.Apply(root, cib.Request{Op: cib.OpModify, Section: section, CanCreate: true, Data: []byte(data)}, operation.Meta{})
				if err != nil {
					t.Fatal(err)
				}
				return operation.Apply(out.Root, cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff)}, operation.Meta{})
			}
			if out, err := endAfter("configuration", tc.other); err == nil && !mentions(out.Root, "concurrent") {
				t.Errorf("the other client's write is lost:\n%s", document.Format(out.Root))
			}
			if _, err := endAfter("status", `<node_state id="1"/>`); err != nil {
				t.Errorf("after a change of the status: %v", err)
			}
		})
	}
}

func mentions(root *etree.Element, word string) bool {
	return bytes.Contains(document.Compact(root), []byte(word))
}
