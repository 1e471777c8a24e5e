// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output_test

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/cli/pacemaker/crmmon"
	"github.com/quorate/quorate/cli/pacemaker/crmresource"
	"github.com/quorate/quorate/cli/pacemaker/simulate"
	"github.com/quorate/quorate/cli/pacemaker/stonith"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/server"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/paths"
)

// manual is the directory of the pages. The path is absolute because tests change the working directory.
var manual, _ = filepath.Abs("../../../docs/operations/json")

var (
	rowPattern  = regexp.MustCompile("^\\| `(\\w+)` \\| ([^|]+) \\| \\S")
	linkPattern = regexp.MustCompile(`\[(\w+)\]\(.*\)`)
)

// documented returns the fields on the pages of the classic tools as "object.field", with their types.
func documented(t *testing.T) map[string]string {
	t.Helper()
	types := map[string]string{}
	for _, page := range []string{"README", "status", "resource", "simulation", "fencing", "version"} {
		text, err := os.ReadFile(filepath.Join(manual, page+".md"))
		if err != nil {
			t.Fatal(err)
		}
		object := ""
		for line := range strings.Lines(string(text)) {
			if heading, ok := strings.CutPrefix(strings.TrimSpace(line), "## "); ok {
				object = heading
				if name, ok := map[string]string{"data": page, "The four classic tools": "common"}[heading]; ok {
					object = name
				}
			}
			if m := rowPattern.FindStringSubmatch(line); m != nil {
				types[object+"."+m[1]] = linkPattern.ReplaceAllString(m[2], "$1")
			}
		}
	}
	return types
}

func TestManualListsExactlyTheJSONFields(t *testing.T) {
	words := map[string]string{"flag": "boolean", "count": "integer", "kind": "string", "strings": "map of string", "integers": "map of integer"}
	declared := output.Declared()
	for name, typ := range declared {
		if word, ok := words[typ]; ok {
			typ = word
		}
		declared[name] = strings.Replace(typ, "[]", "array of ", 1)
	}
	if diff := cmp.Diff(declared, documented(t)); diff != "" {
		t.Errorf("docs/operations/json differs from the tables (-code +manual):\n%s", diff)
	}
}

func TestIndexLinksEveryKind(t *testing.T) {
	index, err := os.ReadFile(filepath.Join(manual, "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	pages, _ := filepath.Glob(filepath.Join(manual, "*.md"))
	for _, page := range pages {
		if name := filepath.Base(page); name != "README.md" && !strings.Contains(string(index), "("+name+")") {
			t.Errorf("docs/operations/json/README.md does not link to %s", name)
		}
	}
}

// checkType reports every part of a JSON value that does not have its documented type.
func checkType(t *testing.T, types map[string]string, path, typ string, value any) {
	t.Helper()
	element, isArray := strings.CutPrefix(typ, "array of ")
	ok := false
	switch v := value.(type) {
	case nil:
		ok = !isArray
	case []any:
		ok = isArray
		for _, e := range v {
			checkType(t, types, path+"[]", element, e)
		}
	case map[string]any:
		ok = !isArray
		checkObject(t, types, path, typ, v)
	case bool:
		ok = typ == "boolean"
	case float64:
		ok = typ == "number" || (typ == "integer" || typ == "score") && v == float64(int64(v))
	case string:
		_, err := time.Parse(time.RFC3339, v)
		ok = typ == "string" || typ == "time" && err == nil
	}
	if !ok {
		t.Errorf("%s is %#v, but its documented type is %q", path, value, typ)
	}
}

func checkObject(t *testing.T, types map[string]string, path, typ string, object map[string]any) {
	t.Helper()
	if typ == "resource" && path != "data" {
		typ = fmt.Sprint(object["kind"])
	}
	for name, value := range object {
		want, ok := strings.CutPrefix(typ, "map of ")
		if !ok {
			want, ok = types[typ+"."+name]
		}
		if !ok && path == "data" {
			want, ok = types["common."+name]
		}
		if !ok {
			t.Errorf("%s.%s is not documented", path, name)
			continue
		}
		checkType(t, types, path+"."+name, want, value)
	}
}

// A fakeController has a fixed fencing history.
type fakeController struct{ crmd.Controller }

func (c fakeController) As(acl.User) crmd.Controller { return c }

func (fakeController) Status(context.Context) (crmd.Status, error) { return crmd.Status{}, nil }

func (fakeController) FenceDevices(context.Context, string) ([]string, error) {
	return []string{"pdu"}, nil
}

func (fakeController) FenceHistory(context.Context, string) ([]crmd.FenceEvent, error) {
	at := time.Unix(1700000000, 0)
	return []crmd.FenceEvent{
		{Target: "007", Action: "off", State: "failed", Reason: "no answer", Completed: at.Add(time.Minute)},
		{Target: "007", Action: "reboot", State: "success", Client: "crmd", Origin: "node1", Dlg: "node1", Completed: at},
	}, nil
}

const fakeAgent = `#!/bin/sh
case "${1:-$(cat)}" in
*meta*data*) echo '<resource-agent name="Fine"><parameters/><actions/></resource-agent>' ;;
*) echo "ocf-exit-reason:no address" >&2; exit 1 ;;
esac
`

// setUp changes to a new directory that has a CIB file, agents and the socket of a fake controller.
func setUp(t *testing.T) {
	t.Helper()
	cib, err := os.ReadFile("testdata/cluster.xml")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"cib.xml": string(cib), "invalid.xml": strings.Replace(string(cib), "<nodes>", "<nodes><odd/>", 1),
		"usr/sbin/fence_pdu": fakeAgent, "usr/lib/ocf/resource.d/test/Fine": fakeAgent,
	} {
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o700); err != nil { //nolint:gosec // the agents must be executable
			t.Fatal(err)
		}
	}
	lis, err := ipc.Listen(workingTree().Socket("crmd"))
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() {
		done <- ipc.Serve(t.Context(), server.New(fakeController{}, slog.New(slog.DiscardHandler)), lis)
	}()
	t.Cleanup(func() { <-done })
}

