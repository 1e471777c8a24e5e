// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stonith

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/standin"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/server"
	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/ipc"
)

// A fakeController is a fake controller with a fencing history.
type fakeController struct {
	crmd.Controller
	events []crmd.FenceEvent
}

func (d *fakeController) As(acl.User) crmd.Controller { return d }

func (d *fakeController) FenceHistory(_ context.Context, node string) ([]crmd.FenceEvent, error) {
	return slices.DeleteFunc(slices.Clone(d.events), func(e crmd.FenceEvent) bool { return node != "*" && e.Target != node }), nil
}

func (d *fakeController) ClearFenceHistory(_ context.Context, node string) error {
	d.events = slices.DeleteFunc(d.events, func(e crmd.FenceEvent) bool { return node == "*" || e.Target == node })
	return nil
}

func (d *fakeController) Status(context.Context) (crmd.Status, error) {
	return crmd.Status{Node: "node1"}, nil
}

func (d *fakeController) Peers(context.Context) ([]crmd.Peer, error) {
	return []crmd.Peer{{ID: 7, Name: "node7"}}, nil
}

func (d *fakeController) FenceDevices(context.Context, string) ([]string, error) {
	return []string{"ups"}, nil
}

// Fence succeeds only for node7.
func (d *fakeController) Fence(ctx context.Context, node, action string, _, _ time.Duration) error {
	tag := crmd.Tag(ctx)
	if node != "node7" {
		cause := map[string]fencing.Cause{"slow": fencing.TimedOut, "stranger": fencing.NoDevice}[node]
		return &crmd.FenceError{Err: crmd.ErrFencing, Cause: string(cause)}
	}
	d.events = slices.Insert(d.events, 0, crmd.FenceEvent{Target: node, Action: action, Client: tag, State: "success", Completed: time.Now()})
	return nil
}

const devices = `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/><nodes><node id="1" uname="node1"/></nodes><resources>
<primitive id="pdu" class="stonith" type="fence_pdu"><instance_attributes id="i"><nvpair id="i1" name="pcmk_host_map" value="node1:1;node2:2"/></instance_attributes></primitive>
<primitive id="good" class="stonith" type="fence_ups"><instance_attributes id="g"><nvpair id="g1" name="ip" value="192.0.2.1"/></instance_attributes></primitive>
<primitive id="ups" class="stonith" type="fence_ups"><instance_attributes id="u"><nvpair id="u1" name="pcmk_monitor_retries" value="1"/></instance_attributes></primitive></resources><constraints/></configuration><status>
<node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`

// fakeAgent is a fake fence agent that lists two nodes and requires the ip parameter.
const fakeAgent = `#!/bin/sh
case "$(cat)" in
*action=list*) echo node7,; echo node8, ;;
*action=metadata*) echo '<resource-agent name="fence_ups"><parameters><parameter name="plug"/></parameters><actions><action name="list"/></actions></resource-agent>' ;;
*validate-all*ip=*plug=* | *monitor*ip=*) ;;
*) printf '2026-01-02 03:04:05,678 ERROR: %s\n\n' "no address" "Please use '-h' for usage" >&2; exit 1 ;;
esac
`

