// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package check

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/beevik/etree"
	"github.com/cockroachdb/datadriven"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
)

// fakeMachine has the agents ocf:heartbeat:service and stonith:fence_lab, and the program /bin/alert.
func fakeMachine() Machine {
	installed := map[string]string{"ocf": "service", "stonith": "fence_lab"}
	files := fstest.MapFS{"bin/alert": {Mode: 0o755}, "bin/text": {Mode: 0o644}}
	return Machine{
		Describe: func(a lrmd.Agent) *metadata.Agent {
			if installed[a.Class] != a.Type {
				return nil
			}
			return &metadata.Agent{
				Parameters: []metadata.Parameter{{Name: "port", Type: "integer", Unique: true}, {Name: "config"}, {Name: "password"}},
				Actions:    []metadata.Action{{Name: "start", Timeout: time.Minute}, {Name: "stat"}},
			}
		},
		List: func(class, _ string) []string { return []string{installed[class]} },
		Stat: func(path string) (fs.FileInfo, error) { return files.Stat(path[1:]) },
	}
}

func parse(t *testing.T, text string) *etree.Element {
	t.Helper()
	root, err := document.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return root
}

const emptyCluster = `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/>
<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
<resources><primitive id="power" class="stonith" type="fence_lab"/></resources><constraints/></configuration><status/></cib>`

func edited(t *testing.T, root *etree.Element, text string) *etree.Element {
	t.Helper()
	conf := config.New(document.Clone(root), nil)
	list, err := conf.ReadText(strings.NewReader(text))
	if err == nil {
		err = conf.Update(list)
	}
	if err != nil {
		t.Fatal(err)
	}
	return conf.Root()
}

func describe(found []Finding) string {
	var out strings.Builder
	for _, f := range found {
		fmt.Fprintf(&out, "%s %s [%s] %s\n", f.Severity, f.Kind, f.Object, f.Text)
	}
	return out.String()
}

// TestFindingsMatchGoldenFiles runs the files in testdata. The input of each command is in the crm language. The
// command "commit" changes the base configuration, and "change" prints the findings that its input would introduce.
// The argument no-agents checks without a machine.
func TestFindingsMatchGoldenFiles(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		base := parse(t, emptyCluster)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			in := Input{CIB: edited(t, base, d.Input), Before: base, Now: time.Unix(0, 0)}
			if !d.HasArg("no-agents") {
				in.Machine = fakeMachine()
			}
			if d.Cmd == "commit" {
				base = in.CIB
				return ""
			}
			return describe(Introduced(in))
		})
	})
}

func TestTypographicCharactersAreFound(t *testing.T) {
	for _, c := range []struct{ name, value, want string }{
		{"target\u2013role", "Stopped", "the name contains a typographic dash (U+2013)"},
		{"con\ufb01g", "x", "the name contains a ligature (U+FB01)"},
		{"port\u200b", "1", "the name contains an invisible character (U+200B)"},
		{"ip", "\u201d198.51.100.1\u2033", "the value of ip contains a typographic quotation mark (U+201D)"},
		{"ip", "198.51.100.1\u00a0nic=eth0", "the value of ip contains a special space (U+00A0)"},
		{"options", "-a \u2013v", "the value of options contains a typographic dash (U+2013)"},
		{"banner", "Grüße \u2013 it\u2019s 東京", ""},
		{"description", "\u201cquoted\u201d", ""},
		{"password", "\u201chush\u201d", ""},
		{"password", "******", "the value of password is the mask"},
		{"banner", "******", ""},
	} {
		root := parse(t, emptyCluster)
		set := document.Add(document.ByID(root, "", "power"), "instance_attributes", "id", "set")
		document.Add(set, "nvpair", "id", "pair", "name", c.name, "value", c.value)
		if got := describe(All(Input{CIB: root})); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%q=%q: got %q, want %q", c.name, c.value, got, c.want)
		}
	}
}

func TestCommittedMistakeIsOnlyAWarning(t *testing.T) {
	root := edited(t, parse(t, emptyCluster), "primitive web service prot=1")
	for _, before := range []*etree.Element{nil, root} {
		if found := All(Input{CIB: root, Before: before, Machine: fakeMachine()}); len(found) != 1 || found[0].Severity != Warning {
			t.Errorf("got\n%swant one warning", describe(found))
		}
	}
}

func TestInvalidCopyOfALimitedUserIsStillChecked(t *testing.T) {
	before := parse(t, strings.Replace(emptyCluster, "<constraints/>", "", 1))
	after := document.Clone(before)
	set := document.Add(document.Section(after, "crm_config"), "cluster_property_set", "id", "set")
	document.Add(set, "nvpair", "id", "pair", "name", "batch-limit", "value", "many")
	if found := Introduced(Input{CIB: after, Before: before}); len(found) != 1 || found[0].Severity != Warning {
		t.Errorf("got\n%swant one warning", describe(found))
	}
}

func TestMachineOutsideTheClusterNeedNotHaveEveryAgent(t *testing.T) {
	m := fakeMachine()
	m.Outside = true
	root := edited(t, parse(t, emptyCluster), "primitive unit systemd:nginx\nprimitive web servise")
	if found := All(Input{CIB: root, Machine: m}); len(found) != 1 || found[0].Object != "web" {
		t.Errorf("got\n%swant one finding about web", describe(found))
	}
}
