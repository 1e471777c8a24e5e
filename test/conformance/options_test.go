// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conformance

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"
	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/pacemaker/simulate"
	"github.com/quorate/quorate/internal/testkit/tier"
)

var everyOption = flag.Bool("every-option", false, "test each cluster state with every set of options, instead of one or two")

// corpusFiles returns the paths of the cluster states in the scheduler corpus whose names match the pattern.
func corpusFiles(t *testing.T, pattern string) []string {
	t.Helper()
	dir := filepath.Join(tier.Corpus(t, "scheduler"), "xml")
	files, _ := filepath.Glob(filepath.Join(dir, pattern)) // The pattern is valid.
	if len(files) == 0 {
		t.Fatalf("no file in %s matches %s", dir, pattern)
	}
	return files
}

// A testState is a saved CIB to test with. It also lists the CIB's nodes, resources and tickets,
// for use in options such as --node-down.
type testState struct {
	path, name       string
	schema           string
	nodes, resources []string
	tickets          []string
	remotes          bool // the state has remote nodes, guest nodes or bundles
	turn             int
}

func (s *testState) pick(list []string, otherwise string) string {
	if len(list) == 0 {
		return otherwise
	}
	return list[s.turn%len(list)]
}

func (s *testState) node() string     { return s.pick(s.nodes, "") }
func (s *testState) resource() string { return s.pick(s.resources, "") }
func (s *testState) ticket() string   { return s.pick(s.tickets, "ticketX") }

// An optionSet is one combination of crm_simulate options. Its args function returns the command
// line for a cluster state, or nil if the state has no suitable node or resource.
type optionSet struct {
	name string
	args func(s *testState) []string
}

func fixed(args ...string) func(*testState) []string {
	return func(*testState) []string { return args }
}

// onNode returns an args function for options that take a node name. The function calls f with the
// name of one of the state's nodes.
func onNode(f func(node string) []string) func(*testState) []string {
	return func(s *testState) []string {
		if s.node() == "" {
			return nil
		}
		return f(s.node())
	}
}

func onResource(f func(rsc, node string) []string) func(*testState) []string {
	return func(s *testState) []string {
		if s.node() == "" || s.resource() == "" {
			return nil
		}
		return f(s.resource(), s.node())
	}
}

func onTicket(letter string, more ...string) func(*testState) []string {
	return func(s *testState) []string { return append([]string{letter, s.ticket()}, more...) }
}

