// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package trial

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a rollback succeeds even if a resource was deleted after the unconfirmed commit. The
// deleted resource was a member of a resource set that the commit changed.
func TestRollbackSucceedsAfterMemberOfResourceSetWasDeleted(t *testing.T) {
	// build returns a CIB with one order constraint. Each letter in the first argument is the ID of a resource.
	// Each word in the second argument describes one resource set of the constraint, with one letter for each
	// member.
	build := func(resources, sets string) *etree.Element {
		root := document.Empty("pacemaker-3.9")
		for _, id := range resources {
			document.Add(document.Section(root, "resources"), "primitive", "id", string(id), "class", "lsb", "type", "x")
		}
		order := document.Add(document.Section(root, "constraints"), "rsc_order", "id", "o")
		for i, word := range strings.Fields(sets) {
			set := document.Add(order, "resource_set", "id", fmt.Sprint("o-", i))
			for _, id := range word {
				document.Add(set, "resource_ref", "id", string(id))
			}
		}
		return root
	}
	for _, deleted := range []string{"nothing", "b"} {
		root, err := Begin(build("abcdx", "ab cd"), build("abcdx", "abx cd"), time.Unix(0, 0), time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range root.FindElements(".//*[@id='" + deleted + "']") {
			e.Parent().RemoveChild(e)
		}
		if _, _, err := TakeBack(root); err != nil {
			t.Errorf("%s was deleted: %v", deleted, err)
		}
	}
}
