// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/cib/engine"
	"github.com/quorate/quorate/cib/server"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/pacemaker/cibtool"
	"github.com/quorate/quorate/cli/pacemaker/crmresource"
	"github.com/quorate/quorate/cli/pacemaker/crmshadow"
	"github.com/quorate/quorate/cli/pacemaker/crmticket"
	"github.com/quorate/quorate/cli/pacemaker/stonith"
	"github.com/quorate/quorate/cli/shell"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/paths"
)

// A startingDaemon behaves like a cibd that has not yet synchronized with the other nodes. At first it answers
// queries from an outdated copy of the CIB. Any other kind of request makes it synchronize before it executes the
// request.
type startingDaemon struct {
	cib.Store
	outdated cib.Store
	synced   atomic.Bool
	failures atomic.Int32 // the number of upcoming requests that fail as if a partition merge interrupted them
}

func (d *startingDaemon) As(acl.User) cib.Store { return d }

func (d *startingDaemon) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	if req.Op == cib.OpQuery && !d.synced.Load() {
		return d.outdated.Do(ctx, req)
	}
	d.synced.Store(true)
	if req.Op != cib.OpQuery && d.failures.Add(-1) >= 0 {
		return cib.Result{}, &cib.Error{Code: cib.CodeTimeout, What: cib.OutcomeOpen, Msg: "it is not known whether the change took effect"}
	}
	return d.Store.Do(ctx, req)
}

// storeWith creates a CIB store, and merges the given XML into the store's empty CIB.
func storeWith(t *testing.T, content string) cib.Store {
	t.Helper()
	e, err := engine.Open(engine.Config{Bus: cibtest.NewNet().Bus(1, "node1"), Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Close() })
	if _, err := e.Do(t.Context(), cib.Request{Op: cib.OpModify, Data: []byte("<cib>" + content + "</cib>")}); err != nil {
		t.Fatal(err)
	}
	return e
}

// runOn runs a command line against a daemon, and returns its output and exit code. The line may begin with
// one environment variable.
func runOn(t *testing.T, d *startingDaemon, line, input string) (string, int) {
	t.Helper()
	root, err := os.MkdirTemp("", "cib") //nolint:usetesting // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(root) }()
	tree := paths.Tree{Root: root}
	if err := os.MkdirAll(tree.RunDir(), 0o700); err != nil {
		t.Fatal(err)
	}
	lis, err := ipc.Listen(tree.Socket("cibd"))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	served := make(chan error, 1)
	go func() { served <- ipc.Serve(ctx, server.New(d, slog.New(slog.DiscardHandler)), lis) }()
	defer func() { cancel(); <-served }()

	tools := map[string]func(context.Context, *cli.IO, []string) int{
		"crm_ticket": crmticket.Run, "crm_resource": crmresource.Run, "stonith_admin": stonith.Run, "crm_shadow": crmshadow.Run,
	}
	noTools := func(string) (cli.Tool, bool) { return cli.Tool{}, false }
	for _, tool := range append(shell.Tools(shell.Options{Find: noTools}), cibtool.Tools(cibtool.Options{})...) {
		tools[tool.Name] = tool.Run
	}
	var out bytes.Buffer
	args, env := strings.Fields(line), map[string]string{}
	if name, value, ok := strings.Cut(args[0], "="); ok {
		args, env[name] = args[1:], value
	}
	io := &cli.IO{Stdin: strings.NewReader(input), Stdout: &out, Stderr: &out, Env: func(name string) string { return env[name] }, Paths: tree, Tool: args[0]}
	code := tools[args[0]](ctx, io, args[1:])
	return out.String(), code
}