func workingTree() paths.Tree {
	dir, _ := os.Getwd()
	return paths.Tree{Root: dir}
}

// run runs a command line, and returns its standard output and its exit code.
func run(t *testing.T, line string) ([]byte, int) {
	t.Helper()
	args := strings.Fields(line)
	env := map[string]string{"CIB_file": "cib.xml"}
	if file, ok := strings.CutPrefix(args[0], "CIB_file="); ok {
		env["CIB_file"], args = file, args[1:]
	}
	tools := slices.Concat(crmmon.Tools(), crmresource.Tools(), simulate.Tools(), stonith.Tools())
	tool := tools[slices.IndexFunc(tools, func(tool cli.Tool) bool { return tool.Name == args[0] })]
	var stdout, stderr bytes.Buffer
	code := tool.Run(t.Context(), &cli.IO{
		Stdin: strings.NewReader(""), Stdout: &stdout, Stderr: &stderr, Tool: tool.Name, Paths: workingTree(),
		Env: func(name string) string { return env[name] },
	}, args[1:])
	return stdout.Bytes(), code
}

// decode parses a JSON document, checks it against the manual and the exit code, and returns its data.
func decode(t *testing.T, text []byte, code int) map[string]any {
	t.Helper()
	var doc struct {
		Version int            `json:"version"`
		Kind    string         `json:"kind"`
		Data    map[string]any `json:"data"`
	}
	if err := json.Unmarshal(text, &doc, json.RejectUnknownMembers(true)); err != nil || doc.Version != 1 {
		t.Fatalf("invalid document (%v):\n%s", err, text)
	}
	checkObject(t, documented(t), "data", doc.Kind, doc.Data)
	if doc.Data["exit_code"] != float64(code) {
		t.Errorf("exit_code is %v, but the tool exited with %d", doc.Data["exit_code"], code)
	}
	return doc.Data
}

// lookup returns the JSON text of the value at a path such as "nodes.0.name".
func lookup(value any, path string) string {
	for step := range strings.SplitSeq(path, ".") {
		switch v := value.(type) {
		case map[string]any:
			value = v[step]
		case []any:
			i, err := strconv.Atoi(step)
			if err != nil || i >= len(v) {
				return "no element " + step
			}
			value = v[i]
		}
	}
	text, _ := json.Marshal(value, json.Deterministic(true))
	return string(text)
}

