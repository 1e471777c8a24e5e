// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package agreement

import (
	"context"
	"encoding/json/v2"
	"html"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/pacemaker/simulate"
	"github.com/quorate/quorate/cli/quick"
	"github.com/quorate/quorate/cli/shell"
	"github.com/quorate/quorate/console/consoletest"
	"github.com/quorate/quorate/console/feed"
	"github.com/quorate/quorate/console/web"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/classes"
)

// healthy is a configuration without findings. All resources run on node1.
const healthy = `
primitive power stonith:fence_test pcmk_host_list="node1 node2 node3" op monitor interval=60s
primitive db ocf:test:service port=1 op monitor interval=10s
primitive web ocf:test:service port=2 op monitor interval=10s
colocation web-with-db inf: web db
order db-then-web Mandatory: db web
location db-home db 100: node1
location power-home power 100: node1
`

const agentScript = `#!/bin/sh
echo '<resource-agent name="test"><parameters>
<parameter name="port" unique="1"><content type="integer"/></parameter><parameter name="config"/></parameters>
<actions><action name="start" timeout="20s"/><action name="stop" timeout="20s"/><action name="monitor" timeout="20s"/></actions>
</resource-agent>'
`

// A cluster is a node's file tree and a CIB before and after a change.
type cluster struct {
	*testing.T

	tree          paths.Tree
	before, after *etree.Element
	change        string // in the crm language
}

// installAgents creates a file tree that has a resource agent and a fence agent.
func installAgents(t *testing.T) paths.Tree {
	t.Helper()
	tree := paths.Tree{Root: t.TempDir()}
	for _, name := range []string{"/usr/lib/ocf/resource.d/test/service", "/usr/sbin/fence_test"} {
		if err := os.MkdirAll(filepath.Dir(tree.Abs(name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(tree.Abs(name), []byte(agentScript), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return tree
}

func newCluster(t *testing.T, tree paths.Tree, running, change string) cluster {
	t.Helper()
	before := consoletest.CIB(t, 3, running)
	conf := config.New(document.Clone(before), nil)
	list, err := conf.ReadText(strings.NewReader(change))
	if err == nil {
		err = conf.Update(list)
	}
	if err != nil {
		t.Fatal(err)
	}
	return cluster{T: t, tree: tree, before: before, after: conf.Root(), change: change}
}

func (c cluster) file(content []byte) string {
	name := filepath.Join(c.TempDir(), "input")
	if err := os.WriteFile(name, content, 0o600); err != nil {
		c.Fatal(err)
	}
	return name
}

// run runs a tool on a copy of a CIB.
func (c cluster) run(root *etree.Element, stdin, name string, args ...string) (stdout, stderr string, code int) {
	tools := slices.Concat(quick.Tools(), simulate.Tools(), shell.Tools(shell.Options{}))
	tool := tools[slices.IndexFunc(tools, func(t cli.Tool) bool { return t.Name == name })]
	var out, errs strings.Builder
	env := map[string]string{"CIB_file": c.file(document.Format(root))}
	code = tool.Run(c.Context(), &cli.IO{
		Stdin: strings.NewReader(stdin), Stdout: &out, Stderr: &errs,
		Env: func(name string) string { return env[name] }, Paths: c.tree, Tool: name,
	}, args)
	return out.String(), errs.String(), code
}

// A review is the output of "commit --json".
type review struct {
	Changed   bool `json:"changed"`
	Committed bool `json:"committed"`
	Findings  []struct {
		Text string `json:"text"`
	} `json:"findings"`
	Actions  []action `json:"actions"`
	Stopping []string `json:"stopping"`
}

type action struct {
	Transition int    `json:"transition"`
	Action     string `json:"action"`
	Resource   string `json:"resource"`
	Node       string `json:"node"`
	From       string `json:"from"`
	To         string `json:"to"`
}

// commit commits the change in the shell. It returns the JSON output and the text for the user.
func (c cluster) commit(options string) (r review, text string) {
	script := "configure\nload update " + c.file([]byte(c.change+"\n")) + "\ncommit --json " + options + "\n"
	stdout, stderr, _ := c.run(c.before, script, "crm")
	var envelope struct {
		Data review `json:"data"`
	}
	// The load command and the end of the script may print lines around the JSON document.
	if err := json.Unmarshal([]byte(regexp.MustCompile(`(?ms)^\{$.*^\}$`).FindString(stdout)), &envelope); err != nil {
		c.Fatalf("%v in the shell's output:\n%s%s", err, stdout, stderr)
	}
	return envelope.Data, stderr
}

// localAgents is an executor that only describes the agents in a file tree.
type localAgents struct {
	lrmd.Executor

	table *classes.Table
}

func (l localAgents) Metadata(ctx context.Context, a lrmd.Agent) (string, error) {
	return l.table.Metadata(ctx, a)
}

func (l localAgents) Agents(ctx context.Context, class, provider string) ([]string, error) {
	return l.table.Agents(ctx, class, provider)
}

// plan submits the changed configuration to the console's text editor, and returns the HTML of the plan.
func (c cluster) plan() string {
	daemons := consoletest.New(document.Clone(c.before))
	server := web.New(web.Config{
		Node: "node2", Settings: c.TempDir(), Log: slog.New(slog.DiscardHandler),
		Login: func(name, password string) (feed.Backend, error) {
			b, err := daemons.Login(name, password)
			b.Agents = localAgents{Executor: b.Agents, table: classes.Local(c.tree)}
			return b, err
		},
	})
	defer server.Close()
	key, cookies := "none", []*http.Cookie(nil)
	post := func(path string, form url.Values) string {
		r := httptest.NewRequestWithContext(c.Context(), http.MethodPost, "https://node2:7630"+path, strings.NewReader(form.Encode()))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		r.Header.Set("X-Quorate-Key", key)
		for _, cookie := range cookies {
			r.AddCookie(cookie)
		}
		w := httptest.NewRecorder()
		server.ServeHTTP(w, r)
		if w.Code != http.StatusOK {
			c.Fatalf("%s: status %d: %s", path, w.Code, w.Body)
		}
		cookies = append(cookies, w.Result().Cookies()...)
		return w.Body.String()
	}
	key = post("/login", url.Values{"user": {"hacluster"}, "password": {"right"}})
	conf := config.View(c.after)
	return post("/plan", url.Values{"do": {"form"}, "form": {"text"}, "text": {conf.Text(conf.Objects(), grammar.Style{IDs: true})}})
}

// planSection returns the lines of text in one section of a plan.
func planSection(page, title string) []string {
	_, page, _ = strings.Cut(page, "<dt>"+title+"</dt>")
	page, _, _ = strings.Cut(page, "</dd>")
	var lines []string
	for _, text := range regexp.MustCompile(`<[^>]*>`).Split(page, -1) {
		if text = strings.TrimSpace(text); text != "" {
			lines = append(lines, html.UnescapeString(text))
		}
	}
	return lines
}
