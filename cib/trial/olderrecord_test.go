// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package trial

import (
	"os"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// The release ad9bb27 wrote the files in testdata. Its commit takes ip out of the group g, changes parts of ip, a node
// and the properties, redirects a constraint, and replaces a resource. It also changes a promotion score.
func TestRollbackOfRecordFromOlderRelease(t *testing.T) {
	read := func(name string) *etree.Element {
		data, err := os.ReadFile("testdata/" + name + ".xml")
		if err != nil {
			t.Fatal(err)
		}
		root, err := document.Parse(data)
		if err != nil {
			t.Fatal(err)
		}
		return root
	}
	root, want := read("unconfirmed-by-ad9bb27"), read("before")
	for _, e := range []*etree.Element{root, want} {
		document.Set(e.FindElement("//nvpair[@name='master-db']"), "value", "-1000")
		document.Set(e.FindElement("//nvpair[@name='rack']"), "value", "2")
	}
	diff, err := TakeBack(root)
	if got := applied(t, root, diff, err); !document.Equal(got, want) {
		t.Errorf("got\n%swant\n%s", document.Format(got), document.Format(want))
	}
	document.Add(document.Section(root, "resources"), "clone", "id", "c").AddChild(document.ByID(root, "group", "g"))
	if _, err := TakeBack(root); err == nil {
		t.Error("the rollback puts ip into a group that has been cloned since")
	}
}
