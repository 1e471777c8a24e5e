// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conformance

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/pacemaker/crmmon"
	"github.com/quorate/quorate/cli/pacemaker/simulate"
	"github.com/quorate/quorate/cli/quick"
)

// A messageDifference is a message of our tools that intentionally differs from Pacemaker's.
type messageDifference struct {
	line   string // a command line that prints the message; split at spaces
	ours   string
	theirs string // what Pacemaker 3 does instead
	why    string
	tests  int // number of cts-cli tests that fail only because of this difference
}

// messageDifferences lists all messages that intentionally differ from Pacemaker's. Some of
// Pacemaker's cts-cli tests check these messages; docs/design/testing.md explains how such tests are
// counted.
var messageDifferences = []messageDifference{
	{
		"crm_verify -x cib.xml -V", "(verify) \terror: resource start-up disabled since no fencing resources",
		"every tool that reads the CIB logs its configuration errors",
		"only crm_verify reports configuration errors, so that other tools do not repeat them on every call", 41,
	},
	{
		"cibadmin -Q -U nobody --show-access=text", "<!-- ACLs as evaluated for user nobody -->", "a trace of each decision",
		"--show-access shows the permissions for the whole document, so no trace output is needed", 14,
	},
	{
		"iso8601 -p 2019-13-01/P1M", `"2019-13-01": there is no month 13`, "also quotes the text after the date",
		"quotes only the invalid part", 19,
	},
	{
		"crm_rule -c -r x -X text", "line 1, column 1: text outside of the root element", "the parser's three lines, with a caret",
		"reports the column number", 4,
	},
	{
		"crm_attribute --list-options=cluster", "cluster-recheck-interval: How often to reevaluate time-based rules while the cluster is idle",
		"different descriptions",
		"options are described in our own words, also in the metadata", 16,
	},
	{
		"cibadmin -C -o resources -X <node/>", "Call cib_create failed: Update does not conform to the configured schema\n  element node",
		"names neither the call nor the error",
		"Pacemaker 2.1.5 also names the call, and the validation error is shown immediately", 6,
	},
	{
		"crm_verify -x cib.xml", "crm_verify: Errors found during check: config not valid", "the errors with -V only",
		"as in 2.1.5; the errors are shown without -V", 6,
	},
	{
		"crm_simulate -S -x wrong.xml", `first-action="break" is none of start, promote, demote, stop`, "repeats the validator's output for each schema",
		"reports each error once, with its location and the valid values", 4,
	},
	{
		"cibadmin -E", "The supplied command is considered dangerous.  To prevent", "begins with the name of the tool",
		"as in 2.1.5, which scripts look for", 2,
	},
	{
		"crm_attribute -n cluster-delay -D -i o1", "Deleted crm_config option: id=o1 name=cluster-delay", "id=(null)",
		"the id is known", 1,
	},
	{
		"crm_resource --list-options=all", `"all" is neither primitive nor fencing`, "only says that the option is invalid",
		"lists the valid values", 2,
	},
	{
		"crm_mon --output-as=xml", `rc_text="ok"`, `rc_text="OK"`,
		"as in 2.1.5, which is the version that the tools report", 26,
	},
	{
		"crm_resource --list-operations", "): complete", `"Done" and "Pending"`,
		"as in 2.1.5; resource agents look for these words", 2,
	},
}

const (
	wordingCIB = `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config>` +
		`<cluster_property_set id="o"><nvpair id="o1" name="cluster-delay" value="60s"/></cluster_property_set></crm_config>` +
		`<nodes><node id="1" uname="n"/></nodes>` +
		`<resources><primitive id="d" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints/></configuration>` +
		`<status><node_state id="1" uname="n" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>` +
		`<lrm_resource id="d" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="d_last_0" operation="start" ` +
		`operation_key="d_start_0" call-id="1" rc-code="0" op-status="0" interval="0"/></lrm_resource>` +
		`</lrm_resources></lrm></node_state></status></cib>`
	wrongOrder = `<constraints><rsc_order id="x" first="d" first-action="break" then="d"/></constraints>`
)

func TestMessagesThatDifferFromPacemakerHaveTheIntendedWording(t *testing.T) {
	tools := slices.Concat(quick.Tools(), simulate.Tools(), crmmon.Tools())
	tests := 0
	for _, w := range messageDifferences {
		tests += w.tests
		t.Run(w.line, func(t *testing.T) {
			dir := t.TempDir()
			files := map[string]string{"cib.xml": wordingCIB, "wrong.xml": strings.Replace(wordingCIB, "<constraints/>", wrongOrder, 1)}
			words := strings.Fields(w.line)
			for name, text := range files {
				path := filepath.Join(dir, name)
				if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
				if i := slices.Index(words, name); i > 0 {
					words[i] = path
				}
			}
			i := slices.IndexFunc(tools, func(tool cli.Tool) bool { return tool.Name == words[0] })
			if i < 0 {
				t.Fatal("there is no such tool")
			}
			var out bytes.Buffer
			env := func(name string) string { return map[string]string{"CIB_file": filepath.Join(dir, "cib.xml")}[name] }
			tools[i].Run(context.Background(), &cli.IO{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Env: env, Tool: words[0]}, words[1:])
			if !strings.Contains(out.String(), w.ours) {
				t.Errorf("missing %q in:\n%s\nPacemaker: %s; reason for the difference: %s", w.ours, out.String(), w.theirs, w.why)
			}
		})
	}
	t.Logf("%d cts-cli tests fail only because of these %d differences", tests, len(messageDifferences))
}
