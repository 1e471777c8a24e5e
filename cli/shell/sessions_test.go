// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"
	"github.com/cockroachdb/datadriven"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/standin"
	"github.com/quorate/quorate/cli/quick"
	"github.com/quorate/quorate/cli/shell/synopsis"
	sim "github.com/quorate/quorate/pengine/simulate"
)

const twoNodes = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="alpha"/><node id="2" uname="beta"/></nodes><resources/><constraints/></configuration><status>
<node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member"/>
<node_state id="2" uname="beta" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`

// A fixture is a shell for tests. The shell runs the real tools, works on a CIB in a file, and has one resource
// agent installed, ocf:test:svc.
type fixture struct {
	t     *testing.T
	io    *cli.IO
	sh    *shell
	out   bytes.Buffer
	agent string
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	dir := t.TempDir()
	env := map[string]string{"CIB_file": filepath.Join(dir, "cib.xml"), "CIB_shadow_dir": dir, "HOME": dir}
	d := &fixture{t: t}
	d.io = &cli.IO{Stdin: strings.NewReader(""), Stdout: &d.out, Stderr: &d.out, Tool: "crm", Env: func(name string) string { return env[name] }}
	d.io.Paths.Root = dir
	d.agent = filepath.Join(dir, "usr/lib/ocf/resource.d/test/svc")
	agent, err := os.ReadFile("testdata/agent")
	d.must(errors.Join(err, os.MkdirAll(filepath.Dir(d.agent), 0o755), os.WriteFile(d.agent, agent, 0o755), writeFile(env["CIB_file"], twoNodes)))
	tools := quick.Tools()
	d.sh = &shell{io: d.io, levels: []*level{topLevel()}, interactive: true, find: func(name string) (cli.Tool, bool) {
		i := slices.IndexFunc(tools, func(t cli.Tool) bool { return t.Name == name })
		return tools[max(i, 0)], i >= 0
	}}
	return d
}

// goLive makes the fixture's CIB file the CIB of a running node, which is a stand-in.
func (d *fixture) goLive() {
	d.t.Helper()
	stop, err := standin.Serve(d.io.Paths, d.io.Env("CIB_file"))
	d.must(err)
	d.t.Cleanup(stop)
	d.sh.setEnv("CIB_file", "")
	d.io = d.sh.io
}

func (d *fixture) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

// typeIn simulates typing lines at the prompt. If a command asks a question, the next line
// is the answer.
func (d *fixture) typeIn(lines ...string) {
	d.sh.ask = func(prompt string) string {
		line := argument(lines, 0)
		lines = lines[min(1, len(lines)):]
		fmt.Fprintln(&d.out, prompt+line)
		return line
	}
	for len(lines) > 0 {
		prompt := regexp.MustCompile(`(file:cib.xml)?/[^)]*`).ReplaceAllString(d.sh.prompt(), "")
		d.sh.runLine(d.t.Context(), d.sh.ask(prompt))
	}
}

// runSecondShell runs a second shell until it exits.
func (d *fixture) runSecondShell(input string, args ...string) {
	other := ioForTool(d.io, "crm")
	other.Stdin = strings.NewReader(input)
	if code := run(d.t.Context(), other, Options{Find: d.sh.find}, args); code != 0 {
		fmt.Fprintln(&d.out, "exit code", code)
	}
}

// simulateActions simulates the actions that the cluster would run.
func (d *fixture) simulateActions() {
	root, err := readDocument(d.io.Env("CIB_file"))
	d.must(err)
	r, err := sim.Simulate(root, sim.Options{Now: time.Now(), Simulate: true})
	d.must(err)
	d.must(writeFile(d.io.Env("CIB_file"), string(document.Format(r.Output))))
}

// TestShellSessionsMatchTranscripts runs the shell transcripts in testdata/sessions. These are the test commands:
//
//	given   runs configure commands, then simulates the cluster's actions
//	type    types lines at the prompt of the long-lived interactive shell
//	script  passes lines to the standard input of a new shell
//	call    runs each line as the command line of a new shell
//	tab     completes each line; a trailing | marks where Tab is pressed
//
// With grep=PATTERN, only the matching lines of the output are compared. DIR stands for a temporary
// directory.
func TestShellSessionsMatchTranscripts(t *testing.T) {
	datadriven.Walk(t, "testdata/sessions", func(t *testing.T, path string) {
		d := newFixture(t)
		datadriven.RunTest(t, path, func(t *testing.T, data *datadriven.TestData) string {
			d.out.Reset()
			d.step(data.Cmd, strings.ReplaceAll(data.Input, "DIR", d.io.Paths.Root))
			pattern := "."
			data.MaybeScanArgs(t, "grep", &pattern)
			lines := regexp.MustCompile(`(?m).*(`+pattern+`).*\n`).FindAllString(d.out.String(), -1)
			return strings.ReplaceAll(strings.Join(lines, ""), d.io.Paths.Root, "DIR")
		})
	})
}

func (d *fixture) step(verb, input string) {
	switch lines := strings.Split(input, "\n"); verb {
	case "given":
		if d.runSecondShell(input, "configure"); !strings.Contains(d.out.String(), "ERROR") {
			d.out.Reset()
		}
		d.simulateActions()
	case "type":
		d.typeIn(lines...)
	case "script":
		d.runSecondShell(input)
	case "call":
		for _, line := range lines {
			fmt.Fprintln(&d.out, "$ crm", line)
			d.runSecondShell("", strings.Fields(line)...)
		}
	case "tab":
		for _, line := range lines {
			fmt.Fprintf(&d.out, "%s %q\n", line, formatCompletions(d.sh.complete(d.t.Context(), strings.TrimSuffix(line, "|"))))
		}
	default:
		d.t.Fatalf("unknown step %s", verb)
	}
}

func TestRsctestStopsResourcesInReverseOrder(t *testing.T) {
	d := newFixture(t)
	here, err := os.Hostname()
	d.must(err)
	d.goLive()
	d.typeIn("configure", "node 9: "+here, "primitive a ocf:test:svc port=1", "primitive b ocf:test:svc port=2 fails=start", "group g a b", "rsctest g "+here)
	calls, err := os.ReadFile(d.agent + ".log")
	d.must(err)
	if string(calls) != "monitor a\nmonitor b\nstart a\nmonitor a\nstart b\nstop b\nstop a\n" || !strings.Contains(d.out.String(), "ERROR: start of b on") {
		t.Errorf("%s%s", calls, &d.out)
	}
	if d.typeIn("commit", "rsctest g "+here); !strings.Contains(d.out.String(), "the cluster is running a or might start it") {
		t.Errorf("rsctest did not refuse a resource that the cluster manages:\n%s", &d.out)
	}
}

// This test checks that a commit does not overwrite a concurrent change. The user changes a parameter and commits,
// and the shell asks for confirmation. Before the user answers, another client changes the same parameter. The
// shell must report the conflict.
func TestCommitDetectsChangeDuringConfirmationPrompt(t *testing.T) {
	d := newFixture(t)
	d.step("given", "primitive a ocf:test:svc port=1")
	d.typeIn("configure", "set a.port 2")
	d.sh.ask = func(string) string {
		d.runSecondShell("set a.port 3", "configure")
		return "y"
	}
	if d.sh.runLine(t.Context(), "commit"); !strings.Contains(d.out.String(), "theirs: primitive a ocf:test:svc params port=3") {
		t.Errorf("%s", &d.out)
	}
}

func TestGroupWithAnUnconfirmedConstraintCannotBeDeleted(t *testing.T) {
	for edit, isRefused := range map[string]bool{"order p Mandatory: c g": true, "set c.port 4": false} {
		d := newFixture(t)
		d.step("given", "primitive a ocf:test:svc port=1\nprimitive b ocf:test:svc port=2\nprimitive c ocf:test:svc port=3\n"+
			"group g a b\ncolocation o inf: g c")
		d.typeIn("configure", edit)
		d.sh.ask = func(string) string { return "y" }
		d.must(d.sh.commitAs(t.Context(), commitMode{confirm: time.Minute}))
		d.runSecondShell("delete g", "configure")
		isKept, isExplained := strings.Contains(d.stored(), "group g"), strings.Contains(d.out.String(), "waiting for confirmation, and")
		if isKept != isRefused || isExplained != isRefused {
			t.Errorf("after %q, the configuration is\n%s%s", edit, d.stored(), &d.out)
		}
	}
}

func TestRollbackRecordIsHiddenAndSurvivesLaterCommits(t *testing.T) {
	d := newFixture(t)
	d.typeIn("configure", "primitive tried ocf:test:svc port=1")
	d.must(d.sh.commitAs(t.Context(), commitMode{confirm: time.Minute}))
	d.runSecondShell("primitive later ocf:test:svc port=2\nrole watcher read cib\ncommit replace\nshow", "configure")
	d.runSecondShell("undo", "configure")
	now, err := d.sh.loadCIB(t.Context())
	d.must(err)
	if ids := primitiveIDs(now); !slices.Equal(ids, []string{"later"}) || trial.Without(now) != now || strings.Contains(d.out.String(), trial.SetID) {
		t.Errorf("%v\n%s", ids, &d.out)
	}
}

func TestConfigurationCanBeLoadedFromURL(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("/site", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "primitive a ocf:test:svc port=1") })
	server := httptest.NewServer(mux)
	defer server.Close()
	for page, want := range map[string]string{"/site": "INFO: changed: a", "/none": "404 Not Found"} {
		d := newFixture(t)
		if d.runSecondShell("load update "+server.URL+page, "configure"); !strings.Contains(d.out.String(), want) {
			t.Errorf("%s: %s", page, &d.out)
		}
	}
}

// This test checks that the help command can show every help page, and that the example definitions on each page
// have valid syntax.
func TestHelpPagesAreReachableAndHaveValidExamples(t *testing.T) {
	sh := newFixture(t).sh
	for _, p := range helpPages() {
		if text, err := sh.helpFor(strings.Split(p.name, ".")); err != nil || !strings.Contains(text, p.text) {
			t.Errorf("%s cannot be reached: %v", p.name, err)
		}
		for line := range strings.Lines(p.text) {
			if list := strings.Fields(line); strings.HasPrefix(line, "  ") && isKind(list[0]) {
				if _, err := grammar.Parse(&grammar.Context{}, list); err != nil {
					t.Errorf("%s: %v", p.name, err)
				}
			}
		}
	}
}

// This test checks that no command panics, whatever its arguments are. Each handler assumes that its arguments
// match the command's usage line. The test therefore builds random arguments from the words that the usage line
// allows, mixed with a few arbitrary words.
func TestCommandsDoNotPanicOnAnyArguments(t *testing.T) {
	d := newFixture(t)
	t.Chdir(t.TempDir())
	d.step("given", "primitive a ocf:test:svc port=1")
	d.sh.find = func(string) (cli.Tool, bool) { return cli.Tool{}, false }
	levels := []*level{resourceLevel(), nodeLevel(), cibLevel(), cibstatusLevel(), siteLevel(), assistLevel(), optionsLevel()}
	rapid.Check(t, func(t *rapid.T) {
		l := rapid.SampledFrom(levels).Draw(t, "level")
		for _, c := range l.commands {
			list := []string{l.name, c.name}
			for range rapid.IntRange(0, 6).Draw(t, "words") {
				pool := append(synopsis.Next(c.usage, list[2:]), "a", "alpha", "", "0")
				list = append(list, rapid.SampledFrom(pool).Draw(t, "word"))
			}
			d.runSecondShell("", list...)
			d.sh.complete(t.Context(), words.Join(list))
		}
	})
}

func primitiveIDs(root *etree.Element) []string {
	var ids []string
	for e := range document.All(root, "primitive") {
		ids = append(ids, document.ID(e))
	}
	return ids
}