// optionSets are the command lines on which the two programs are compared. The cluster
// state is passed with -x. The placeholder %O stands for the path of an output file, whose
// content is also compared.
var optionSets = []optionSet{
	{"nothing", fixed()},
	{"run", fixed("-R")},
	{"simulate", fixed("-S")},
	{"simulate and run", fixed("--simulate", "--run")},
	{"attributes", fixed("-A")},
	{"fail counts", fixed("-c")},
	{"all sections", fixed("-S", "-A", "-c")},
	{"scores", fixed("-s")},
	{"utilization", fixed("-U")},
	{"both", fixed("-sU")},
	{"scores, quiet", fixed("-sQ")},
	{"utilization, quiet", fixed("-UQ")},
	{"both, quiet", fixed("-sUQ", "-S")},
	{"quiet", fixed("-SQ")},
	{"graph", fixed("-G", "%O")},
	{"dot", fixed("-D", "%O")},
	{"dot of all", fixed("-a", "-D", "%O")},
	{"dot with numbers", fixed("-V", "-D", "%O", "-Q")},
	{"input", fixed("-I", "%O")},
	{"output", fixed("-S", "-O", "%O")},
	{"in place", fixed("-X")},
	{"date", fixed("-S", "-t", "2031-03-01 12:00:00Z")},
	{"no date", fixed("-S", "-t", "garbage")},
	{"node up", onNode(func(n string) []string { return []string{"-S", "-u", n} })},
	{"new node up", fixed("-S", "-u", "brandnew")},
	{"node down", onNode(func(n string) []string { return []string{"-S", "-d", n} })},
	{"node fails", onNode(func(n string) []string { return []string{"-S", "-f", n} })},
	{"node events saved", onNode(func(n string) []string { return []string{"-S", "-f", n, "-I", "%O"} })},
	{"node down, saved", onNode(func(n string) []string { return []string{"-S", "-d", n, "-O", "%O"} })},
	{"monitor fails", onResource(func(r, n string) []string { return []string{"-S", "-i", r + "_monitor_10000@" + n + "=7"} })},
	{"probe finds", onResource(func(r, n string) []string { return []string{"-S", "-i", r + "_monitor_0@" + n + "=0"} })},
	{"stop failed", onResource(func(r, n string) []string { return []string{"-S", "-i", r + "_stop_0@" + n + "=1"} })},
	{"start failed, saved", onResource(func(r, n string) []string { return []string{"-S", "-i", r + "_start_0@" + n + "=1", "-I", "%O"} })},
	{"promote failed, counted", onResource(func(r, n string) []string { return []string{"-R", "-c", "-i", r + "_promote_0@" + n + "=1"} })},
	{"start fails", onResource(func(r, n string) []string { return []string{"-F", r + "_start_0@" + n + "=1"} })},
	{"stop fails, counted", onResource(func(r, n string) []string { return []string{"-c", "-F", r + "_stop_0@" + n + "=1"} })},
	{"monitor fails later", onResource(func(r, n string) []string { return []string{"-F", r + "_monitor_10000@" + n + "=7", "-O", "%O"} })},
	{"quorum alone", fixed("-S", "-q", "false")},
	{"quorum lost", onNode(func(n string) []string { return []string{"-S", "-q", "false", "-f", n} })},
	{"quorum got", fixed("-S", "-q", "1", "-w", "false")},
	{"watchdog", fixed("-S", "-w", "true", "-I", "%O")},
	{"ticket granted", onTicket("-g", "-S")},
	{"ticket revoked", onTicket("-r", "-S")},
	{"ticket standby", onTicket("-b", "-S", "-O", "%O")},
	{"ticket active", onTicket("-e", "-S")},
	{"pending", fixed("-j", "-S")},
	{"xml", fixed("--output-as=xml")},
	{"xml simulate", fixed("--output-as=xml", "-S")},
	{"xml all", fixed("--output-as=xml", "-S", "-A", "-c")},
	{"xml scores", fixed("--output-as=xml", "-s")},
	{"xml utilization", fixed("--output-as=xml", "-U")},
	{"xml both", fixed("--output-as=xml", "-sU", "-R")},
	{"xml quiet", fixed("--output-as=xml", "-SQ")},
	{"xml node fails", onNode(func(n string) []string { return []string{"--output-as=xml", "-S", "-f", n} })},
	{"xml op fails", onResource(func(r, n string) []string { return []string{"--output-as=xml", "-S", "-F", r + "_start_0@" + n + "=1"} })},
	{"xml op injected", onResource(func(r, n string) []string {
		return []string{"--output-as=xml", "-S", "-c", "-i", r + "_monitor_10000@" + n + "=7"}
	})},
	{"none", fixed("--output-as=none", "-S")},
}

// TestOptionsMatchPacemaker runs both programs on the corpus with each set of options.
func TestOptionsMatchPacemaker(t *testing.T) {
	real := tier.PacemakerSimulator(t)
	files := corpusFiles(t, "*.xml")
	every := *everyOption
	compared, crashed := 0, 0
	for i, file := range files {
		s := newSubject(t, file, i)
		for k := range optionSets {
			if set := &optionSets[k]; every || k == i%len(optionSets) || i%2 == 0 && k == (i*7+3)%len(optionSets) {
				t.Run(s.name+"/"+set.name, func(t *testing.T) {
					switch compareSet(t, real, s, set) {
					case sameAnswer:
						compared++
					case realCrashed:
						crashed++
					}
				})
			}
		}
	}
	t.Logf("compared %d results; Pacemaker crashed in %d more cases", compared, crashed)
}

func newSubject(t *testing.T, file string, turn int) *testState {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	root, err := document.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	path, err := filepath.Abs(file)
	if err != nil {
		t.Fatal(err)
	}
	s := &testState{path: path, name: strings.TrimSuffix(filepath.Base(file), ".xml"), schema: schema.Of(root), turn: turn}
	for n := range document.Children(document.Section(root, "nodes"), "node") {
		s.nodes = append(s.nodes, document.Get(n, "uname"))
	}
	for r := range document.All(document.Section(root, "resources"), "primitive") {
		s.resources = append(s.resources, document.ID(r))
	}
	for e := range document.All(document.Section(root, "resources"), "") {
		s.remotes = s.remotes || e.Tag == "bundle" || e.Tag == "nvpair" && document.Get(e, "name") == "remote-node" ||
			e.Tag == "primitive" && document.Get(e, "provider") == "pacemaker" && document.Get(e, "type") == "remote"
	}
	for c := range document.Children(document.Section(root, "constraints"), "rsc_ticket") {
		s.tickets = append(s.tickets, document.Get(c, "ticket"))
	}
	return s
}

