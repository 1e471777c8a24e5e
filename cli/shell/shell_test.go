// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/corosync"
	"github.com/quorate/quorate/cli/pacemaker/crmmon"
	"github.com/quorate/quorate/cli/pacemaker/simulate"
	"github.com/quorate/quorate/cli/quick"
)

const document1 = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="alpha"/></nodes><resources><primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/></resources><constraints/>
</configuration><status/></cib>`

// newTestShell returns a shell whose CIB is a temporary file. It also returns a buffer that receives the shell's
// output, and a list of tool calls. The list records the command lines that the shell passes on unchanged.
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
	io.Paths.Root = filepath.Dir(file) // so that the shell cannot reach the daemons of this machine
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

// This test checks that a shell command has the same output and effect as the corresponding command of a classic tool.
// No daemon is running, so the commands that need one must fail in the same way.
func TestCommandsMatchEquivalentTools(t *testing.T) {
	tools := slices.Concat(quick.Tools(), corosync.Tools(), crmmon.Tools(), simulate.Tools())
	for line, equivalent := range map[string]string{
		"resource list":                            "crm_resource --list",
		"resource locate web":                      "crm_resource -r web --locate",
		"resource show web":                        "crm_resource -r web --query-xml",
		"resource constraints web":                 "crm_resource -r web -a",
		"resource operations web alpha":            "crm_resource -O -r web -N alpha",
		"resource why":                             "crm_resource --why",
		"rsc why web beta":                         "crm_resource -r web --explain -N beta",
		"resource move web beta":                   "crm_resource -Q -r web --move -N beta",
		"resource move web beta force":             "crm_resource -Q -r web --move -N beta --force",
		"resource ban web":                         "crm_resource -Q -r web --ban",
		"resource clear web beta":                  "crm_resource -Q -r web --clear -N beta",
		"resource restart web":                     "crm_resource -r web --restart",
		"resource cleanup web alpha":               "crm_resource --cleanup -r web -N alpha",
		"resource param web show port":             "crm_resource -r web -g port",
		"resource param web delete port":           "crm_resource -r web -d port",
		"resource meta web set priority 2":         "crm_resource -r web --meta -p priority -v 2",
		"resource utilization web set cpu 2":       "crm_resource -r web -z -p cpu -v 2",
		"resource secret web show port":            "cibsecret get web port",
		"resource scores":                          "crm_simulate -sUL",
		"resource failcount web show alpha":        "crm_failcount -r web -N alpha --query",
		"resource failcount web delete alpha":      "crm_failcount -r web -N alpha --delete",
		"resource failcount web set alpha 2 start": "crm_attribute -t status -N alpha -n fail-count-web#start_0 -v 2",
		"ra validate ocf:test:svc port=1":          "crm_resource --validate --class ocf --provider test --agent svc --option port=1",
		"node attribute alpha set rack a":          "crm_attribute -t nodes -N alpha -n rack -v a",
		"node status-attr alpha set rack a":        "crm_attribute -t status -N alpha -n rack -v a",
		"node utilization alpha set cpu 2":         "crm_attribute -z -N alpha -n cpu -v 2",
		"node fence alpha":                         "stonith_admin --reboot alpha",
		"node delete gamma":                        "crm_node --force -R gamma",
		"site ticket standby north":                "crm_ticket -t north --standby",
		"site ticket revoke north":                 "crm_ticket -t north --revoke --force",
		"maintenance on":                           "crm_attribute -t crm_config -n maintenance-mode -v true",
		"corosync status quorum":                   "corosync-quorumtool -s",
		"corosync reload":                          "corosync-cfgtool -R",
		"corosync get totem.token":                 "corosync-cmapctl -g runtime.config.totem.token",
		"cib diff":                                 "crm_shadow --diff",
		"status noheaders bynode failcounts -A":    "crm_mon -1 -D -n -f -A",
		"status noheaders ops brief":               "crm_mon -1 -D -o -b",
		"verify":                                   "crm_verify -LV",
	} {
		d := newFixture(t)
		d.step("given", "primitive web ocf:test:svc port=1\nlocation cli-ban-web-on-beta web -inf: beta")
		file := d.io.Env("CIB_file")
		start, err := os.ReadFile(file)
		d.must(err)
		if strings.HasPrefix(line, "corosync") {
			d.goLive()
		}
		result := func(run func()) string {
			d.must(writeFile(file, string(start)))
			d.out.Reset()
			run()
			after, err := os.ReadFile(file)
			d.must(err)
			// Ignore the shell's own messages.
			return regexp.MustCompile(`(?m)^(INFO: .*|WARNING: These .*|exit code .*|)\n`).ReplaceAllString(d.out.String(), "") + string(after)
		}
		words := strings.Fields(equivalent)
		tool := tools[slices.IndexFunc(tools, func(t cli.Tool) bool { return t.Name == words[0] })]
		want := result(func() { tool.Run(t.Context(), ioForTool(d.io, tool.Name), words[1:]) })
		got := result(func() { d.runSecondShell("", strings.Fields(line)...) })
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%q differs from %q (-tool +shell):\n%s", line, equivalent, diff)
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
