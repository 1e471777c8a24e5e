// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package statusview

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/pengine/status"
)

var now = time.Date(2026, 11, 20, 10, 30, 0, 0, time.UTC)

func TestMain(m *testing.M) {
	time.Local = time.UTC
	os.Exit(m.Run())
}

// The variable "events" is a sample fencing history. It contains pending, successful and failed events.
var events = []crmd.FenceEvent{
	{Target: "gamma", Action: "off", Client: "crmd.1", Origin: "alpha", State: "pending"},
	{Target: "gamma", Action: "reboot", Dlg: "alpha", Client: "crmd.1", Origin: "alpha", State: "success", Completed: now.Add(-time.Hour)},
	{Target: "gamma", Action: "reboot", Client: "crmd.1", Origin: "alpha", State: "failed", Reason: "No data available", Completed: now.Add(-2 * time.Hour)},
	{Target: "gamma", Action: "reboot", Client: "crmd.1", Origin: "alpha", State: "failed", Reason: "older", Completed: now.Add(-3 * time.Hour)},
}

// view builds a view from a command's arguments.
func view(t *testing.T, d *datadriven.TestData) *View {
	t.Helper()
	var name, sections string
	d.ScanArgs(t, "cib", &name)
	text, err := os.ReadFile(filepath.Join("testdata", name+".xml"))
	if err != nil {
		d.Fatalf(t, "%v", err)
	}
	root, err := document.Parse(text)
	if err != nil {
		d.Fatalf(t, "%v", err)
	}
	c, err := status.Unpack(root, status.Settings{Now: now})
	if err != nil {
		d.Fatalf(t, "%v", err)
	}
	v := &View{Cluster: c, Fencing: events, Options: Options{
		Sections: SecDefault, ByNode: d.HasArg("bynode"), Inactive: d.HasArg("inactive"), Brief: d.HasArg("brief"),
		Detail: d.HasArg("detail"), Timing: d.HasArg("timing"),
	}}
	if d.Cmd == "xml" {
		v.Options.Sections = SecAll
	}
	d.MaybeScanArgs(t, "node", &v.Options.Node)
	d.MaybeScanArgs(t, "resource", &v.Options.Resource)
	if d.HasArg("sections") {
		for _, arg := range d.CmdArgs {
			if arg.Key == "sections" {
				v.Options.Sections = 0
				for _, sections = range arg.Vals {
					if _, err := v.Options.Sections.Include(sections, SecDefault); err != nil {
						d.Fatalf(t, "%v", err)
					}
				}
			}
		}
	}
	if d.HasArg("daemon") {
		v.Daemon = &Daemon{State: "running", Updated: now}
	}
	return v
}

func TestRenderedStatusMatchesGoldenFiles(t *testing.T) {
	for _, file := range []string{"small", "leaving", "storing", "bundles"} {
		datadriven.RunTest(t, "testdata/"+file, renderCase)
	}
}

func renderCase(t *testing.T, d *datadriven.TestData) string {
	v := view(t, d)
	var b bytes.Buffer
	switch d.Cmd {
	case "text":
		v.Text(&b)
	case "html":
		v.HTML(&b, "Cluster Status", "")
	case "xml":
		for _, e := range v.XML() {
			b.Write(document.Format(e))
		}
	default:
		d.Fatalf(t, "unknown command %s", d.Cmd)
	}
	return b.String()
}

func TestUnknownFencingHistoryIsNotShownAsFailedFencing(t *testing.T) {
	c, err := status.Unpack(document.Empty("pacemaker-3.9"), status.Settings{Now: now})
	if err != nil {
		t.Fatal(err)
	}
	const warning = "Failed to get fencing history"
	for _, sections := range []Section{SecDefault, SecFencingFailed, SecFencingPending, SecFencingSucceeded, SecNodes} {
		v := &View{Cluster: c, FencingUnknown: true, Options: Options{Sections: sections}}
		var text, page bytes.Buffer
		v.Text(&text)
		v.HTML(&page, "", "")
		want := 1
		if sections == SecNodes {
			want = 0
		}
		for _, out := range []string{text.String(), page.String()} {
			if strings.Contains(out, "Fencing Actions") || strings.Count(out, warning) != want {
				t.Errorf("sections %v: want %d warnings and no list of fencing actions, got:\n%s", sections, want, out)
			}
		}
	}
}