// A toolResult is the complete result of running a tool.
type toolResult struct {
	Code           int
	Stdout, Stderr string
	File           string
}

type verdict int

const (
	notMade verdict = iota
	sameAnswer
	realCrashed
)

// compareSet runs both tools with a set of options.
func compareSet(t *testing.T, real string, s *testState, set *optionSet) verdict {
	t.Helper()
	args := set.args(s)
	if args == nil && set.name != "nothing" {
		return notMade
	}
	inPlace := slices.Contains(args, "-X")
	if s.remotes && slices.Contains(args, "-u") {
		return notMade // with -u, Pacemaker wrongly turns remote nodes into cluster members
	}
	want := runTool(t, s, args, inPlace, func(args []string, stdout, stderr io.Writer) int {
		return runPacemaker(t, real, args, nil, stdout, stderr)
	})
	if want.Code < 0 {
		return realCrashed
	}
	got := runTool(t, s, args, inPlace, func(args []string, stdout, stderr io.Writer) int {
		return runOurs(args, nil, stdout, stderr)
	})
	if slices.Contains(args, "--output-as=xml") && strings.Contains(got.Stdout, "<modifications") {
		got.Stdout = nestLikePacemaker(t, got.Stdout)
	}
	if strings.HasPrefix(got.File, "<cib") && !slices.Contains(args, "-w") {
		got.File = upgradeSavedCIB(t, s, got.File)
	}
	want.File, got.File = normalizeSavedCIB(want.File), normalizeSavedCIB(got.File)
	if strings.HasPrefix(got.Stderr, want.Stderr) || slices.Contains(args, "-V") {
		got.Stderr = want.Stderr // our tool may print additional messages
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("%s %s: the outputs differ (-Pacemaker +Quorate):\n%s", s.path, strings.Join(args, " "), d)
		return notMade
	}
	return sameAnswer
}

// upgradeSavedCIB checks that our tool has saved a CIB in the schema of its input, as Pacemaker 2.1.5 does. It returns
// the CIB in the newest schema, in which Pacemaker 3 saves it. With --watchdog, our tool upgrades the CIB itself.
func upgradeSavedCIB(t *testing.T, s *testState, text string) string {
	t.Helper()
	root, err := document.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if got := schema.Of(root); got != s.schema {
		t.Errorf("the saved CIB has the schema %s, want %s", got, s.schema)
	}
	upgraded, err := schema.Upgrade(root, schema.Newest())
	if err != nil {
		t.Fatalf("cannot upgrade the saved CIB: %v: %v", err, upgraded.Faults)
	}
	return string(document.Format(upgraded.CIB))
}

// normalizeSavedCIB removes the known differences between the CIBs that the two programs save.
// Pacemaker's crm_simulate differs from ours in three ways. It adds extra XML attributes to failed
// operations. It saves the implicit resources of guest nodes. It reuses the ID of an injected node
// attribute on different nodes.
func normalizeSavedCIB(text string) string {
	root, err := document.Parse([]byte(text))
	if err != nil || root.Tag != "cib" {
		return text
	}
	for e := range document.All(root, "lrm_rsc_op") {
		document.Unset(e, "uname")
		document.Unset(e, "rsc-id")
	}
	for state := range document.All(root, "transient_attributes") {
		for e := range document.All(state, "nvpair") {
			document.Unset(e, "id")
		}
	}
	for _, r := range document.Section(root, "resources").ChildElements() {
		for e := range document.All(r, "nvpair") {
			if document.Get(e, "name") == "internal_rsc" && r.Parent() != nil {
				r.Parent().RemoveChild(r)
			}
		}
	}
	return string(document.Format(root))
}

// runTool runs a tool in its own directory and returns its result, with paths and timestamps
// masked.
func runTool(t *testing.T, s *testState, args []string, inPlace bool, run func([]string, io.Writer, io.Writer) int) toolResult {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	input := s.path
	if inPlace {
		text, err := os.ReadFile(s.path)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, text, 0o600); err != nil {
			t.Fatal(err)
		}
		input = file
	}
	line := []string{"-x", input}
	for _, a := range args {
		line = append(line, strings.ReplaceAll(a, "%O", file))
	}
	var stdout, stderr bytes.Buffer
	began := time.Now()
	code := run(line, &stdout, &stderr)
	a := toolResult{Code: code}
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	mask := func(b string) string { return maskTimes(strings.ReplaceAll(b, dir, "DIR"), began) }
	a.Stdout, a.Stderr, a.File = mask(maskRequest(stdout.String())), mask(stderr.String()), mask(string(text))
	return a
}

