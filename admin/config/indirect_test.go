// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
)

// edited creates a new Config from c's edited configuration, runs the given commands on the
// new Config, and returns it. Semicolons separate the commands.
func edited(t *testing.T, c *Config, commands string) *Config {
	t.Helper()
	c = New(document.Clone(c.root), nil)
	for command := range strings.SplitSeq(commands, ";") {
		if err := runCommands(c, command); err != nil {
			t.Fatalf("%s: %v", command, err)
		}
	}
	return c
}

func TestGroupDeletionConflictsWithConstraintEdit(t *testing.T) {
	const resources = "primitive a lsb:a;primitive b lsb:b;primitive c lsb:c;primitive x lsb:x;group g a b;"
	for _, tc := range []struct{ before, after, conflicts string }{
		{"order o Optional: c g", "order o Mandatory: c g", "[o]"},
		{"order o Mandatory: x g", "order o Mandatory: c g", "[o]"},
		{"order o Mandatory: c g", "order o Mandatory: c:promote g:start", "[o]"},
		{"colocation o 5: g c", "colocation o inf: g c", "[o]"},
		{"location o g 5: alpha", "location o g -inf: alpha", "[o]"},
		{"rsc_ticket o site: g", "rsc_ticket o site: g loss-policy=fence", "[o]"},
		{"order o Mandatory: c g", "order o Mandatory: c g;order p Mandatory: x c", "[]"},
	} {
		base := edited(t, begin(t), resources+tc.before)
		ours := edited(t, base, "delete g")
		merged, conflicts := ours.Rebase(edited(t, base, "delete o;"+tc.after).root)
		if fmt.Sprint(conflicts) != tc.conflicts {
			t.Errorf("%+v: got the conflicts %v", tc, conflicts)
		}
		// A forced commit writes the merged configuration despite any conflict. In that
		// configuration, the constraint o and its copy o-b must both have the user's version.
		for _, id := range []string{"o", "o-b"} {
			if got, want := merged.Line(id, nil), ours.Line(id, nil); got != want || want == "" {
				t.Errorf("%+v: got %q, want %q", tc, got, want)
			}
		}
	}
}

func TestRebaseReportsAConflictIfAnEditedConstraintWasCopied(t *testing.T) {
	base := edited(t, begin(t), "primitive a lsb:a;primitive b lsb:b;primitive c lsb:c;group g a b;order o Optional: c g")
	ours := New(base.root, nil)
	old, _ := ours.Find("o")
	if err := ours.Exchange([]grammar.Object{old}, mustRead(t, ours, "order o Mandatory: c g")); err != nil {
		t.Fatal(err)
	}
	if _, conflicts := ours.Rebase(edited(t, base, "delete g").root); fmt.Sprint(conflicts) != "[o]" {
		t.Errorf("got the conflicts %v", conflicts)
	}
}

func TestRebaseMergesTwoRenamesInOneConstraint(t *testing.T) {
	base := edited(t, begin(t), "primitive a lsb:a;primitive b lsb:b;group g a;order o Mandatory: g b")
	merged, conflicts := edited(t, base, "rename g first").Rebase(edited(t, base, "rename b second").root)
	if got := merged.Line("o", nil); got != "order o Mandatory: first second" || len(conflicts) > 0 {
		t.Errorf("got %q and the conflicts %v", got, conflicts)
	}
}

func TestRebaseDetectsConflictBetweenOptionAliases(t *testing.T) {
	base := edited(t, begin(t), "property batch-limit=7")
	ours, theirs := edited(t, base, "property stonith-enabled=true"), edited(t, base, "property fencing-enabled=false")
	merged, conflicts := ours.Rebase(theirs.root)
	if got := merged.Line("cib-bootstrap-options", nil); !strings.Contains(got, "fencing-enabled=true") || len(conflicts) != 1 {
		t.Errorf("got %q and the conflicts %v", got, conflicts)
	}
}

func TestRebaseReportsAConflictIfANewSetOverridesTheEdit(t *testing.T) {
	const resource = "primitive a lsb:a"
	for _, tc := range []struct{ base, ours, owner, tag, name, conflicts string }{
		{resource, "rsc_defaults k=ours", "rsc_defaults", "meta_attributes", "k", "[added.k]"},
		{"op_defaults k=old", "set op-options.k ours", "op_defaults", "meta_attributes", "k", "[added.k]"},
		{"rsc_defaults k=ours", "rsc_defaults k=ours", "rsc_defaults", "meta_attributes", "k", "[added.k]"},
		{resource, "node alpha attributes k=ours", "node", "instance_attributes", "k", "[1.k]"},
		{resource + " meta k=old", "set a.k ours", "primitive", "meta_attributes", "k", "[a.k]"},
		{resource, "rsc_defaults k=ours", "rsc_defaults", "meta_attributes", "other", "[]"},
	} {
		base := edited(t, begin(t), tc.base)
		theirs := New(document.Clone(base.root), nil)
		if tc.owner == "rsc_defaults" {
			theirs.section(tc.owner, true)
		}
		set := document.Add(theirs.root.FindElement(".//"+tc.owner), tc.tag, "id", "added")
		document.Add(set, "nvpair", "id", "added-pair", "name", tc.name, "value", "theirs")

		merged, conflicts := edited(t, base, tc.ours).Rebase(theirs.root)
		_, pair := rule.PrecedenceOf(merged.root, merged.root.FindElement(".//"+tc.owner), tc.tag).Source("k")
		if got := document.Get(pair, "value"); got != "ours" || fmt.Sprint(conflicts) != tc.conflicts {
			t.Errorf("%+v: the effective value is %q, and the conflicts are %v", tc, got, conflicts)
		}
	}
}

func TestLoadWarnsIfAnotherSetOverridesResourceDefault(t *testing.T) {
	for name, load := range map[string]func(*Config) error{
		"update": func(c *Config) error { return c.Update(mustRead(t, c, "rsc_defaults first: k=new")) },
		"push": func(c *Config) error {
			return c.Push(mustRead(t, c, "rsc_defaults first: k=new\nrsc_defaults second: k=old"), false)
		},
	} {
		c := edited(t, begin(t), "rsc_defaults first: a=b;rsc_defaults second: k=old")
		c.Notes()
		if err := load(c); err != nil {
			t.Fatal(err)
		}
		if notes := fmt.Sprint(c.Notes()); !strings.Contains(notes, "the set second takes precedence") {
			t.Errorf("%s: got the notes %s", name, notes)
		}
	}
}

func TestSetCommandOnAGroupReportsWhichMemberItChanged(t *testing.T) {
	c := edited(t, begin(t), "primitive a lsb:a;primitive b lsb:b meta target-role=Started;group g a b;set g.target-role Stopped")
	if notes := fmt.Sprint(c.Notes()); !strings.Contains(notes, "only for its member b") {
		t.Errorf("got the notes %s", notes)
	}
}
