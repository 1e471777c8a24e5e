// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
)

const start = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config/><nodes><node id="1" uname="alpha"/><node id="2" uname="beta"/></nodes><resources/><constraints/>
</configuration><status/></cib>`

func begin(t *testing.T) *Config {
	t.Helper()
	root, err := document.Parse([]byte(start))
	if err != nil {
		t.Fatal(err)
	}
	return New(root, nil)
}

// TestEditCommandsMatchGoldenFiles runs commands on a configuration:
//
//	new          starts a configuration that has two nodes and nothing else
//	do           defines objects, or runs delete, rename, set, modgroup or monitor
//	load METHOD  loads objects from text with the method update, replace or push
//
// The output of each command is the changed objects. They are printed in the crm language, or as XML if the
// command has the argument "xml".
func TestEditCommandsMatchGoldenFiles(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		c := begin(t)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			t.Helper()
			var wrong []string
			switch d.Cmd {
			case "new":
				c = begin(t)
			case "do":
				for cmd, err := range words.Commands(strings.NewReader(d.Input)) {
					if err == nil {
						err = runCommands(c, cmd.Text)
					}
					if err != nil {
						wrong = append(wrong, "refused: "+err.Error())
					}
				}
			case "load":
				list, err := c.ReadText(strings.NewReader(d.Input))
				if err == nil {
					push := func(list []grammar.Object) error { return c.Push(list, false) }
					err = map[string]func([]grammar.Object) error{"update": c.Update, "replace": c.Replace, "push": push}[d.CmdArgs[0].Key](list)
				}
				if err != nil {
					wrong = append(wrong, "refused: "+err.Error())
				}
			}
			for _, n := range c.Notes() {
				wrong = append(wrong, "note: "+n)
			}
			out := strings.Join(append(wrong, ""), "\n")
			if d.HasArg("quiet") {
				return out
			}
			if d.HasArg("xml") {
				return out + string(document.Format(c.section("resources", false))) + string(document.Format(c.section("constraints", false)))
			}
			objects := c.Objects()
			Sort(objects)
			return out + c.Text(objects[len(c.Context().Nodes):], grammar.Style{})
		})
		for _, f := range schema.Validate(c.Root(), nil) {
			t.Errorf("%s: the configuration is not valid at the end: %s", path, f)
		}
	})
}

func runCommands(c *Config, text string) error {
	list, err := grammar.Split(text)
	if err != nil {
		return err
	}
	args := append(list[1:], "", "", "", "")
	switch list[0] {
	case "delete":
		return c.Delete(args[0])
	case "rename":
		return c.Rename(args[0], args[1])
	case "set":
		return c.Set(args[0], args[1])
	case "modgroup":
		return c.ModifyGroup(args[0], args[1], args[2], args[3], args[4])
	case "monitor":
		return c.AddMonitor(list)
	}
	return c.Define(list)
}

// This test checks that objects are unchanged after a conversion to text and back. It formats a configuration as
// text, loads the text into a new configuration, and compares the objects of the two configurations.
func TestConfigurationSurvivesFormattingAndReparsing(t *testing.T) {
	c := begin(t)
	err := c.Update(mustRead(t, c, `
node alpha attributes rack=a utilization cpu=4
rsc_template web ocf:heartbeat:apache params $id=common port=80 op monitor interval=20s OCF_CHECK_LEVEL=10
primitive w1 @web
primitive w2 @web params $id-ref=common
primitive ip IPaddr2 params rule #uname eq alpha nic=eth0 params nic=eth1 ip=192.0.2.7
primitive db ocf:pacemaker:Stateful description="the \"old\" one" op monitor interval=5 role=Promoted
clone pdb db meta promotable=true
group front ip w1
location near front rule $id=r1 100: rack eq a and date spec hours=8-17
location also w2 rule $id-ref=r1
order first Mandatory: pdb:promote [ front w2 ]
colocation with inf: ( front w2 ) pdb:Promoted
fencing_topology alpha: d1,d2 d3
op_defaults rule date in start=2030-01-01 weeks=2 timeout=60s
role viewer read cib deny xpath:"//nvpair[@name='password']"
xml <rsc_location id="deep" rsc="w2"><rule id="d1" score="5"><rule id="d2" score="0"><expression id="d3" attribute="a" operation="defined"/></rule></rule></rsc_location>
`))
	if err != nil {
		t.Fatal(err)
	}
	for _, oneLine := range []bool{false, true} {
		text := c.Text(c.Objects(), grammar.Style{IDs: true, OneLine: oneLine})
		again := begin(t)
		if err := again.Update(mustRead(t, again, text)); err != nil {
			t.Fatal(err)
		}
		for _, o := range c.Objects() {
			other, ok := again.Find(o.ID)
			if !ok || !grammar.Alike(withMemberPlaceholders(o.Element), withMemberPlaceholders(other.Element)) {
				t.Errorf("%s does not survive a round trip through its text:\n%s", o.ID, text)
			}
		}
		if err := c.Exchange(c.Objects(), mustRead(t, c, text)); err != nil || c.Text(c.Objects(), grammar.Style{IDs: true, OneLine: oneLine}) != text {
			t.Errorf("an edit without changes modified the configuration: %v", err)
		}
	}
}

func mustRead(t *testing.T, c *Config, text string) []grammar.Object {
	t.Helper()
	list, err := c.ReadText(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func TestRebaseKeepsConcurrentChanges(t *testing.T) {
	c := begin(t)
	if c.Changed() {
		t.Fatal("an unmodified configuration is reported as changed")
	}
	if err := c.Define(strings.Fields("primitive mine Dummy")); err != nil {
		t.Fatal(err)
	}
	other := begin(t)
	if err := other.Define(strings.Fields("property no-quorum-policy=stop")); err != nil {
		t.Fatal(err)
	}
	document.SetVersions(other.Root(), 0, 9, 3)
	now, conflicts := c.Rebase(other.Root())
	if conflicts != nil {
		t.Fatal(conflicts)
	}
	for _, id := range []string{"mine", "cib-bootstrap-options"} {
		if _, ok := now.Find(id); !ok {
			t.Errorf("%s is missing after the rebase", id)
		}
	}
}

func BenchmarkUpdateThousands(b *testing.B) {
	var text strings.Builder
	for i := range 3000 {
		fmt.Fprintf(&text, "primitive p%d Dummy params state=/run/%d op monitor interval=10s\n", i, i)
	}
	root, err := document.Parse([]byte(start))
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		c := New(root, nil)
		list, err := c.ReadText(strings.NewReader(text.String()))
		if err == nil {
			err = c.Update(list)
		}
		if err != nil {
			b.Fatal(err)
		}
	}
}
