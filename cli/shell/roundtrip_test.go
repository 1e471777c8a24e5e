// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cib/document"
)

// The running function returns a fixture whose configuration contains the given objects. It simulates the
// cluster's actions, so that the resources are already running.
func running(t *testing.T, objects string) *fixture {
	t.Helper()
	d := newFixture(t)
	d.sh.interactive = false
	file := filepath.Join(t.TempDir(), "objects")
	d.must(writeFile(file, objects))
	d.sh.force = true // most agents are not installed
	d.configure("load update " + file)
	d.simulateActions()
	if d.sh.failed {
		t.Fatal(d.out.String())
	}
	d.sh.force = false
	d.out.Reset()
	return d
}

// configure runs and commits one command of the configure level.
func (d *fixture) configure(line string) { d.sh.runLine(d.t.Context(), "configure "+line) }

// stored returns the committed configuration, with one object on each line.
func (d *fixture) stored() string {
	d.sh.session = nil
	conf := d.sh.configuration(d.t.Context())
	return conf.Text(conf.Objects(), grammar.Style{OneLine: true})
}

func TestEditAppliesOnlyChangesMadeByUser(t *testing.T) {
	const (
		objects = `rsc_defaults resource-stickiness=100
node alpha attributes standby=off
primitive a ocf:test:svc port=1
primitive b ocf:test:svc description=second
primitive c ocf:test:svc
primitive inner ocf:test:svc description=old
group g b c
order o Mandatory: a g
xml <clone id="k"><meta_attributes id="m"><!-- needs XML --></meta_attributes><member id="inner"/></clone>
`
		defaults = "rsc-options: resource-stickiness=100 migration-threshold=3\n"
	)
	for name, c := range map[string]struct {
		program, selection string
		want, gone, says   string
		fails              bool
	}{
		"a changed value":               {program: "sed s/=100/=5/", want: "resource-stickiness=5"},
		"a removed value":               {program: "sed s/resource-stickiness=100/priority=1/", gone: "stickiness"},
		"a second line for a set":       {program: "cat; echo rsc_defaults migration-threshold=3", want: defaults},
		"a first line for a set":        {program: "echo rsc_defaults migration-threshold=3; cat", want: "migration-threshold=3 resource-stickiness=100"},
		"a set that is not shown":       {program: "cat; echo rsc_defaults migration-threshold=3", selection: "a", want: defaults},
		"a node that is not shown":      {program: "cat; echo node alpha attributes rack=1", selection: "a", want: "standby=off rack=1"},
		"an ID that is not shown":       {program: "cat; echo primitive b ocf:test:svc", selection: "a", want: "description=second", fails: true},
		"an ID that is repeated":        {program: "cat; echo order o Mandatory: a k", want: "o Mandatory: a g", fails: true},
		"a member in XML":               {program: `grep -v 'id="c"'`, selection: "xml g", want: "group g b\n", gone: "primitive c "},
		"a sibling in XML":              {program: `grep -v 'id="c"'`, selection: "xml b", want: "group g b\n", gone: "primitive c "},
		"a member of an XML line":       {program: "sed /^xml/s/old/new/", want: "description=new"},
		"a member on its own line":      {program: "sed /^primitive/s/old/new/", want: "description=new"},
		"a member in both places":       {program: "sed -e /^xml/s/old/x/ -e s/old/new/", want: "description=new", says: "inside k is ignored"},
		"a member without its own line": {program: "sed s/old/new/", selection: "k", want: "description=new"},
		"a constraint in the text":      {program: "sed 's/^primitive a /primitive z /; s/port=1/port=2/'", says: "hanging order:o deleted"},
		"a constraint outside it":       {program: "sed 's/^primitive a /primitive z /; s/port=1/port=2/'", selection: "a", says: "hanging order:o deleted"},
	} {
		t.Run(name, func(t *testing.T) {
			d := running(t, objects)
			d.configure("filter " + words.Quote(c.program) + " " + c.selection)
			got, said := d.stored(), d.out.String()
			if d.sh.failed != c.fails || !strings.Contains(got, c.want) || c.gone != "" && strings.Contains(got, c.gone) || !strings.Contains(said, c.says) {
				t.Errorf("the edit failed: %t; the result is\n%s%s", d.sh.failed, got, said)
			}
		})
	}
}

