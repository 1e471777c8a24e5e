// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package acl

import (
	"strings"
	"testing"

	"github.com/beevik/etree"
	"github.com/cockroachdb/datadriven"

	"github.com/quorate/quorate/cib/document"
)

func parse(t testing.TB, text string) *etree.Element {
	t.Helper()
	root, err := document.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// TestACLRulesControlAccessToElements runs the scripts in testdata. The command "cib" sets
// the document, "view" prints the part of the document or section that a user may read,
// and "rights" prints the user's right to each element. The type Guard is tested in the
// package cib/operation.
func TestACLRulesControlAccessToElements(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		var root *etree.Element
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "cib" {
				root = parse(t, d.Input)
				return ""
			}
			u := User{}
			d.MaybeScanArgs(t, "user", &u.Name)
			for _, a := range d.CmdArgs {
				if a.Key == "groups" {
					u.Groups = a.Vals
				}
			}
			rules, bound := Of(root, u)
			if !bound {
				return "everything\n"
			}
			switch d.Cmd {
			case "view":
				seen := rules.On(root).View()
				if d.HasArg("section") {
					var name string
					d.ScanArgs(t, "section", &name)
					seen = document.Section(seen, name)
				}
				if seen != nil {
					return string(document.Format(seen))
				}
				return "nothing\n"
			case "rights":
				var b strings.Builder
				access := rules.On(root)
				for e := range document.All(root, "") {
					b.WriteString([]string{"-  ", "r  ", "rw "}[access.To(e)] + document.Path(e) + "\n")
				}
				return b.String()
			}
			t.Fatalf("%s: unknown command %s", d.Pos, d.Cmd)
			return ""
		})
	})
}

func TestEnablingACLsDoesNotDependOnDate(t *testing.T) {
	set := func(content string) string {
		return `<cib><configuration><crm_config>` + content + `</crm_config></configuration></cib>`
	}
	const never = `<rule id="r"><date_expression id="d" operation="lt" end="1990-01-01"/></rule>`
	for text, want := range map[string]bool{
		`<cib/>`: false,
		set(`<cluster_property_set id="a"><nvpair id="n" name="enable-acl" value="yes"/></cluster_property_set>`):              true,
		set(`<cluster_property_set id="a"><nvpair id="n" name="enable-acl" value="maybe"/></cluster_property_set>`):            false,
		set(`<cluster_property_set id="a">` + never + `<nvpair id="n" name="enable-acl" value="1"/></cluster_property_set>`):   true,
		set(`<cluster_property_set id="a">` + never + `<nvpair id="n" name="enable-acl" value="off"/></cluster_property_set>`): false,
		set(`<cluster_property_set id="a" score="1"><nvpair id="n" name="enable-acl" value="true"/></cluster_property_set>` +
			`<cluster_property_set id="cib-bootstrap-options"><nvpair id="m" name="enable-acl" value="false"/></cluster_property_set>`): false,
	} {
		root := parse(t, text)
		if got := Enabled(root); got != want {
			t.Errorf("Enabled = %t, want %t: %s", got, want, text)
		}
		for e := range document.All(root, "cluster_property_set") {
			if e.Parent() == nil || e.Parent().Tag != "crm_config" {
				t.Errorf("Enabled took a set out of the document: %s", text)
			}
		}
	}
}

func TestOnlyPrivilegedUsersAreExemptFromACLs(t *testing.T) {
	root := parse(t, `<cib><configuration><crm_config><cluster_property_set id="a"><nvpair id="n" name="enable-acl" value="true"/></cluster_property_set></crm_config>
		<acls><acl_role id="no"><acl_permission id="p" kind="deny" xpath="/"/></acl_role><acl_target id="root"><role id="no"/></acl_target></acls></configuration></cib>`)
	for name, want := range map[string]bool{"": false, "root": false, "hacluster": false, "alice": true, "0": true, "Root": true} {
		if _, bound := Of(root, User{Name: name}); bound != want {
			t.Errorf("user %q: bound = %t, want %t", name, bound, want)
		}
	}
}
