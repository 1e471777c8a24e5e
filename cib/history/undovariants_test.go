// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"errors"
	"fmt"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// renamedObjects holds a configuration for each kind of object that the test renames. The %s
// is replaced with the object's ID.
var renamedObjects = map[string]string{
	"control": `<resources><primitive id="%s" class="ocf" type="pgsql"/></resources><constraints/>`,
	"bundle":  `<resources><bundle id="%s"><podman image="db" replicas="1"/></bundle></resources><constraints/>`,
}

func parseConfiguration(t *testing.T, text string) *etree.Element {
	t.Helper()
	root, err := document.Parse([]byte(`<cib><configuration>` + text + `</configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func checkUndoIsRefused(t *testing.T, now, before, after string) {
	t.Helper()
	got, err := Undo(parseConfiguration(t, now), parseConfiguration(t, before), parseConfiguration(t, after))
	if err == nil {
		t.Errorf("want a conflict, got\n%s", document.Format(got))
	} else if !errors.Is(err, ErrConflict) {
		t.Error(err)
	}
}

func TestUndoFailsAfterASecondRename(t *testing.T) {
	for kind, format := range renamedObjects {
		t.Run(kind, func(t *testing.T) {
			checkUndoIsRefused(t, fmt.Sprintf(format, "c"), fmt.Sprintf(format, "a"), fmt.Sprintf(format, "b"))
		})
	}
}

func TestRenameCannotBeUndoneAfterTheObjectIsDeleted(t *testing.T) {
	for kind, format := range renamedObjects {
		t.Run(kind, func(t *testing.T) {
			checkUndoIsRefused(t, `<resources/><constraints/>`, fmt.Sprintf(format, "a"), fmt.Sprintf(format, "b"))
		})
	}
}

// This test renames a remote node's connection resource and then deletes the resource. An attempt to undo the rename
// must fail. The nodes section still has an entry with the same ID as the resource. Undo must not mistake that entry
// for the resource.
func TestUndoDistinguishesNodeEntriesFromResources(t *testing.T) {
	const remote = `<resources><primitive id="%s" class="ocf" provider="pacemaker" type="remote"/></resources>`
	for name, nodes := range map[string]string{"control": `<nodes/>`, "entry": `<nodes><node id="b" uname="b" type="remote"/></nodes>`} {
		t.Run(name, func(t *testing.T) {
			checkUndoIsRefused(t, nodes+`<resources/>`, nodes+fmt.Sprintf(remote, "a"), nodes+fmt.Sprintf(remote, "b"))
		})
	}
}
