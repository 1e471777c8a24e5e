// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package options

import (
	"errors"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/invariant"
	"github.com/quorate/quorate/internal/value"
)

var noon = time.Date(2026, 7, 1, 12, 0, 0, 0, time.UTC)

// cibWithConfig returns a CIB whose crm_config has the given content.
func cibWithConfig(t *testing.T, config string) *etree.Element {
	t.Helper()
	root, err := document.Parse([]byte(`<cib><configuration><crm_config>` + config + `</crm_config></configuration></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// cibWithOptions returns a CIB that has one set of cluster properties. Its arguments are
// alternating names and values.
func cibWithOptions(t *testing.T, pairs ...string) *etree.Element {
	t.Helper()
	set := `<cluster_property_set id="s">`
	for i := 0; i < len(pairs); i += 2 {
		set += `<nvpair id="` + pairs[i] + `" name="` + pairs[i] + `" value="` + document.EscapeAttr(pairs[i+1]) + `"/>`
	}
	return cibWithConfig(t, set+`</cluster_property_set>`)
}

func TestUnsetOptionsHaveValidDefaults(t *testing.T) {
	for _, c := range []Cluster{{}, Read(nil, noon), Read(cibWithOptions(t), noon), Read(document.New("cib"), noon)} {
		if !c.Bool("stonith-enabled") || c.Duration("stonith-timeout") != time.Minute || c.Int("node-health-red") != -value.Infinity ||
			c.Text("no-quorum-policy") != "stop" || c.Set("stonith-enabled") || c.Int("load-threshold") != 80 {
			t.Errorf("wrong defaults in %v", c)
		}
	}
	for _, o := range allOptions() {
		if o.Default != "" && !o.Valid(o.Default) {
			t.Errorf("%s cannot have its own default %q", o.Name, o.Default)
		}
	}
}

func TestOptionAliasesAreEquivalent(t *testing.T) {
	for _, set := range []string{"stonith-enabled", "fencing-enabled", "stonith_enabled"} {
		for _, word := range []string{"False", "NO", "off", "0"} {
			c := Read(cibWithOptions(t, set, word), noon)
			if c.Bool("stonith-enabled") || c.Bool("fencing-enabled") || !c.Set("stonith-enabled") {
				t.Errorf("%s=%s: fencing is on", set, word)
			}
		}
	}
	c := Read(cibWithOptions(t, "stonith-timeout", "10s", "fencing-timeout", "PT2M", "crmd-transition-delay", "3"), noon)
	if d := c.Duration("stonith-timeout"); d != 2*time.Minute {
		t.Errorf("the newer name does not take precedence: %v", d)
	}
	if d := c.Duration("transition-delay"); d != 3*time.Second {
		t.Errorf("the older name is ignored: %v", d)
	}
}

func TestFencingStaysOnIfItsTwoNamesDisagree(t *testing.T) {
	for values, want := range map[[2]string]bool{
		{"true", "false"}: true, {"no", "yes"}: true, {"ON", "0"}: true, {"false", "flase"}: true, {"false", "off"}: false,
	} {
		c := Read(cibWithOptions(t, "stonith-enabled", values[0], "fencing-enabled", values[1]), noon)
		if got := c.Bool("stonith-enabled"); got != want || c.Bool("fencing-enabled") != want {
			t.Errorf("stonith-enabled=%s fencing-enabled=%s: fencing is on: %t", values[0], values[1], got)
		}
	}
}

func TestReadHonorsPrecedenceAndRules(t *testing.T) {
	c := Read(cibWithConfig(t, `
		<cluster_property_set id="night" score="9"><rule id="r" score="0"><date_expression id="d" operation="lt" end="2020-01-01"/></rule>
			<nvpair id="a" name="batch-limit" value="1"/></cluster_property_set>
		<cluster_property_set id="other" score="5"><nvpair id="b" name="stonith-timeout" value="10s"/><nvpair id="c" name="batch-limit" value="2"/></cluster_property_set>
		<cluster_property_set id="cib-bootstrap-options"><nvpair id="e" name="stonith-timeout" value="300s"/></cluster_property_set>`), noon)
	if d := c.Duration("stonith-timeout"); d != 5*time.Minute {
		t.Errorf("stonith-timeout is %v, not that of cib-bootstrap-options", d)
	}
	if n := c.Int("batch-limit"); n != 2 {
		t.Errorf("batch-limit is %d: a set with a false rule was applied", n)
	}
}

// A stonith-timeout of 0 must be reported and replaced by the default, because every fence agent would time out.
func TestZeroFencingTimeoutFallsBackToDefault(t *testing.T) {
	c := Read(cibWithOptions(t, "stonith-timeout", "0"), noon)
	if d := c.Duration("stonith-timeout"); d != time.Minute || len(c.Problems()) != 1 {
		t.Errorf("got the timeout %v and the problems %v; want 1m0s and one problem", d, c.Problems())
	}
}

func TestInvalidValuesFallBackToDefaults(t *testing.T) {
	c := Read(cibWithOptions(t, "stonith-enabled", "flase", "stonith-timeout", "10 days", "no-quorum-policy", "Ignore", "stonith-max-attempts", "0",
		"placement-strategy", "best", "stonith-action", "PowerOff", "stonith-watchdog-timeout", "-1"), noon)
	if !c.Bool("stonith-enabled") || c.Set("stonith-enabled") || c.Duration("stonith-timeout") != time.Minute || c.Int("stonith-max-attempts") != 10 {
		t.Errorf("wrong values: %v", c)
	}
	if c.Text("no-quorum-policy") != "ignore" || c.Text("stonith-action") != "off" || c.Duration("stonith-watchdog-timeout") >= 0 {
		t.Errorf("good values are not taken: %v", c)
	}
	var got []string
	for _, p := range c.Problems() {
		got = append(got, p.String())
	}
	want := []string{
		`placement-strategy: "best" is not a valid value (default, utilization, minimal, balanced); using default`,
		`stonith-enabled: "flase" is not a boolean (true, false); using true`,
		`stonith-max-attempts: "0" is not a number above 0; using 10`,
		`stonith-timeout: "10 days" is not a duration above 0 (such as 30s, 5min, PT2M); using 60s`,
	}
	if len(got) != len(want) {
		t.Fatalf("got %q", got)
	}
	for i := range want {
		if got[i] != want[i] {
			t.Errorf("got  %s\nwant %s", got[i], want[i])
		}
	}
}

func TestUnknownOptionOrWrongTypeCausesPanic(t *testing.T) {
	for name, f := range map[string]func(){
		"unknown": func() { Cluster{}.Text("stonith-enbled") },
		"type":    func() { Cluster{}.Bool("stonith-timeout") },
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				err, _ := recover().(error)
				if v := (invariant.Violation{}); !errors.As(err, &v) {
					t.Errorf("no broken invariant but %v", err)
				}
			}()
			f()
		})
	}
}

func TestOptionNamesAreUnique(t *testing.T) {
	type key struct {
		kind Kind
		name string
	}
	seen := map[key]string{}
	for _, o := range allOptions() {
		for _, n := range o.Names() {
			k := key{o.Kind, n}
			if seen[k] != "" {
				t.Errorf("%s names both %s and %s", n, seen[k], o.Name)
			}
			seen[k] = o.Name
		}
	}
}

// allOptions returns the options of all kinds.
func allOptions() (rows []*Option) {
	for kind := range indexes {
		rows = append(rows, Of(Kind(kind))...)
	}
	return rows
}

func TestOptionIsFoundUnderAnyAlias(t *testing.T) {
	for name, want := range map[string]bool{"stonith-enabled": true, "stonith_enabled": true, "fencing-enabled": true, "stonith-action": false} {
		config := document.New("crm_config")
		document.Add(document.Add(document.Add(config, "cluster_property_set"), "attributes"), "nvpair", "name", name)
		if got := Mentions(config, "stonith-enabled"); got != want {
			t.Errorf("Mentions with a pair %s = %t, want %t", name, got, want)
		}
	}
}