// This test checks that commands take effect even if the local copy of the CIB is outdated when they start. If a
// command reports success, the cluster's CIB must contain the requested change.
func TestCommandsTakeEffectEvenIfTheLocalCIBIsOutdated(t *testing.T) {
	config := func(inner string) string { return "<configuration>" + inner + "</configuration>" }
	pair := func(id, name, value string) string {
		return `<nvpair id="` + id + `" name="` + name + `" value="` + value + `"/>`
	}
	role := func(id, value string) string {
		return config(`<resources><primitive id="db" class="lsb" type="x"><meta_attributes id="db-meta_attributes">` +
			pair(id, "target-role", value) + `</meta_attributes></primitive></resources>`)
	}
	standby := func(value string) string {
		return config(`<nodes><node id="1" uname="node1"><instance_attributes id="nodes-1">` +
			pair("s", "standby", value) + `</instance_attributes></node></nodes>`)
	}
	maintenance := func(value string) string {
		return config(`<crm_config><cluster_property_set id="cib-bootstrap-options">` +
			pair("m", "maintenance-mode", value) + `</cluster_property_set></crm_config>`)
	}
	ticket := func(attrs string) string {
		return `<status><tickets><ticket_state id="main" ` + attrs + `/></tickets></status>`
	}
	const stop = `<diff format="2"><change operation="modify" path="/cib/configuration/resources/primitive[@id='db']/meta_attributes` +
		`[@id='db-meta_attributes']/nvpair[@id='r']"><change-list><change-attr name="value" operation="set" value="Stopped"/></change-list>` +
		`<change-result><nvpair id="r" name="target-role" value="Stopped"/></change-result></change></diff>`
	level := config(`<fencing-topology><fencing-level id="l" target="node1" index="1" devices="ipmi"/></fencing-topology>`)
	for _, tc := range []struct{ line, input, outdated, current, gone string }{
		{"crm resource stop db", "", role("r", "Stopped"), role("r", "Started"), "Started"},
		{"crm node standby node1", "", standby("on"), standby("off"), `"off"`},
		{"crm -F configure property maintenance-mode=true", "", maintenance("true"), maintenance("false"), `"false"`},
		{"crm -F configure set db.target-role Stopped", "", role("r", "Stopped"), role("r", "Started"), "Started"},
		{"crm -F -f -", "configure\nshow\nproperty maintenance-mode=true\ncommit\n", maintenance("true"), maintenance("false"), `"false"`},
		{"crm_resource -r db --meta -p target-role -v Stopped", "", role("old", "Started"), role("r", "Started"), "Started"},
		{"crm_attribute -n maintenance-mode -v true", "", "", maintenance("false"), `"false"`},
		{"cibadmin --patch -p", stop, role("r", "Stopped"), role("r", "Started"), "Started"},
		{"stonith_admin --deregister-level node1 --index 1", "", "", level, "ipmi"},
		{"crm_ticket -t main --cleanup --force", "", "", ticket(`granted="true"`), "granted"},
		{"crm_ticket -t main -D owner", "", ticket(`granted="true" owner="a"`), ticket(`granted="false" owner="a"`), `granted="true"`},
		{"crm_ticket -t main -D owner", "", ticket(`owner="a'b&quot;"`), ticket(`owner="a'b&quot;"`), "owner"},
	} {
		t.Run(tc.line, func(t *testing.T) {
			d := &startingDaemon{Store: storeWith(t, tc.current), outdated: storeWith(t, tc.outdated)}
			if out, code := runOn(t, d, tc.line, tc.input); code != 0 {
				t.Fatalf("exit code %d: %s", code, out)
			}
			res, err := d.Store.Do(t.Context(), cib.Request{Op: cib.OpQuery})
			if err != nil || bytes.Contains(res.Output, []byte(tc.gone)) {
				t.Errorf("the command succeeded, but the CIB has %s (error: %v)", tc.gone, err)
			}
		})
	}
}

// Without --force, crm_ticket must not delete a granted ticket, even if the outdated local copy of the
// CIB shows the ticket as not granted.
func TestTicketCleanupDoesNotTrustOutdatedCIB(t *testing.T) {
	d := &startingDaemon{
		Store:    storeWith(t, `<status><tickets><ticket_state id="main" granted="true"/></tickets></status>`),
		outdated: storeWith(t, `<status><tickets><ticket_state id="main" granted="false"/></tickets></status>`),
	}
	if out, code := runOn(t, d, "crm_ticket -t main --cleanup", ""); code == 0 {
		t.Errorf("the granted ticket was deleted: %s", out)
	}
}

// Read-only commands must work even while the CIB daemon cannot reach the other nodes.
func TestReadOnlyCommandsDoNotWaitForOtherNodes(t *testing.T) {
	for _, line := range []string{"crm configure show", "crm_resource --list-raw", "crm_ticket --info"} {
		d := &startingDaemon{Store: storeWith(t, ""), outdated: storeWith(t, "")}
		if out, _ := runOn(t, d, line, ""); d.synced.Load() {
			t.Errorf("%s waited: %s", line, out)
		}
	}
}

// This test checks that a command retries once if a partition merge interrupts its CIB request. A merge makes all
// requests in progress fail. If the retry fails too, the command must report that nothing was changed.
func TestCommandRetriesOnceAfterPartitionMerge(t *testing.T) {
	const node = `<configuration><nodes><node id="1" uname="node1"/></nodes></configuration>`
	for failures, want := range map[int32]string{1: "standby node node1", 2: "Nothing was changed"} {
		d := &startingDaemon{Store: storeWith(t, node), outdated: storeWith(t, node)}
		d.failures.Store(failures)
		if out, _ := runOn(t, d, "crm node standby node1", ""); !strings.Contains(out, want) {
			t.Errorf("after %d failures: %q, want %q", failures, out, want)
		}
	}
}