// runPacemaker runs Pacemaker's tool and returns its exit code, which is negative if it crashed.
func runPacemaker(t *testing.T, real string, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	t.Helper()
	cmd := exec.Command(real, args...) //nolint:gosec // the user chooses the program
	cmd.Env = append(os.Environ(), "TZ=UTC", "LC_ALL=C")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, stdout, stderr
	err := cmd.Run()
	var ee *exec.ExitError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &ee) && ee.ExitCode() > 128:
		return -1
	case errors.As(err, &ee):
		return ee.ExitCode()
	}
	t.Fatal(err)
	return 0
}

// runOurs runs our tool in this process.
func runOurs(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	if stdin == nil {
		stdin = strings.NewReader("")
	}
	stdio := &cli.IO{Stdin: stdin, Stdout: stdout, Stderr: stderr, Env: os.Getenv, Tool: "crm_simulate"}
	return simulate.Tools()[0].Run(context.Background(), stdio, args)
}

var (
	requestPattern = regexp.MustCompile(`request="[^"]*"`)
	epochPattern   = regexp.MustCompile(`\b1[0-9]{9}\b`)
	datePattern    = regexp.MustCompile(`[A-Z][a-z]{2} [A-Z][a-z]{2} [ 0-9]?[0-9] [0-9:]{8} [0-9]{4}|[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9:]{8}`)
)

func maskRequest(s string) string { return requestPattern.ReplaceAllString(s, `request=""`) }

// timestampTolerance determines which timestamps are masked in a tool's output. If a timestamp differs from the tool's
// start time by less than this tolerance, the tool probably generated it, so it is masked.
const timestampTolerance = 10 * time.Minute

// maskTimes replaces timestamps with the text "NOW" if the tool has just generated them.
func maskTimes(s string, began time.Time) string {
	near := func(at time.Time) bool { return at.Sub(began).Abs() < timestampTolerance }
	s = epochPattern.ReplaceAllStringFunc(s, func(m string) string {
		if n, err := strconv.ParseInt(m, 10, 64); err == nil && near(time.Unix(n, 0)) {
			return "NOW"
		}
		return m
	})
	return datePattern.ReplaceAllStringFunc(s, func(m string) string {
		for _, form := range []string{time.ANSIC, time.DateTime} {
			if at, err := time.Parse(form, m); err == nil && near(at) {
				return "NOW"
			}
		}
		return m
	})
}

// nestLikePacemaker rewrites our XML output so that it can be compared with Pacemaker's. The two outputs differ
// when events are injected. Our tool puts the events inside the modifications element, as the schema requires.
// Pacemaker puts the events after that element, and omits all later output.
func nestLikePacemaker(t *testing.T, text string) string {
	t.Helper()
	root, err := document.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	out := etree.NewElement(root.Tag)
	out.Attr = root.Attr
	for _, e := range root.ChildElements() {
		switch e.Tag {
		case "cluster_status", "status":
			out.AddChild(document.Clone(e))
		case "modifications":
			empty := etree.NewElement(e.Tag)
			empty.Attr = e.Attr
			out.AddChild(empty)
			for _, k := range e.ChildElements() {
				out.AddChild(document.Clone(k))
			}
		}
	}
	return string(document.Format(out))
}