func TestUnknownSectionIsRejected(t *testing.T) {
	s := SecDefault
	if _, err := s.Include("nodes,nosuch", SecDefault); err == nil {
		t.Error("nosuch was accepted")
	}
	if prefix, err := s.Include("none,bans:cli-", SecDefault); err != nil || s != SecBans || prefix != "cli-" {
		t.Errorf("none,bans:cli- gave %b, %q, %v", s, prefix, err)
	}
	if err := s.Exclude("bans"); err != nil || s != 0 {
		t.Errorf("excluding bans left %b, %v", s, err)
	}
}

func TestMillisecondsAreFormattedAsReadableDurations(t *testing.T) {
	for ms, want := range map[uint64]string{0: "0s", 26: "26ms", 10_000: "10s", 90_000: "1m30s", 2121: "2.121s", 90_061_000: "1d1h1m1s"} {
		if got := formatMillis(ms); got != want {
			t.Errorf("%d ms: %q, want %q", ms, got, want)
		}
	}
}

// Every quorum policy has both a text form and an XML form.
func TestEveryQuorumPolicyIsRendered(t *testing.T) {
	for p := status.NoQuorumFreeze; p <= status.NoQuorumDemote; p++ {
		if quorumPolicyText(p) == "" || quorumPolicyWord(p) == "" {
			t.Error(fmt.Sprint("no word for policy ", int(p)))
		}
	}
}

// This test checks that the status output escapes control characters. Otherwise, a user could inject fake status
// lines or terminal escape sequences by setting a node attribute.
func TestStatusEscapesControlCharacters(t *testing.T) {
	root, err := document.Parse([]byte(`<cib><configuration><nodes><node id="1" uname="alpha"><instance_attributes id="a">` +
		`<nvpair id="a1" name="site" value="x&#10;  * OFFLINE: [ beta ]&#x9b;2J&#x202e;"/></instance_attributes></node></nodes></configuration>` +
		`<status><node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	c, err := status.Unpack(root, status.Settings{Now: now})
	if err != nil {
		t.Fatal(err)
	}
	v := &View{Cluster: c, Options: Options{Sections: SecAll}}
	var text, html bytes.Buffer
	v.Text(&text)
	v.HTML(&html, "Cluster", "")
	for _, out := range []string{text.String(), html.String()} {
		if !strings.Contains(out, `: x\n  * OFFLINE: [ beta ]\u009b2J\u202e`) || strings.ContainsAny(out, "\u009b\u202e") {
			t.Errorf("%q", out)
		}
	}
}

func TestBanListOmitsInactiveRules(t *testing.T) {
	root, err := document.Parse([]byte(`<cib validate-with="pacemaker-3.8" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/>
<nodes><node id="1" uname="alpha"/><node id="2" uname="beta"/></nodes><resources><primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/></resources>
<constraints><rsc_location id="this-year" rsc="db"><rule id="r1" score="-INFINITY" boolean-op="and"><expression id="e1" attribute="#uname" operation="eq" value="beta"/>
<date_expression id="d1" operation="lt" end="2027-01-01"/></rule></rsc_location>
<rsc_location id="over" rsc="db"><rule id="r2" score="-INFINITY" boolean-op="and"><expression id="e2" attribute="#uname" operation="eq" value="alpha"/>
<date_expression id="d2" operation="lt" end="2026-01-01"/></rule></rsc_location></constraints></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	c, err := status.Unpack(root, status.Settings{Now: now})
	if err != nil {
		t.Fatal(err)
	}
	if bans := Bans(c); len(bans) != 1 || bans[0].ID != "r1" || bans[0].Node.Name != "beta" || bans[0].Resource != "db" {
		t.Errorf("%+v", bans)
	}
}
