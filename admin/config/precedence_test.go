// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/pengine/status"
)

func TestSaveAndLoadPreserveOptionPrecedence(t *testing.T) {
	for kind, section := range map[string][2]string{
		"property":     {"crm_config", "cluster_property_set"},
		"rsc_defaults": {"rsc_defaults", "meta_attributes"},
		"op_defaults":  {"op_defaults", "meta_attributes"},
	} {
		saved := configured(t, kind+" usual: x=overridden\n"+kind+" special: x=effective\n")
		objects := saved.Objects()
		Sort(objects)
		for _, c := range []*Config{saved, configured(t, saved.Text(objects, grammar.Style{}))} {
			values := rule.Values{}
			rule.Blocks(document.Section(c.Root(), section[0]), section[1], "", &rule.Input{}, values)
			if values["x"] != "effective" {
				t.Errorf("%s: the value is %q", kind, values["x"])
			}
		}
	}
}

func TestNewMetaAttributeOverridesOtherSets(t *testing.T) {
	const conditional = " meta rule not_defined nothing target-role=Started"
	for _, sets := range []string{
		"", conditional, " meta priority=1" + conditional, " meta target-role=Started" + conditional,
		" meta $id-ref=shared", " meta 10: rule not_defined nothing target-role=Started", " meta @role", " meta @role:target-role",
	} {
		c := configured(t, sharedRole+"primitive db ocf:pacemaker:Dummy"+sets+"\n")
		db, _ := c.Find("db")
		c.SetMeta(db.Element, "target-role", "Stopped", nil)
		checkRole(t, c, "db", "Stopped")
	}
}

const sharedRole = "rsc_template base ocf:pacemaker:Dummy meta $id=shared $role:target-role=Started\n"

// checkRole checks the target-role that the scheduler finds for a resource.
func checkRole(t *testing.T, c *Config, id, want string) {
	t.Helper()
	if faults := schema.Validate(c.Root(), nil); len(faults) > 0 {
		t.Error(faults)
	}
	cluster, err := status.Unpack(document.Clone(c.Root()), status.Settings{})
	if err != nil {
		t.Fatal(err)
	}
	if got := cluster.FindResource(id, status.MatchBasename).Meta["target-role"]; got != want {
		t.Errorf("%s: the target-role is %q, want %q", c.Line(id, nil), got, want)
	}
}

func TestMetaAttributeOfGroupOverridesTemplateOfMember(t *testing.T) {
	c := configured(t, sharedRole+"primitive db @base\ngroup g db\n")
	g, _ := c.Find("g")
	for _, role := range []string{"Stopped", "Stopped", "Started"} {
		c.SetMeta(g.Element, "target-role", role, func(string, string) bool { return true })
		checkRole(t, c, "db", role)
	}
	if got := c.Line("db", nil); got != "primitive db @base" {
		t.Errorf("the member is now %q", got)
	}
}

func TestSetCommandChangesTheEffectiveValue(t *testing.T) {
	c := configured(t, "primitive db ocf:pacemaker:Dummy meta target-role=Started meta target-role=Started\n")
	if err := c.Set("db.target-role", "Stopped"); err != nil {
		t.Fatal(err)
	}
	checkRole(t, c, "db", "Stopped")
}

func TestNodeDefinitionRespectsAttributePrecedence(t *testing.T) {
	const saved = "node n attributes 10: a=1 attributes 5: a=2 attributes b=1 attributes b=2"
	for typed, want := range map[string]string{
		saved:                   saved,
		"node n attributes a=3": "node n attributes 10: a=3 attributes 5: a=3 attributes b=1 attributes b=2",
	} {
		if got := configured(t, saved+"\n"+typed+"\n").Line("n", nil); got != want {
			t.Errorf("%q gave %q", typed, got)
		}
	}
}

func TestOverriddenResourceDefaultIsReported(t *testing.T) {
	c := configured(t, "rsc_defaults priority=1\nrsc_defaults later: priority=2\n")
	c.Notes() // discard the note from loading the configuration
	if err := c.Define([]string{"rsc_defaults", "priority=3"}); err != nil {
		t.Fatal(err)
	}
	if notes := c.Notes(); len(notes) != 1 || !strings.Contains(notes[0], "later") {
		t.Errorf("the notes are %q", notes)
	}
}

func TestChangingAGroupPreservesSharedMetaAttributes(t *testing.T) {
	for _, shared := range []string{"Stopped", "Started"} {
		for _, reference := range []string{"$id-ref=shared", "@role"} {
			c := configured(t, "primitive db ocf:pacemaker:Dummy meta $id=shared $role:target-role="+shared+"\ngroup g db\n"+
				"primitive other ocf:pacemaker:Dummy meta "+reference+"\n")
			g, _ := c.Find("g")
			for _, role := range []string{"Stopped", "Stopped", "Started", "Stopped"} {
				c.SetMeta(g.Element, "target-role", role, func(string, string) bool { return true })
				checkRole(t, c, "db", role)
				checkRole(t, c, "other", shared)
			}
		}
	}
}

func TestLoadingPropertiesUpdatesRuleAndScore(t *testing.T) {
	const (
		plain       = "property hold: priority=1"
		conditional = "property hold: rule date lt 2020-01-01 priority=1"
		scored      = `xml <cluster_property_set id="hold" score="10">` +
			`<nvpair name="priority" value="1" id="hold-priority"/></cluster_property_set>`
	)
	push := func(c *Config, list []grammar.Object) error { return c.Push(list, false) }
	for name, tc := range map[string]struct {
		load            func(*Config, []grammar.Object) error
		had, file, want string
	}{
		"push removes a rule":   {push, conditional + " is-managed=false", plain, plain},
		"push removes a score":  {push, scored, plain, plain},
		"push adds a score":     {push, plain, scored, scored},
		"push keeps a value":    {push, conditional + " is-managed=false", conditional, conditional + " is-managed=false"},
		"update adds a score":   {(*Config).Update, plain, scored, scored},
		"update keeps the rule": {(*Config).Update, conditional, plain, conditional},
	} {
		c := configured(t, tc.had+"\n")
		if err := tc.load(c, mustRead(t, c, tc.file+"\n")); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got, want := c.Line("hold", nil), configured(t, tc.want+"\n").Line("hold", nil); got != want || got == "" {
			t.Errorf("%s: the set is %q, want %q", name, got, want)
		}
	}
}