// TestUsageErrorsMatchPacemaker compares exit codes and the beginning of error messages.
func TestUsageErrorsMatchPacemaker(t *testing.T) {
	real := tier.PacemakerSimulator(t)
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	cib := func(with, more string) string {
		return fmt.Sprintf(`<cib %s admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes>`+
			`<resources><primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints/>%s</configuration><status/></cib>`, with, more)
	}
	good := write("good.xml", cib(`validate-with="pacemaker-3.9"`, ""))
	for _, args := range [][]string{
		{"-x", dir + "/none.xml"},
		{"-x", write("text.xml", "no xml at all")},
		{"-x", write("torn.xml", "<cib><configuration>")},
		{"-x", write("empty.xml", "")},
		{"-x", write("unknown.xml", cib(`validate-with="pacemaker-9.9"`, ""))},
		{"-S", "-x", write("unchecked.xml", cib(`validate-with="none"`, ""))},
		{"-x", write("invalid.xml", cib(`validate-with="pacemaker-4.0"`, "<nonsense/>"))},
		{"-x", good, "-Z"},
		{"-x", good, "--nonsense"},
		{"-x", good, "-N", "x"},
		{"-x"},
		{"-P"},
		{"-x", good, "-i", "a"},
		{"-x", good, "-i", "a@"},
		{"-x", good, "-i", "@n1=1"},
		{"-x", good, "-i", "a_monitor_0@n1"},
		{"-x", good, "-i", "a_monitor_0@n1=x"},
		{"-x", good, "-i", "nosuch_monitor_0@n1=7"},
		{"-x", good, "-F", "a_start_0@n1=x", "-u", "n1"},
		{"-x", good, "-I", dir + "/no/such"},
		{"-x", good, "-O", dir + "/no/such"},
		{"-x", good, "-G", dir + "/no/such"},
		{"-x", good, "-D", dir + "/no/such"},
		{"-x", good, "--output-as=yaml"},
		{"-x", dir + "/none.xml", "--output-as=xml"},
		{"-x", good, "-i", "a", "--output-as=xml"},
		{"-P", dir + "/none"},
	} {
		t.Run(strings.ReplaceAll(strings.Join(args, " "), dir+"/", ""), func(t *testing.T) {
			var want, got toolResult
			var wantOut, wantErr, gotOut, gotErr bytes.Buffer
			want.Code = runPacemaker(t, real, args, nil, &wantOut, &wantErr)
			got.Code = runOurs(args, nil, &gotOut, &gotErr)
			want.Stdout, got.Stdout = maskRequest(wantOut.String()), maskRequest(gotOut.String())
			want.Stderr, got.Stderr = wantErr.String(), gotErr.String()
			if strings.Contains(got.Stdout, "<modifications") && strings.HasPrefix(got.Stdout, "<pace") {
				got.Stdout = nestLikePacemaker(t, got.Stdout)
			}
			// Pacemaker's schema errors come from libxml2, whose wording varies. Both tools must name the invalid element.
			bothNameElement := want.Code == int(exit.Config) && strings.Contains(want.Stderr, "nonsense") && strings.Contains(got.Stderr, "nonsense")
			if strings.HasPrefix(got.Stderr, want.Stderr) || bothNameElement {
				got.Stderr = want.Stderr // our tool may print more text
			}
			if d := cmp.Diff(want, got); d != "" {
				t.Errorf("the outputs differ (-Pacemaker +Quorate):\n%s", d)
			}
		})
	}
	// This difference is deliberate: like Pacemaker 2.1.5, our tool accepts a CIB that names no schema.
	t.Run("no schema", func(t *testing.T) {
		args := []string{"-x", write("without.xml", cib("", ""))}
		theirs, ours := runPacemaker(t, real, args, nil, io.Discard, io.Discard), runOurs(args, nil, io.Discard, io.Discard)
		if theirs != int(exit.Config) || ours != 0 {
			t.Errorf("the exit codes are %d (Pacemaker) and %d (Quorate), want %d and 0", theirs, ours, exit.Config)
		}
	})
}

// durationPattern matches a duration in profiling output.
var durationPattern = regexp.MustCompile(`(\.\.\. |duration=")[0-9]+\.[0-9]+`)

// TestProfileOutputMatchesPacemaker compares everything except the durations.
func TestProfileOutputMatchesPacemaker(t *testing.T) {
	real := tier.PacemakerSimulator(t)
	files := corpusFiles(t, "simple*.xml")
	dir := t.TempDir()
	for i, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		name := fmt.Sprintf("state-%d%s", i, []string{".xml", ".bak", ".XML"}[i%3])
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, args := range [][]string{
		{"-P", dir},
		{"-P", dir, "-N", "2"},
		{"--profile", dir, "--output-as=xml"},
		{"-P", dir, "-N", "0"},
		{"-P", dir, "-t", "2031-01-01"},
		{"-P", dir, "-Q"},
		{"-P", dir, "-s"},
	} {
		var want, got toolResult
		var wantOut, wantErr, gotOut, gotErr bytes.Buffer
		want.Code = runPacemaker(t, real, args, nil, &wantOut, &wantErr)
		got.Code = runOurs(args, nil, &gotOut, &gotErr)
		mask := func(s string) string { return durationPattern.ReplaceAllString(maskRequest(s), "${1}TIME") }
		want.Stdout, got.Stdout = mask(wantOut.String()), mask(gotOut.String())
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%s: the outputs differ (-Pacemaker +Quorate):\n%s", strings.Join(args[2:], " "), d)
		}
	}
}