// redundant lists the parts of the XML results that JSON omits, because they are constant or repeat the command line.
var redundant = []string{
	"pacemaker-result@api-version", "pacemakerd@sys_from", "list@name", "list@count", "item@name", "nodes@resource",
	"providers@standard", "providers@for", "agents@standard", "agents@provider", "metadata@type", "command@code", "output@source",
	"inject_attr@node_path", "resource-agent@name", "resource-agent@version", "longdesc@lang", "shortdesc@lang",
	"the text of version", "the text of longdesc", "the text of shortdesc",
}

// checkAgainstXML runs a command in both formats, and returns the data of the JSON output.
func checkAgainstXML(t *testing.T, line string) map[string]any {
	t.Helper()
	text, code := run(t, line+" --output-as=json")
	data := decode(t, text, code)
	text, xmlCode := run(t, line+" --output-as=xml")
	root, err := document.Parse(text)
	if err != nil || code != xmlCode {
		t.Fatalf("the exit code is %d for JSON and %d for XML (%v)", code, xmlCode, err)
	}
	for _, lost := range output.Lost(strings.Fields(line)[0], root) {
		if !slices.Contains(redundant, lost) {
			t.Errorf("%s is in the XML output, but not in JSON; add it to the tables and the manual", lost)
		}
	}
	return data
}

func TestJSONGivesTheSameAnswerAsXML(t *testing.T) {
	setUp(t)
	const at = `"2023-11-14T22:13:20Z"`
	for _, tc := range []struct{ line, path, want string }{
		{"crm_mon", "nodes.0.name", `"007"`},
		{"crm_mon", "summary.dc.with_quorum", `true`},
		{"crm_mon", "fence_history", `[]`},
		{"crm_mon", "failures.0.exit_reason", `"disk <full>"`},
		{"crm_mon", "failures.0.last_rc_change", at},
		{"crm_mon", "node_history.0.resources.0.last_failure", at},
		{"crm_mon", "node_history.0.resources.0.operations.0.exec_time_ms", `12`},
		{"crm_mon", "bans.0.score", `-1000000`},
		{"crm_mon", "resources.3.resources.0.role", `"Promoted"`},
		{"crm_mon", "resources.4.replicas.0.resources.0.kind", `"primitive"`},
		{"crm_mon --group-by-node", "nodes.1.resources.0.id", `"db"`},
		{"crm_mon --show-description --resource db", "resources.0.description", `"the \"main\" database"`},
		{"crm_mon --exclude=all", "summary", `null`},
		{"crm_resource", "resources.2.disabled", `true`},
		{"crm_resource --list-raw", "names.0", `"pdu"`},
		{"crm_resource --list-ocf-providers", "names.1", `"test"`},
		{"crm_resource --list-agents ocf:test", "names", `["Fine"]`},
		{"crm_resource --list-options primitive", "options.0.generated", `false`},
		{"crm_resource --list-all-operations", "operations.1.rc", `1`},
		{"crm_resource --show-metadata ocf:test:Fine", "exit_code", `0`},
		{"crm_resource -r disk --locate", "locations", `[{"node":"node1","state":"promoted"}]`},
		{"crm_resource -r web --locate", "locations", `[]`},
		{"crm_resource -r web --query-xml", "resources.0.kind", `"group"`},
		{"crm_resource -r disk -N 007 --query-xml", "resources.0.id", `"disk"`},
		{"crm_resource -r db -g port", "parameter", `{"name":"port","value":"5432"}`},
		{"crm_resource -r db -g nothing", "parameter", `null`},
		{"crm_resource -r db --stack", "colocation_constraints.0.score", `1000000`},
		{"crm_resource -r web --why", "reason.obstacles.remain_stopped", `true`},
		{"crm_resource --why", "reason.resources.1.obstacles.remain_stopped", `false`},
		{"crm_resource -r db -N 007 --explain", "explanations.0.causes.0.id", `"ban"`},
		{"crm_resource -r db -N node1 --digests", "digests.digests.0.parameters.port", `"5432"`},
		{"crm_resource -r db --validate port=1", "agent_action.exit_reason", `"no address"`},
		{"crm_resource -r db --meta -p priority -v 3", "settings.0.set_kind", `"meta_attributes"`},
		{"crm_resource -r wbe --locate", "exit_code", `105`},
		{"crm_simulate -LR", "resource_actions.0.action", `"recover"`},
		{"crm_simulate -LSsUAc --node-fail node1", "node_actions.0.task", `"Fence (reboot)"`},
		{"crm_simulate -LU", "capacities.0.amounts", `{"cpu":4}`},
		{"crm_simulate -Ls", "promotion_scores.0.resource", `"mirror:0"`},
		{"crm_simulate -LS -r geo -q 1 -i db_monitor_10000@node1=7", "modifications.operations", `["db_monitor_10000@node1=7"]`},
		{"crm_simulate -LS -F db_stop_0@node1=1", "revised_cluster_status.nodes.1.name", `"node1"`},
		{"crm_simulate -L --why db@007 --why web", "explanations.1.resource", `"web"`},
		{"crm_simulate -L --why wbe", "exit_code", `105`},
		{"crm_simulate --profile .", "timings.0.file", `"./cib.xml"`},
		{"stonith_admin --history *", "fence_history.0.completed", at},
		{"stonith_admin --history * --verbose", "fence_history.0.status", `"failed"`},
		{"stonith_admin --last 007", "last_fenced.when", at},
		{"stonith_admin --list-registered", "names", `["pdu"]`},
		{"stonith_admin --list-targets pdu", "names", `["007","node1"]`},
		{"stonith_admin --readiness", "readiness.0.node", `"007"`},
		{"stonith_admin --validate --agent fence_pdu", "validation.valid", `false`},
		{"stonith_admin --metadata --agent fence_pdu", "exit_code", `0`},
	} {
		t.Run(tc.line, func(t *testing.T) {
			if got := lookup(checkAgainstXML(t, tc.line), tc.path); got != tc.want {
				t.Errorf("%s is %s, want %s", tc.path, got, tc.want)
			}
		})
	}
}

