// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cli"
)

const document1 = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="alpha"/></nodes><resources><primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/></resources><constraints/>
</configuration><status/></cib>`

// newTestShell returns a shell whose CIB is a temporary file. It also returns a buffer that receives the shell's
// output, and a list of tool calls. The shell does not really run other tools, such as crm_resource. Instead, it
// appends each tool's command line to that list.
func newTestShell(t *testing.T) (sh *shell, out *bytes.Buffer, calls *[]string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "cib.xml")
	if err := os.WriteFile(file, []byte(document1), 0o600); err != nil {
		t.Fatal(err)
	}
	out, calls = new(bytes.Buffer), new([]string)
	io := &cli.IO{Stdin: strings.NewReader(""), Stdout: out, Stderr: out, Tool: "crm", Env: func(name string) string {
		return map[string]string{"CIB_file": file}[name]
	}}
	find := func(name string) (cli.Tool, bool) {
		return cli.Tool{Run: func(_ context.Context, _ *cli.IO, args []string) int {
			*calls = append(*calls, name+" "+strings.Join(args, " "))
			return 0
		}}, true
	}
	return &shell{io: io, find: find, levels: []*level{topLevel()}}, out, calls
}

// This test checks that the shell asks what to do with uncommitted changes when the user leaves the configure
// level.
func TestShellAsksAboutUncommittedChanges(t *testing.T) {
	for answer, want := range map[string]struct{ left, kept bool }{
		"c": {true, true}, "d": {true, false}, "": {false, false}, "what?": {false, false},
	} {
		sh, out, _ := newTestShell(t)
		sh.interactive = true
		sh.ask = func(string) string { return answer }
		for _, line := range []string{"configure", "property no-quorum-policy=stop", "up"} {
			sh.runLine(t.Context(), line)
		}
		if left := len(sh.levels) == 1; left != want.left || sh.failed {
			t.Errorf("%q: left %t, failed %t\n%s", answer, left, sh.failed, out)
		}
		sh.session = nil
		_, kept := sh.configuration(t.Context()).Find("cib-bootstrap-options")
		if kept != want.kept {
			t.Errorf("%q: committed %t", answer, kept)
		}
	}
}

func TestTabCompletionOffersExpectedWords(t *testing.T) {
	sh, _, _ := newTestShell(t)
	for line, want := range map[string]string{
		"conf":                                "configure",
		"configure prim":                      "primitive",
		"configure clone c w":                 "web",
		"configure location l web 100: ":      "alpha",
		"configure property no-quorum":        "no-quorum-policy=",
		"configure order o Man":               "Mandatory:",
		"configure show type:loc":             "type:location",
		"resource stop ":                      "web",
		"node standby a":                      "alpha",
		"configure primitive p ocf:heartbeat": "",
	} {
		got := sh.complete(t.Context(), line)
		if want != "" && !slices.Contains(got, want) {
			t.Errorf("%q offers %q, not %s", line, got, want)
		}
	}
	if got := sh.complete(t.Context(), "resource stop web w"); len(got) != 0 {
		t.Errorf("completion offers a word that is already on the line: %q", got)
	}
}

func TestCommandsRunEquivalentTools(t *testing.T) {
	for line, want := range map[string]string{
		"resource move web alpha PT5M":      "crm_resource -Q -r web --move -N alpha --lifetime PT5M",
		"resource failcount web show alpha": "crm_failcount -r web -N alpha --query",
		"node attribute alpha set rack a":   "crm_attribute -t nodes -N alpha -n rack -v a",
		"site ticket grant north":           "crm_ticket -t north --grant --force",
		"maintenance on":                    "crm_attribute -t crm_config -n maintenance-mode -v true",
		"corosync status quorum":            "corosync-quorumtool -s",
		"cib new trial":                     "crm_shadow -b --create trial",
		"corosync get totem.token":          "corosync-cmapctl -g runtime.config.totem.token",
		"report -f 10:00 /tmp/out":          "crm_report -f 10:00 /tmp/out",
		"rsc why web alpha":                 "crm_resource -r web --explain -N alpha",
	} {
		sh, out, calls := newTestShell(t)
		sh.runLine(t.Context(), line)
		if sh.failed || len(*calls) != 1 || (*calls)[0] != want {
			t.Errorf("%s: %q, want %s\n%s", line, *calls, want, out)
		}
	}
}

// activeStatus is the CIB status section of a cluster in which the resource web runs on the node
// alpha.
const activeStatus = `<status><node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="web" class="ocf" provider="heartbeat" type="Dummy"><lrm_rsc_op id="web_last_0" operation="start" operation_key="web_start_0" interval="0"
transition-key="1:1:0:a" transition-magic="0:0;1:1:0:a" call-id="2" rc-code="0" op-status="0"/></lrm_resource></lrm_resources></lrm></node_state></status>`

func TestCommitWarnsBeforeStoppingResources(t *testing.T) {
	sh, out, _ := newTestShell(t)
	file := sh.io.Env("CIB_file")
	if err := os.WriteFile(file, []byte(strings.Replace(document1, "<status/>", activeStatus, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	sh.runLine(t.Context(), "configure rsc_defaults resource-stickiness=1")
	if strings.Contains(out.String(), "The cluster will") || sh.failed {
		t.Errorf("got a forecast for a change that stops nothing:\n%s", out)
	}
	sh.runLine(t.Context(), "configure delete web")
	if !sh.failed || !strings.Contains(out.String(), "web is running") {
		t.Errorf("deleting a running resource was not refused:\n%s", out)
	}
	sh.interactive, sh.failed = true, false
	sh.ask = func(question string) string {
		out.WriteString(question)
		return "n"
	}
	sh.runLine(t.Context(), "configure")
	for _, line := range []string{"primitive other Dummy meta target-role=Stopped", "commit", "property stop-all-resources=true", "commit"} {
		sh.runLine(t.Context(), line)
	}
	if text := out.String(); !sh.failed || !strings.Contains(text, "Stop       web") || strings.Count(text, "Commit (y/n)?") != 1 {
		t.Errorf("want exactly one confirmation prompt, for the commit that stops web:\n%s", text)
	}
	if !sh.session.conf.Changed() {
		t.Error("declining the commit discarded the pending changes")
	}
}

// This test checks that error messages name the invalid object or word, and suggest a correction if there is one.
func TestErrorMessagesSuggestCorrections(t *testing.T) {
	for line, want := range map[string]string{
		"configure order first Mandatory: web wep":             "first refers to missing object wep; did you mean web?",
		"configure location l web most: alpha":                 "most is not a valid score",
		"configure primitive p Dummy op monitor on-fail=panic": "p: operations/op[@id='p-monitor-0']: on-fail",
		"configure colocation c inf: web:Chief web":            "expected one of Stopped, Started",
		"configure property batch-limit=many":                  "batch-limit",
		"resource stop wep":                                    "resource wep does not exist; did you mean web?",
		"node standby alpa":                                    "node alpa is not known to the cluster; did you mean alpha?",
		"configuer show":                                       "configuer: No such command; did you mean configure?",
	} {
		sh, out, _ := newTestShell(t)
		sh.runLine(t.Context(), line)
		if !sh.failed || !strings.Contains(out.String(), want) {
			t.Errorf("%s: want %q\n%s", line, want, out)
		}
	}
}

func TestEditReplacesSelectedObjects(t *testing.T) {
	sh, out, _ := newTestShell(t)
	sh.interactive = true
	asked := 0
	sh.ask = func(string) string {
		asked++
		return map[int]string{1: "y"}[asked]
	}
	sh.runLine(t.Context(), "configure")
	text := func() string { return sh.session.conf.Text(sh.session.conf.Objects(), grammar.Style{}) }
	sh.setEnv("EDITOR", `sed -i 's/Dummy/Dummy fake="new one"/'`)
	sh.runLine(t.Context(), "edit web")
	edited := text()
	if !strings.Contains(edited, `fake="new one"`) || asked > 0 {
		t.Errorf("the edit was not applied:\n%s", out)
	}
	sh.setEnv("EDITOR", "sed -i s/primitive/primitif/")
	sh.runLine(t.Context(), "edit web")
	if text() != edited || asked != 2 {
		t.Errorf("asked %d times whether to edit again, and got\n%s", asked, text())
	}
}

func TestConcurrentEditsMergeOrConflict(t *testing.T) {
	for line, want := range map[string]string{
		"set o.stonith-enabled no":  "somebody else changed o.stonith-enabled in the meantime",
		"delete web":                "somebody else changed web in the meantime",
		"property o: batch-limit=3": "",
		"primitive third Dummy":     "",
	} {
		sh, out, _ := newTestShell(t)
		sh.runLine(t.Context(), "configure")
		theirs := &shell{io: sh.io, find: sh.find, levels: []*level{topLevel()}}
		theirs.runLine(t.Context(), "configure monitor web 10s")
		theirs.runLine(t.Context(), "configure set o.stonith-enabled 0")
		theirs.runLine(t.Context(), "configure primitive other Dummy")
		sh.runLine(t.Context(), line)
		sh.runLine(t.Context(), "commit")
		if sh.failed != (want != "") || !strings.Contains(out.String(), want) {
			t.Errorf("%s: want %q\n%s", line, want, out)
		}
		if _, ok := theirs.configuration(t.Context()).Find("other"); !ok {
			t.Errorf("%s: the other shell's change was lost", line)
		}
	}
}
