// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmticket

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/internal/value"
)

const site = `<cib validate-with="pacemaker-3.8" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config/><nodes/><resources>
<primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/><primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/></resources>
<constraints><rsc_ticket id="c1" rsc="db" ticket="west"/><rsc_ticket id="c2" rsc="web" ticket="west"/>
<rsc_ticket id="c3" ticket="north"><resource_set id="s"><resource_ref id="db"/><resource_ref id="web"/></resource_set></rsc_ticket></constraints>
</configuration><status><tickets><ticket_state id="west" granted="true" last-granted="1700000000" owner="booth"/>
<ticket_state id="east" granted="false" standby="on"/></tickets></status></cib>`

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
func (b fixture) call(args string) (stdout, stderr string, code exit.Code) {
	b.t.Helper()
	var out, errOut bytes.Buffer
	got := Run(b.t.Context(), &cli.IO{
		Stdout: &out, Stderr: &errOut,
		Env: func(name string) string { return map[string]string{"CIB_file": b.path}[name] },
	}, strings.Fields(args))
	return out.String(), errOut.String(), exit.Code(got)
}

// state returns the attributes of a ticket in the CIB file, or nil if the ticket has no state.
func (b fixture) state(id string) map[string]string {
	b.t.Helper()
	text, err := os.ReadFile(b.path)
	if err != nil {
		b.t.Fatal(err)
	}
	root, err := document.Parse(text)
	if err != nil {
		b.t.Fatal(err)
	}
	e := document.ByID(root, "ticket_state", id)
	if e == nil {
		return nil
	}
	attrs := map[string]string{}
	for _, a := range e.Attr {
		attrs[a.Key] = a.Value
	}
	return attrs
}

func TestTicketsAreShown(t *testing.T) {
	b, at := newFixture(t), time.Unix(1700000000, 0).Format(time.ANSIC)
	for args, want := range map[string]string{
		"--raw":                        "east\nnorth\nwest\n",
		"--info":                       "east\trevoked [standby]\nnorth\trevoked\nwest\tgranted last-granted=\"" + at + "\"\n",
		"--details -t west":            "west\tgranted\t(granted=true, last-granted=" + at + ", owner=booth)\n",
		"-t east -q":                   "State XML:\n\n<ticket_state id=\"east\" granted=\"false\" standby=\"on\"/>\n",
		"-t north -c":                  "Constraints XML:\n\n<rsc_ticket id=\"c3\" ticket=\"north\">\n  <resource_set id=\"s\">\n    <resource_ref id=\"db\"/>\n    <resource_ref id=\"web\"/>\n  </resource_set>\n</rsc_ticket>\n",
		"-t west -G last-granted -Q":   "1700000000\n",
		"-t north -G granted -d never": "never\n",
	} {
		out, errOut, code := b.call(args)
		if d := cmp.Diff(want, out); d != "" || errOut != "" || code != exit.OK {
			t.Errorf("%s: exit code %d, %q\n%s", args, code, errOut, d)
		}
	}
}

func TestXMLOutputListsEachResourceOnce(t *testing.T) {
	out, _, code := newFixture(t).call("-c --output-as=xml")
	root, err := document.Parse([]byte(out))
	if err != nil || code != exit.OK {
		t.Fatal(code, err)
	}
	want := `<resources>
  <resource id="db"/>
  <resource id="web"/>
</resources>
`
	if d := cmp.Diff(want, string(document.Format(document.Child(root, "resources")))); d != "" {
		t.Error(d)
	}
}

func TestGrantAndRevokeRequireForce(t *testing.T) {
	b := newFixture(t)
	for _, args := range []string{"-t east -g", "-t west -r", "-t west -D granted", "-t east -S granted -v true"} {
		if _, errOut, code := b.call(args); code != exit.InsufficientPriv || !strings.Contains(errOut, "--force") {
			t.Errorf("%s: exit code %d, %q", args, code, errOut)
		}
	}
	if _, errOut, code := b.call("-t west --cleanup"); code != exit.InsufficientPriv || !strings.Contains(errOut, "--force") {
		t.Errorf("cleanup of a granted ticket: exit code %d, %q", code, errOut)
	}
	if !value.True(b.state("west")["granted"]) || value.True(b.state("east")["granted"]) {
		t.Error("a ticket changed hands without --force")
	}
}

// This test checks that a single call can both grant a ticket and set custom attributes on the ticket. Ticket
// managers such as booth call the tool in this way.
func TestTicketIsGrantedWithAttributes(t *testing.T) {
	b := newFixture(t)
	before := time.Now().Unix()
	if _, errOut, code := b.call("-t south --force -g -S owner -v 42 -v 7 -S term"); code != exit.OK {
		t.Fatal(code, errOut)
	}
	got := b.state("south")
	if at, ok := value.Int(got["last-granted"]); !ok || at < before || at > time.Now().Unix() {
		t.Errorf("last granted at %q", got["last-granted"])
	}
	delete(got, "last-granted")
	if d := cmp.Diff(map[string]string{"id": "south", "granted": "true", "owner": "42", "term": "7"}, got); d != "" {
		t.Error(d)
	}
	if _, errOut, code := b.call("-t west -g -f"); code != exit.OK || b.state("west")["last-granted"] != "1700000000" {
		t.Errorf("granted a second time: exit code %d, %q, %v", code, errOut, b.state("west"))
	}
}

func TestTicketAttributesCanBeChangedAndDeleted(t *testing.T) {
	b := newFixture(t)
	for _, c := range []struct {
		args string
		want map[string]string
	}{
		{"-t east --activate", map[string]string{"id": "east", "granted": "false", "standby": "false"}},
		{"-t east -D standby -S term -v 1", map[string]string{"id": "east", "granted": "false", "term": "1"}},
		{"-t east -D term -D granted --force", map[string]string{"id": "east"}},
		{"-t east --cleanup", nil},
	} {
		if _, errOut, code := b.call(c.args); code != exit.OK {
			t.Errorf("%s: exit code %d, %q", c.args, code, errOut)
		}
		if d := cmp.Diff(c.want, b.state("east")); d != "" {
			t.Errorf("%s: %s", c.args, d)
		}
	}
}

func TestUnknownTicketsAndInvalidOptionsAreRejected(t *testing.T) {
	b := newFixture(t)
	for args, want := range map[string]exit.Code{
		"-t gone -l": exit.NoSuch, "-t gone -q": exit.NoSuch, "-t north -q": exit.NoSuch, "-t gone -c": exit.NoSuch, "-t gone -C": exit.NoSuch,
		"-t gone -D x": exit.NoSuch, "-t west -G gone": exit.NoSuch, "-G granted": exit.NoSuch, "-t gone -C --force": exit.OK,
		"": exit.Usage, "-t west": exit.Usage, "-s": exit.Usage, "-C": exit.Usage, "-t west -S a": exit.Usage, "-t west -v a": exit.Usage,
		"-t west -S id -v other": exit.Usage, "-t west -S 1<2 -v x": exit.DataErr, "-l -x /nowhere": exit.NoInput,
	} {
		if _, errOut, code := b.call(args); code != want {
			t.Errorf("%s: exit code %d, want %d; %q", args, code, want, errOut)
		}
	}
}