func TestEveryFailureIsReportedAsJSON(t *testing.T) {
	setUp(t)
	lines := []string{
		"CIB_file= crm_mon --output-as=json",
		"CIB_file= crm_resource --output-as=json",
		"CIB_file=missing.xml crm_mon --output-as=json",
		"crm_mon --interval=soon --output-as=json",
		"crm_mon --simple-status --output-as=json",
		"crm_resource --expired --output-as=json",
		"crm_resource stray --output-as=json",
		"crm_simulate -x missing.xml -o json",
		"crm_simulate -x invalid.xml -o json",
		"crm_simulate --repeat=many -ojson",
		"crm_simulate -L --why wbe --output-as=json",
		"stonith_admin --output-as=json",
	}
	for _, tool := range []string{"crm_mon -1", "crm_resource", "crm_simulate -L", "stonith_admin -L"} {
		lines = append(lines, tool+" --nonsense --output-as json", tool+" --output-as=json --output-to=no/such/file")
	}
	for _, line := range lines {
		t.Run(line, func(t *testing.T) {
			text, code := run(t, line)
			if data := decode(t, text, code); code == 0 || lookup(data, "errors") == "[]" {
				t.Errorf("no error is reported:\n%s", text)
			}
		})
	}
}

func TestJSONHonorsVersionAndOutputFile(t *testing.T) {
	setUp(t)
	for _, tool := range []string{"crm_mon -1", "crm_resource", "crm_simulate -L", "stonith_admin -L"} {
		text, code := run(t, tool+" --version --output-as=json")
		if got := lookup(decode(t, text, code), "version"); got != strconv.Quote(cli.PacemakerVersion) {
			t.Errorf("%s reports the version %s", tool, got)
		}
		stdout, code := run(t, tool+" --output-as=json --output-to=out.json")
		text, err := os.ReadFile("out.json")
		if err != nil || len(stdout) > 0 || code != 0 {
			t.Fatalf("%s exited with %d and printed %q (%v)", tool, code, stdout, err)
		}
		if got := lookup(decode(t, text, code), "request"); !strings.Contains(got, tool) {
			t.Errorf("%s wrote the request %s", tool, got)
		}
	}
}
