// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// withLevels creates a document from fencing levels in the notation ID:TARGET:DEVICES.
func withLevels(text string) *etree.Element {
	root := document.Empty("")
	topology := document.Add(document.Child(root, "configuration"), "fencing-topology")
	for word := range strings.FieldsSeq(text) {
		parts := strings.Split(word, ":")
		document.Add(topology, "fencing-level", "id", parts[0], "target", parts[1], "index", "1", "devices", parts[2])
	}
	return root
}

func TestFencingLevelsAreMatchedByTarget(t *testing.T) {
	for title, c := range map[string]struct{ base, ours, theirs, want string }{
		"we shift the IDs":               {"f:n1:a g:n2:a", "f:n2:a", "f:n1:a g:n2:a,b", "f:n2:a,b"},
		"they shift the IDs":             {"f:n2:a", "f:n2:a,b", "f:n1:a g:n2:a", "f:n1:a g:n2:a,b"},
		"both use one new ID":            {"f:n1:a", "f:n1:a g:n2:a", "f:n1:a g:n3:b", "f:n1:a g:n2:a g-2:n3:b"},
		"one level has several elements": {"f:n1:a", "f:n1:a g:n1:c", "f:n1:a h:n1:b", "f:n1:a g:n1:c h:n1:b"},
		"they reuse an ID":               {"f:n1:a g:n2:a", "f:n1:a", "f:n1:a g:n3:b", "f:n1:a g:n3:b"},
	} {
		change, err := Parse(Diff(withLevels(c.base), withLevels(c.ours)).Bytes())
		if err != nil {
			t.Fatal(err)
		}
		got, conflicts := change.Apply(withLevels(c.theirs))
		if !document.Equal(got, withLevels(c.want)) || len(conflicts) > 0 {
			t.Errorf("%s: got the conflicts %v and\n%s", title, conflicts, document.Format(got))
		}
	}
}