// This test checks that loading a saved configuration does not affect running resources. The user saves the
// configuration to a file, adds a cluster property to the file, and loads the file.
func TestLoadingSavedFileDoesNotAffectRunningResources(t *testing.T) {
	const svc = "primitive a ocf:test:svc\n"
	for name, c := range map[string]struct{ objects, keeps string }{
		"sorted resources":                      {svc + "primitive b ocf:test:svc\nprimitive z ocf:test:svc", ""},
		"unsorted resources":                    {svc + "primitive z ocf:test:svc\nprimitive b ocf:test:svc", ""},
		"a provider that is not installed here": {"primitive a ocf:heartbeat:svc port=1", `provider="heartbeat"`},
		"a comparison of strings": {
			svc + "node alpha attributes v=9\nnode beta attributes v=9\nlocation l a rule -inf: v string:lt 10", `type="string"`,
		},
		"a value with a line break": {
			`xml <primitive id="a" class="ocf" provider="test" type="svc" description="x\&#10;y"/>`, `x\&#`,
		},
		"a comment with a line break": {
			`xml <group id="g"><primitive id="a" class="ocf" provider="test" type="svc"/></group>`, "",
		},
	} {
		for _, method := range []string{"update", "push", "replace"} {
			t.Run(name+"/"+method, func(t *testing.T) {
				d := running(t, c.objects)
				cib := d.io.Env("CIB_file")
				text, err := os.ReadFile(cib)
				d.must(err)
				d.must(writeFile(cib, strings.Replace(string(text), `<group id="g">`, "<group id=\"g\"><!-- two\nlines -->", 1)))
				file := filepath.Join(t.TempDir(), "saved")
				d.configure("save " + file)
				text, err = os.ReadFile(file)
				d.must(err)
				d.must(writeFile(file, string(text)+"property batch-limit=9\n"))
				d.configure("load " + method + " " + file)
				d.sh.session = nil
				got := string(document.Format(d.sh.configuration(t.Context()).Root().SelectElement("configuration")))
				if d.sh.failed || strings.Contains(d.out.String(), "The cluster will") || !strings.Contains(got, c.keeps) {
					t.Errorf("the result is\n%s%s", got, &d.out)
				}
			})
		}
	}
}

func TestRunningResourcesCannotBeRenamedOrDeleted(t *testing.T) {
	for objects, id := range map[string]string{
		"primitive a ocf:test:svc port=1\nclone k a":                           "a",
		"primitive a ocf:test:svc port=1\nclone k a meta globally-unique=true": "a",
		"bundle b podman image=web":                                            "b",
	} {
		for _, line := range []string{"rename " + id + " other", "delete " + id} {
			d := running(t, objects)
			before := d.stored()
			if d.configure(line); !d.sh.failed || d.stored() != before {
				t.Errorf("%q was not refused for\n%s\n%s", line, objects, &d.out)
			}
		}
	}
}

func TestAmbiguousCommandsAreRefused(t *testing.T) {
	for line, fails := range map[string]bool{
		"set g.is-managed false": true, "set a.is-managed false": false, "set g.priority 2": false,
		"delete --dry-run l": true, "delete -f l": false,
	} {
		d := running(t, "primitive a ocf:test:svc meta is-managed=true priority=1\nprimitive b ocf:test:svc meta is-managed=true\n"+
			"group g a b\nlocation l g -inf: beta")
		before := d.stored()
		if d.configure(line); d.sh.failed != fails || (d.stored() == before) != fails {
			t.Errorf("%q failed: %t\n%s", line, d.sh.failed, &d.out)
		}
	}
}