func TestStonithAdminPrintsTheExpectedOutput(t *testing.T) {
	root := t.TempDir()
	t.Chdir(root) // keep the socket path short
	bin := filepath.Join(root, "usr/sbin")
	if err := os.MkdirAll(bin, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"cib.xml": devices, "usr/sbin/fence_ups": fakeAgent} {
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o700); err != nil { //nolint:gosec // the agent must be executable
			t.Fatal(err)
		}
	}
	io := &cli.IO{Paths: daemon.Paths{Root: root}, Env: func(string) string { return "" }}
	stop, err := standin.ServeCIB(io.Paths, filepath.Join(root, "cib.xml"))
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	lis, err := ipc.Listen(io.Socket("crmd"))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	c := &fakeController{events: []crmd.FenceEvent{
		{ID: "1", Target: "node1", Action: "off", State: "failed"},
		{ID: "2", Target: "node2", Action: "off", State: "failed"},
	}}
	go func() { done <- ipc.Serve(ctx, server.New(c, slog.New(slog.DiscardHandler)), lis) }()
	defer func() { cancel(); <-done }()

	for _, tc := range []struct {
		args string
		code exit.Code
		want string // the expected end of text output, or an expected substring of XML output
	}{
		{"--history * --verbose", exit.OK, "2 events found"},
		{"--cleanup --history node1", exit.OK, "cleaning up fencing-history for node node1"},
		{"--history * --verbose", exit.OK, "1 event found"},
		{"--history=* --cleanup --quiet", exit.OK, ""},
		{"--history * --verbose", exit.OK, "0 events found"},
		{"--list-targets pdu", exit.OK, "node1\nnode2\n2 fence targets found"},
		{"--list-targets ups", exit.OK, "node7\nnode8\n2 fence targets found"},
		{"--list-targets nobody", exit.NoSuch, "stonith_admin: there is no fence device nobody, or it is stopped"},
		{"--validate --agent fence_ups --option ip=192.0.2.1", exit.OK, "Validation of fence_ups succeeded"},
		{"--validate --agent fence_ups", exit.Error, "Validation of fence_ups failed\nno address"},
		{"--validate --agent fence_ups --option ip", exit.Usage, "stonith_admin: --option ip: expected name=value"},
		{"--validate --agent fence_ups --output-as=xml", exit.Error, `<output source="stderr">2026`},
		{"--metadata --agent fence_ups --output-as=xml", exit.OK, `<![CDATA[<resource-agent`},
		{"--readiness --output-as=xml", exit.Error, `<node name="node1" state="impossible" reason="no other node`},
		{"-Q good", exit.OK, ""},
		{"-Q ups", exit.Error, "device ups: monitor: no address"},
		{"-Q pdu", exit.NoSuch, ""},
		{"--list node7", exit.OK, "ups\n1 fence device found"},
		{"--list node9", exit.OK, "0 fence devices found"},
		{"-F slow --force", exit.Timeout, "Couldn't fence slow: crmd: fencing failed"},
		{"-U stranger", exit.NoSuch, "Couldn't unfence stranger: crmd: fencing failed"},
		{"-B node1 --force", exit.Error, "fencing failed"},
		{"-U node7", exit.OK, ""},
		{"--last node7", exit.OK, "has never been fenced"},
		{"--last node7 --output-as=xml", exit.OK, "xml\">\n  <status code=\"0\""},
		{"--list node7 --text-fancy -q", exit.OK, "Registered fence devices:\n  * ups"},
		{"--list node7 -q --output-as=html", exit.OK, "<body>\n<div>ups</div>\n</body>\n</html>"},
		{"-B node7", exit.Quorum, `run "stonith_admin --reboot node7 --force" and check that node7 is really down`},
		{"-F node7 --quiet", exit.Quorum, "is really down"},
		{"--last node7", exit.OK, "has never been fenced"},
		{"-F node7 --tag drbd --force", exit.OK, ""},
		{"-F node7 --tolerance 10min --tag needless", exit.OK, ""},
		{"--tolerance 5s --tag needless --fence node7", exit.OK, ""},
		{"-H node7 --output-as=xml", exit.OK, `client="drbd"`},
		{"--last 7 --as-node-id --output-as=xml", exit.OK, `target="7" when="2`},
		{"-U node7", exit.OK, ""},
		{"-F node7 --tolerance 600 --tag again --force", exit.OK, ""},
		{"-H node7 --output-as=xml", exit.OK, `client="again"`},
	} {
		var out bytes.Buffer
		io.Stdout, io.Stderr = &out, &out
		has := strings.HasSuffix
		if strings.Contains(tc.args, "=xml") {
			has = strings.Contains
		}
		code := Run(t.Context(), io, strings.Fields(tc.args))
		if got := strings.TrimSpace(out.String()); code != int(tc.code) || !has(got, tc.want) {
			t.Errorf("%s: code %d, prints\n%s\nwant code %d,\n%s", tc.args, code, got, tc.code, tc.want)
		}
	}
}

func TestLastFencingInXMLHasATimeZone(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	text := withZone(at)
	parsed, err := time.Parse("2006-01-02 15:04:05Z07:00", strings.NewReplacer(" +", "+", " -", "-").Replace(text))
	if err != nil || !parsed.Equal(at) {
		t.Errorf("%v is formatted as %q (error: %v)", at, text, err)
	}
}
