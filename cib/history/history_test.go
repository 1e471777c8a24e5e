// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

func parse(t testing.TB, resources string) *etree.Element {
	t.Helper()
	root, err := document.Parse([]byte(`<cib admin_epoch="0" epoch="1" num_updates="0"><configuration><resources>` + resources + `</resources></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return root
}

const (
	web     = `<primitive id="web" class="ocf" type="nginx"><meta_attributes id="web-m"><nvpair id="web-r" name="target-role" value="Started"/></meta_attributes></primitive>`
	stopped = `<primitive id="web" class="ocf" type="nginx"><meta_attributes id="web-m"><nvpair id="web-r" name="target-role" value="Stopped"/></meta_attributes></primitive>`
	db      = `<primitive id="db" class="ocf" type="pgsql"/>`
	ip      = `<primitive id="ip" class="ocf" type="IPaddr2"/>`
)

func TestUndoRevertsChangeOrReportsConflict(t *testing.T) {
	for _, c := range []struct{ name, before, after, now, want string }{
		{"a value", web + db, stopped + db, stopped + db + ip, web + db + ip},
		{"a new resource", db, db + ip, db + ip + web, db + web},
		{"a removed one, in its place", db + web + ip, db + ip, db + ip, db + web + ip},
		{"an order", db + web + ip, ip + db + web, ip + db + web, db + web + ip},
		{"already reverted by hand", web, stopped, web, web},
		{"already deleted", "", ip, db, db},
		{"changed again", web, stopped, strings.Replace(stopped, "Stopped", "Promoted", 1), "web has changed since: target-role=Promoted (was target-role=Stopped)"},
		{"the new resource has changed", db, db + web, db + stopped, "web has changed"},
		{"its resource is gone", web + db, stopped + db, db, "web has changed since: deleted"},
		{"recreated with other content", web, "", stopped, "web has changed"},
		{"another order since", db + web + ip, ip + db + web, web + ip + db, "resources has changed"},
	} {
		got, err := Undo(parse(t, c.now), parse(t, c.before), parse(t, c.after))
		switch {
		case strings.HasPrefix(c.want, "<"):
			if err != nil || !document.Equal(got, parse(t, c.want)) {
				t.Errorf("%s: %v\n%s", c.name, err, document.Format(got))
			}
		case !errors.Is(err, ErrConflict) || !strings.Contains(err.Error(), c.want):
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

// drawConfig returns a random configuration with a few resources and attributes.
func drawConfig(t *rapid.T) *etree.Element {
	root := document.Empty("")
	resources := document.Section(root, "resources")
	for _, id := range rapid.Permutation([]string{"a", "b", "c", "d", "e"}).Draw(t, "order")[:rapid.IntRange(0, 5).Draw(t, "n")] {
		p := document.Add(resources, "primitive", "id", id, "type", rapid.SampledFrom([]string{"x", "y"}).Draw(t, "type"))
		for i := range rapid.IntRange(0, 3).Draw(t, "pairs") {
			document.Add(p, "nvpair", "id", id+strconv.Itoa(i), "value", rapid.SampledFrom([]string{"1", "2"}).Draw(t, "value"))
		}
	}
	return root
}

// This test checks that undoing the most recent change restores the previous document exactly.
func TestUndoingLastChangeRestoresPreviousDocument(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		before, after := drawConfig(t), drawConfig(t)
		got, err := Undo(after, before, after)
		if err != nil || !document.Equal(got, before) {
			t.Fatalf("%v: from\n%sto\n%sand back\n%s", err, document.Format(before), document.Format(after), document.Format(got))
		}
	})
}

// changesOf returns the changes between successive documents, newest first.
func changesOf(versions []*etree.Element) Changes {
	return func(yield func(disk.Change, error) bool) {
		for i := len(versions) - 1; i > 0; i-- {
			a, b := versions[i-1], versions[i]
			if !yield(disk.Change{Forward: patch.Make(a, b), Back: patch.Make(b, a)}, nil) {
				return
			}
		}
	}
}

func TestEveryPastVersionCanBeReconstructed(t *testing.T) {
	var versions []*etree.Element
	for i, resources := range []string{"", db, db + web, db + stopped, ip + db + stopped, stopped} {
		root := parse(t, resources)
		document.SetVersions(root, 0, uint64(i+3), uint64(i%2))
		versions = append(versions, root)
	}
	now := document.Clone(versions[5])
	document.SetVersions(now, 0, 8, 99) // simulate later status updates
	document.Add(document.Child(now, "status"), "node_state", "id", "1")
	for i, want := range versions[:5] {
		got, err := At(now, changesOf(versions), cib.Version{Epoch: uint64(i + 3)})
		if err != nil || !document.Equal(document.Child(got, "configuration"), document.Child(want, "configuration")) {
			t.Errorf("epoch %d: %v\n%s", i+3, err, document.Format(got))
		}
		before, after, err := Around(now, changesOf(versions), cib.Version{Epoch: uint64(i + 4)})
		if err != nil || !document.Equal(document.Child(before, "configuration"), document.Child(want, "configuration")) ||
			!document.Equal(document.Child(after, "configuration"), document.Child(versions[i+1], "configuration")) {
			t.Errorf("the change to epoch %d: %v", i+4, err)
		}
	}
	if _, err := At(now, changesOf(versions), cib.Version{Epoch: 2}); !errors.Is(err, ErrUnknown) {
		t.Errorf("a version from before the history: %v", err)
	}
	if _, err := At(now, changesOf(versions[:4]), cib.Version{Epoch: 3}); !errors.Is(err, ErrUnknown) || !strings.Contains(err.Error(), "missing") {
		t.Errorf("a history with a gap: %v", err)
	}
}

func TestEachChangeIsDescribedInPlainWords(t *testing.T) {
	for _, c := range []struct {
		before, after string
		want          []string
	}{
		{web, stopped, []string{"web: target-role=Stopped (was Started)"}},
		{db, db + web, []string{"added primitive web"}},
		{db + ip, ip, []string{"removed primitive db"}},
		{db, strings.Replace(db, "pgsql", "mysql&#10;", 1), []string{`primitive db type=mysql\n (was pgsql)`}},
		{`<primitive id="web" class="ocf" type="nginx"/>`, web, []string{"web: target-role=Started (new)"}},
		{web, strings.Replace(web, `<nvpair id="web-r" name="target-role" value="Started"/>`, "", 1), []string{"web: target-role removed (was Started)"}},
		{db + web + ip, ip + db + web, []string{"moved primitive ip"}},
	} {
		for ch := range changesOf([]*etree.Element{parse(t, c.before), parse(t, c.after)}) {
			if diff := cmp.Diff(c.want, Words(ch)); diff != "" {
				t.Error(diff)
			}
		}
	}
}

func TestParseVersionAcceptsShortForms(t *testing.T) {
	for text, want := range map[string]cib.Version{"12": {Epoch: 12}, "1.12": {AdminEpoch: 1, Epoch: 12}, "0.7.33": {Epoch: 7}} {
		if got, err := ParseVersion(text); err != nil || got != want {
			t.Errorf("%s: %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "x", "1.2.3.4", "-1", "99999999999"} {
		if _, err := ParseVersion(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestUndoFailsIfTargetOfFencingLevelHasChanged(t *testing.T) {
	withLevel := func(target, devices string) *etree.Element {
		root := parse(t, "")
		topology := document.Add(document.Child(root, "configuration"), "fencing-topology")
		document.Add(topology, "fencing-level", "id", "l", "target", target, "devices", devices)
		return root
	}
	if _, err := Undo(withLevel("n3", "a,b"), withLevel("n2", "a"), withLevel("n2", "a,b")); !errors.Is(err, ErrConflict) {
		t.Errorf("got %v, want a conflict", err)
	}
}

func TestUndoFailsAfterLaterEditOfResourceSets(t *testing.T) {
	withSets := func(sets ...string) *etree.Element {
		root := parse(t, "")
		order := document.Add(document.Add(document.Child(root, "configuration"), "constraints"), "rsc_order", "id", "o")
		for i, members := range sets {
			set := document.Add(order, "resource_set", "id", fmt.Sprint("o-", i))
			for _, id := range members {
				document.Add(set, "resource_ref", "id", string(id))
			}
		}
		return root
	}
	if _, err := Undo(withSets("abcd"), withSets("ax", "bc"), withSets("abc")); !errors.Is(err, ErrConflict) {
		t.Errorf("got %v, want a conflict", err)
	}
}

func TestUndoFailsIfPositionInGroupIsAmbiguous(t *testing.T) {
	withGroup := func(members string) *etree.Element {
		root := parse(t, "")
		group := document.Add(document.Child(root, "configuration"), "group", "id", "g")
		for _, id := range members {
			document.Add(group, "primitive", "id", string(id))
		}
		return root
	}
	if _, err := Undo(withGroup("cda"), withGroup("ac"), withGroup("ca")); !errors.Is(err, ErrConflict) {
		t.Errorf("undoing a swap around a new member: got %v, want a conflict", err)
	}
	for now, want := range map[string]error{"abe": nil, "be": ErrConflict, "abce": ErrConflict} {
		if _, err := Undo(withGroup(now), withGroup("abd"), withGroup("abe")); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", now, err, want)
		}
	}
}

// This test checks that an undo does not bring back a deleted resource. A change moves a
// resource into a group, and a later change deletes the resource. Undoing the move must then
// fail with a conflict.
func TestUndoingAMoveDoesNotRestoreDeletedResource(t *testing.T) {
	group := func(members string) string { return `<group id="g">` + members + `</group>` }
	before, after := parse(t, db+group(ip)), parse(t, group(ip+db))
	for now, want := range map[string]error{ip + db: nil, ip: ErrConflict, ip + web: ErrConflict} {
		if _, err := Undo(parse(t, group(now)), before, after); !errors.Is(err, want) {
			t.Errorf("with the members %s: got %v, want %v", now, err, want)
		}
	}
}

func TestUndoOfRenameFailsIfResourceWasDeleted(t *testing.T) {
	renamed := strings.Replace(db, `"db"`, `"new"`, 1)
	for now, want := range map[string]error{renamed + ip: nil, db + ip: nil, ip: ErrConflict} {
		if _, err := Undo(parse(t, now), parse(t, db+ip), parse(t, renamed+ip)); !errors.Is(err, want) {
			t.Errorf("with the resources %s: got %v, want %v", now, err, want)
		}
	}
}

func TestUndoDistinguishesTagsFromResources(t *testing.T) {
	now := parse(t, ip)
	document.Add(document.Add(document.Child(now, "configuration"), "tags"), "tag", "id", "new")
	renamed := strings.Replace(db, `"db"`, `"new"`, 1)
	if _, err := Undo(now, parse(t, db+ip), parse(t, renamed+ip)); !errors.Is(err, ErrConflict) {
		t.Errorf("got %v, want a conflict", err)
	}
}

func TestConflictDoesNotRevealSecrets(t *testing.T) {
	withPassword := func(value string) *etree.Element {
		return parse(t, `<primitive id="p"><instance_attributes id="i"><nvpair id="n" name="passwd" value="hush`+value+
			`"/></instance_attributes></primitive>`)
	}
	_, err := Undo(withPassword("3"), withPassword("1"), withPassword("2"))
	if !errors.Is(err, ErrConflict) || strings.Contains(err.Error(), "hush") {
		t.Errorf("got %v, want a conflict without the values", err)
	}
}

func TestUndoRevertsChangeOfSchema(t *testing.T) {
	withSchema := func(name string) *etree.Element {
		root := parse(t, db)
		document.Set(root, "validate-with", name)
		return root
	}
	before, after := withSchema("pacemaker-3.5"), withSchema("pacemaker-3.7")
	if got, err := Undo(after, before, after); err != nil || !document.Equal(got, before) {
		t.Errorf("got error %v and\n%s", err, document.Format(got))
	}
	if _, err := Undo(withSchema("pacemaker-3.9"), before, after); !errors.Is(err, ErrConflict) {
		t.Errorf("after a second upgrade: got %v, want a conflict", err)
	}
}
