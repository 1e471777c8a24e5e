// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
)

// The configured function returns a test configuration that contains the objects defined in text. The text is in
// the crm language.
func configured(t *testing.T, text string) *Config {
	t.Helper()
	c := begin(t)
	if err := c.Update(mustRead(t, c, text)); err != nil {
		t.Fatal(err)
	}
	return c
}

const templated = `rsc_template slow ocf:pacemaker:Dummy \
	op stop interval=0 timeout=600s on-fail=block op_params mode=gentle \
	op monitor interval=10s timeout=100s \
	op monitor interval=11s role=Promoted
primitive db @slow
`

func TestEditingOperationPreservesOperationsFromTemplate(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(c *Config, db grammar.Object) error
		want   []string
	}{
		"trace": {
			func(c *Config, db grammar.Object) error { return c.Trace(db.Element, "", "", "") },
			[]string{"op stop interval=0 timeout=600s on-fail=block op_params mode=gentle trace_ra=1"},
		},
		"trace a probe": {
			func(c *Config, db grammar.Object) error { return c.Trace(db.Element, "monitor", "0", "") },
			[]string{"op monitor interval=10s timeout=100s op", "op monitor interval=0 op_params trace_ra=1"},
		},
		"give a timeout": {
			func(c *Config, db grammar.Object) error {
				c.AddOperation(db, document.New("op", "name", "stop", "interval", "0", "timeout", "30s"))
				return nil
			},
			[]string{"@slow op stop interval=0 timeout=30s on-fail=block op_params mode=gentle"},
		},
		"add a monitor": {
			func(c *Config, _ grammar.Object) error { return c.AddMonitor([]string{"monitor", "db", "60s"}) },
			[]string{"op monitor interval=10s timeout=100s", "op monitor interval=60s"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := configured(t, templated)
			template := c.Line("slow", nil)
			db, _ := c.Find("db")
			if err := tc.change(c, db); err != nil {
				t.Fatal(err)
			}
			for _, want := range tc.want {
				if got := c.Line("db", nil); !strings.Contains(got, want) {
					t.Errorf("%q lacks %q", got, want)
				}
			}
			if got := c.Line("slow", nil); got != template {
				t.Errorf("the template changed to %q", got)
			}
			if faults := schema.Validate(c.Root(), nil); len(faults) > 0 {
				t.Error(faults)
			}
		})
	}
}

func TestUntraceRestoresOperationsInheritedFromTemplate(t *testing.T) {
	for _, op := range [][2]string{{"", ""}, {"stop", ""}, {"monitor", "0"}} {
		c := configured(t, templated)
		before := document.Clone(c.Root())
		db, _ := c.Find("db")
		if err := c.Trace(db.Element, op[0], op[1], ""); err != nil {
			t.Fatal(err)
		}
		c.Untrace(db.Element, op[0], op[1])
		if !document.Equal(before, c.Root()) {
			t.Errorf("operation %q: the primitive is now %q", op, c.Line("db", nil))
		}
	}
}

func TestEditingOperationPreservesOperationsFromIDRef(t *testing.T) {
	c := configured(t, "primitive web ocf:pacemaker:Dummy operations $id=usual op stop timeout=600s op monitor interval=10s\n"+
		"primitive db ocf:pacemaker:Dummy operations $id-ref=usual\n")
	web := c.Line("web", nil)
	db, _ := c.Find("db")
	if err := c.Trace(db.Element, "stop", "", ""); err != nil {
		t.Fatal(err)
	}
	const want = "Dummy op stop timeout=600s interval=0 op_params trace_ra=1 op monitor interval=10s"
	if got := c.Line("db", nil); !strings.HasSuffix(got, want) || c.Line("web", nil) != web {
		t.Errorf("the primitives are now %q and %q", got, c.Line("web", nil))
	}
}

func TestTemplateInUseCannotBeDeleted(t *testing.T) {
	c := configured(t, templated)
	before := document.Clone(c.Root())
	template, _ := c.Find("slow")
	if err := c.Exchange([]grammar.Object{template}, mustRead(t, c, "rsc_template renamed ocf:pacemaker:Dummy\n")); err == nil {
		t.Error("an edit deleted a template that is in use")
	}
	if err := c.Push(mustRead(t, c, "primitive db @slow\n"), false); err == nil {
		t.Error("a push deleted a template that is in use")
	}
	if !document.Equal(before, c.Root()) {
		t.Errorf("the configuration is now %s", document.Compact(c.Root()))
	}
	for _, file := range []string{"primitive db ocf:pacemaker:Dummy\n", "primitive web ocf:pacemaker:Dummy\n"} {
		c := configured(t, templated)
		if err := c.Push(mustRead(t, c, file), false); err != nil || c.Taken("slow") {
			t.Errorf("%q did not delete the unused template: %v", file, err)
		}
	}
}
