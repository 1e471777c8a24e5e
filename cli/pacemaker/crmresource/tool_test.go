// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

const site = `<cib validate-with="pacemaker-3.8" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config/>
<nodes><node id="1" uname="alpha"/><node id="2" uname="beta"/></nodes><resources>
<primitive id="db" class="ocf" provider="pacemaker" type="Dummy" description="text"/>
<clone id="web-clone"><primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/></clone>
<primitive id="night" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="at-night"><rule id="r" score="0">
<date_expression id="e" operation="gt" start="2100-01-01"/></rule><nvpair id="n" name="priority" value="1"/></meta_attributes></primitive>
</resources><constraints><rsc_colocation id="co" rsc="db" with-rsc="web-clone" score="INFINITY"/></constraints></configuration><status>
<node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member"/>
<node_state id="2" uname="beta" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`

// A fixture is a CIB file that the tool works on.
type fixture struct {
	t    *testing.T
	path string
}

func newFixture(t *testing.T) fixture {
	t.Helper()
	b := fixture{t, filepath.Join(t.TempDir(), "cib.xml")}
	if err := os.WriteFile(b.path, []byte(site), 0o600); err != nil {
		t.Fatal(err)
	}
	return b
}

// call runs the tool with space-separated arguments.
func (b fixture) call(args string) (stdout string, code exit.Code) {
	b.t.Helper()
	var out, complaints bytes.Buffer
	got := Run(b.t.Context(), &cli.IO{
		Tool: "crm_resource", Stdout: &out, Stderr: &complaints,
		Env: func(name string) string { return map[string]string{"CIB_file": b.path}[name] },
	}, strings.Fields(args))
	return out.String(), exit.Code(got)
}

func (b fixture) must(args string) string {
	b.t.Helper()
	out, code := b.call(args)
	if code != exit.OK {
		b.t.Fatalf("crm_resource %s: %s", args, code)
	}
	return out
}

func (b fixture) root() *etree.Element {
	b.t.Helper()
	text, err := os.ReadFile(b.path)
	if err != nil {
		b.t.Fatal(err)
	}
	root, err := document.Parse(text)
	if err != nil {
		b.t.Fatal(err)
	}
	return root
}

// value looks up a meta attribute in the resource's own attribute sets. It returns the value and
// the ID of the containing set.
func (b fixture) value(rsc, name string) (value, set string) {
	for _, tag := range []string{"primitive", "clone"} {
		for s := range document.Children(document.ByID(b.root(), tag, rsc), "meta_attributes") {
			if nv := document.ChildWith(s, "nvpair", "name", name); nv != nil {
				value, set = document.Get(nv, "value"), document.ID(s)
			}
		}
	}
	return value, set
}

func TestSettingAttributeOnCloneUpdatesValueInChild(t *testing.T) {
	b := newFixture(t)
	b.must("-r web --meta -p is-managed -v false --force")
	b.must("-r web-clone --meta -p is-managed -v true")
	if v, _ := b.value("web", "is-managed"); v != "true" {
		t.Errorf("the child keeps is-managed=%s, so the clone stays as it was", v)
	}
}

func TestRecursiveOptionAlsoChangesDependentResources(t *testing.T) {
	b := newFixture(t)
	b.must("-r web-clone --meta -p target-role -v Stopped --recursive")
	if v, _ := b.value("db", "target-role"); v != "Stopped" {
		t.Errorf("the colocated resource has target-role=%q", v)
	}
}

func TestAttributeSetWithRuleDoesNotReceiveNewValues(t *testing.T) {
	b := newFixture(t)
	b.must("-r night --meta -p priority -v 5")
	if v, set := b.value("night", "priority"); v != "5" || set == "at-night" {
		t.Errorf("priority=%s in set %s, which has a rule", v, set)
	}
}

func TestXMLAttributeIsDeletedWithElementFlag(t *testing.T) {
	b := newFixture(t)
	b.must("-r db -d description --element")
	if v, has := document.Lookup(document.ByID(b.root(), "primitive", "db"), "description"); has {
		t.Errorf("description=%q is still there", v)
	}
}

func TestSecondMoveReplacesEarlierConstraint(t *testing.T) {
	b := newFixture(t)
	b.must("-r db -M -N alpha")
	b.must("-r db -M -N beta --lifetime=PT1H")
	loc := document.ByID(b.root(), "rsc_location", "cli-prefer-db")
	if document.Get(loc, "node") != "" || locationNode(loc) != "beta" {
		t.Errorf("the constraint is %s", document.Compact(loc))
	}
}

func TestSingleCloneInstanceCannotBeMoved(t *testing.T) {
	b := newFixture(t)
	if _, code := b.call("-r web:0 -M -N alpha"); code != exit.InvalidParam {
		t.Errorf("exit code %d", code)
	}
	if n := len(document.Section(b.root(), "constraints").ChildElements()); n != 1 {
		t.Errorf("%d constraints, 1 wanted", n)
	}
}

func TestXMLOutputContainsNoPlainText(t *testing.T) {
	for args, want := range map[string]string{
		"-r db -a":                  "constraints",
		"-r db -A":                  "constraints",
		"-r db -Y":                  "reason",
		"-r db -N alpha --digests":  "digests",
		"-r db -B -N alpha":         "",
		"-r db --list-operations":   "",
		"-r db -W":                  "nodes",
		"-l":                        "list",
		"--list-standards":          "list",
		"-r db -g class --element":  "list",
		"-r db -q":                  "resource_config",
		"-r db --meta -p a -v b":    "resource-settings",
		"-r web -N beta -M -u PT1H": "",
	} {
		out := newFixture(t).must(args + " --output-as=xml")
		root, err := document.Parse([]byte(out))
		if err != nil {
			t.Errorf("%s: %v in %s", args, err, out)
			continue
		}
		if first := root.ChildElements()[0].Tag; want != "" && first != want {
			t.Errorf("%s: <%s>, want <%s>", args, first, want)
		}
	}
}

func TestInstanceNumberIsOptionalForUniqueClone(t *testing.T) {
	b := newFixture(t)
	b.must("-r web-clone --meta -p globally-unique -v true")
	b.must("-r web -p port -v 80")
	if got := b.must("-r web -g port"); got != "80\n" {
		t.Errorf("port is %q", got)
	}
}

// This test checks the constraint that --ban creates when it is combined with --promoted and --lifetime. The
// constraint contains a rule, and that rule must have role=Promoted. If the rule had no role, the ban would stop
// the promoted instance instead of demoting it.
func TestTemporaryBanAppliesOnlyToPromotedRole(t *testing.T) {
	b := newRunningFixture(t)
	b.must("-r stores -B -N beta --promoted --lifetime=PT1H")
	loc := document.ByID(b.root(), "rsc_location", "cli-ban-stores-on-beta")
	if document.Get(document.Child(loc, "rule"), "role") != "Promoted" {
		t.Errorf("the constraint is %s", document.Compact(loc))
	}
}
