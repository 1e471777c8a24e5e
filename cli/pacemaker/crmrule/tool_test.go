// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmrule

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

const constraints = `<cib><configuration><constraints>
<rsc_location id="l1" rsc="a"><rule id="lent" score="1"><expression id="e1" attribute="x" operation="defined"/>
  <date_expression id="d1" operation="in_range" start="2024-03-01T00Z" end="2024-03-31T00Z"/></rule></rsc_location>
<rsc_location id="l2" rsc="a"><rule id="leap" score="1"><date_expression id="d2" operation="date_spec"><date_spec id="s2" years="2024"/></date_expression></rule></rsc_location>
<rsc_location id="l3" rsc="a"><rule id="nights" score="1"><date_expression id="d3" operation="date_spec"><date_spec id="s3" hours="0-5"/></date_expression></rule></rsc_location>
<rsc_location id="l4" rsc="a"><rule id="here" score="1"><expression id="e4" attribute="#uname" operation="eq" value="n1"/></rule></rsc_location>
<rsc_location id="l5" rsc="a"><rule id="both" score="1"><date_expression id="d5" operation="gt" start="2024"/><date_expression id="d6" operation="lt" end="2025"/></rule></rsc_location>
<rsc_location id="l6" rsc="a"><rule id="odd" score="1"><date_expression id="d7" operation="gt" start="soon"/></rule></rsc_location>
<rsc_location id="l7" rsc="a"><rule id="twin" score="1"/></rsc_location><rsc_location id="l8" rsc="a"><rule id="twin" score="1"/></rsc_location>
</constraints></configuration><status/></cib>`

// runTool runs the tool with space-separated arguments on a CIB file that has constraints.
func runTool(t *testing.T, stdin, args string) (stdout, stderr string, code exit.Code) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "cib.xml")
	if err := os.WriteFile(path, []byte(constraints), 0o600); err != nil {
		t.Fatal(err)
	}
	var out, complaints bytes.Buffer
	got := Run(t.Context(), &cli.IO{
		Stdin: strings.NewReader(stdin), Stdout: &out, Stderr: &complaints,
		Env: func(name string) string { return map[string]string{"CIB_file": path}[name] },
	}, strings.Fields(args))
	return out.String(), complaints.String(), exit.Code(got)
}

func TestRulesAreEvaluatedAtTheGivenDate(t *testing.T) {
	for _, c := range []struct {
		args, text string
		code       exit.Code
	}{
		{"-r lent -d 2024-03-15T00Z", "Rule lent is still in effect\n", exit.OK},
		{"-r lent -d 2024-02-15T00Z", "Rule lent has not yet taken effect\n", exit.NotYetInEffect},
		{"-r lent", "Rule lent is expired\n", exit.Expired},
		{"-r leap -d 2024-03-15T00Z", "Rule leap satisfies conditions\n", exit.OK},
		{"-r lent -r leap -d 2024-12-01", "Rule lent is expired\nRule leap satisfies conditions\n", exit.Expired},
	} {
		if out, complaints, code := runTool(t, "", "--check "+c.args); out != c.text || complaints != "" || code != c.code {
			t.Errorf("%s: exit code %d, %q, %q", c.args, code, out, complaints)
		}
	}
}

func TestUnsupportedRulesAreReported(t *testing.T) {
	for id, want := range map[string]exit.Code{
		"gone": exit.NoSuch, "nights": exit.UnimplementFeature, "here": exit.UnimplementFeature,
		"both": exit.UnimplementFeature, "odd": exit.Config, "twin": exit.Multiple,
	} {
		out, complaints, code := runTool(t, "", "-c -r "+id)
		if code != want || out != "" || !strings.Contains(complaints, "whether rule "+id+" is in effect: ") {
			t.Errorf("%s: exit code %d, %q, %q", id, code, out, complaints)
		}
	}
}

// This test checks that "-X -" reads the XML from standard input. It also checks that invalid XML, an invalid date
// and missing options each cause an error message and the appropriate exit code.
func TestToolReadsStdinAndRejectsInvalidArguments(t *testing.T) {
	const text = `<rule id="r"><date_expression id="d" operation="lt" end="2020"/></rule>`
	if out, _, code := runTool(t, text, "-c -r r -X -"); code != exit.Expired {
		t.Errorf("from standard input: exit code %d, %q", code, out)
	}
	for _, args := range []string{"-c -r r -X <rule", "-c -r r -X -", "-c -r lent -d 2024-13"} {
		if _, complaints, code := runTool(t, "no XML", args); code != exit.DataErr || complaints == "" {
			t.Errorf("%s: exit code %d, %q", args, code, complaints)
		}
	}
	for _, args := range []string{"", "-c", "-r lent"} {
		if _, complaints, code := runTool(t, "", args); code != exit.Usage || complaints == "" {
			t.Errorf("%q: exit code %d, %q", args, code, complaints)
		}
	}
}

func TestXMLOutput(t *testing.T) {
	got, _, _ := runTool(t, "", "--output-as=xml -c -r leap -r gone -d 2024-03-15")
	want := `<pacemaker-result api-version="2.25" request="crm_rule --output-as=xml -c -r leap -r gone -d 2024-03-15">
  <rule-check rule-id="leap" rc="0"/>
  <rule-check rule-id="gone" rc="105"/>
  <status code="105" message="No such object">
    <errors>
      <error>Could not determine whether rule gone is in effect: Rule not found</error>
    </errors>
  </status>
</pacemaker-result>
`
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}
