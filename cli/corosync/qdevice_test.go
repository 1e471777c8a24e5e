// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package corosync

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/qnet/cert"
	"github.com/quorate/quorate/messaging/quorum"
)

// An alwaysVotingDevice is a fake quorum device that votes for every membership.
type alwaysVotingDevice struct{ rings chan engine.ArbiterView }

func (y *alwaysVotingDevice) Observe(v engine.ArbiterView) {
	select {
	case y.rings <- v:
	default:
	}
}

func (y *alwaysVotingDevice) Run(ctx context.Context, poll engine.Poll) error {
	var last messaging.RingID
	for {
		select {
		case v := <-y.rings:
			if v.Ring == last {
				continue
			}
			last = v.Ring
			if err := poll(ctx, v.Ring, true); err != nil {
				return err
			}
		case <-ctx.Done():
			return nil
		}
	}
}

func (y *alwaysVotingDevice) Entries() (out []messaging.CmapEntry) {
	for k, v := range map[string]string{
		"model": "Net", "last_poll": "2026-11-20T15:00:00 (cast vote)", "members": "1, 2", "heuristics": "Enabled", "hb_interval": "10000ms",
		"net.cluster_name": "lab", "net.host": "qnetd:5403", "net.connect_timeout": "8000ms", "net.hb_interval": "2000ms", "net.vote_interval": "5000ms",
		"net.tls": "Supported", "net.algorithm": "Fifty-Fifty split", "net.tie_breaker": "Node with lowest node ID", "net.keep_active": "Enabled",
		"net.vote": "ACK", "net.state": "Connected", "net.tls_active": "Yes", "net.connected_since": "2026-11-20T14:00:00",
		"net.echo_received": "2026-11-20T15:00:01", "net.heuristics_result": "Pass (regular: Undefined, membership: Pass)",
	} {
		out = append(out, cmap.Str("runtime.qdevice."+k, v))
	}
	return out
}

// runCommandLine runs one command line under the given root directory.
func runCommandLine(t *testing.T, root, line string) (string, int) {
	t.Helper()
	words := strings.Fields(line)
	var out bytes.Buffer
	io := &cli.IO{
		Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Env: func(string) string { return "" }, Paths: daemon.Paths{Root: root}, Tool: words[0],
	}
	for _, x := range Tools() {
		if x.Name == words[0] {
			code := x.Run(t.Context(), io, words[1:])
			return strings.ReplaceAll(out.String(), root, ""), code
		}
	}
	t.Fatalf("no tool %s", words[0])
	return "", 0
}

func TestQuorumDeviceCanBeShownAndUnregistered(t *testing.T) {
	l, root := serveTuned(t, "knet", func(c *engine.Config) {
		c.Quorum.Device = quorum.Device{Name: "Qdevice", Votes: 1}
		c.Quorum.ExpectedVotes = 3
		c.Device = engine.DeviceConfig{Arbiter: &alwaysVotingDevice{make(chan engine.ArbiterView, 64)}, Timeout: 1 << 40, SyncTimeout: 1 << 40, Key: "x"}
	})
	const table = `
Membership information
----------------------
    Nodeid      Votes    Qdevice Name
         1          1    A,V,NMW node1 (local)
         2          1    A,V,NMW node2
         0          1            Qdevice
`
	awaitDeviceVotes(t, l)
	if got, _ := runCommandLine(t, root, "corosync-quorumtool -l"); got != table {
		t.Errorf("%s", got)
	}
	out, code := runCommandLine(t, root, "corosync-qdevice-tool -s")
	want := "Qdevice information\n-------------------\nModel:\t\t\tNet\nNode ID:\t\t1\nConfigured node list:\n    0\tNode ID = 1\n    1\tNode ID = 2\n" +
		"Membership node list:\t1, 2\n\nQdevice-net information\n----------------------\nCluster name:\t\tlab\nQNetd host:\t\tqnetd:5403\n" +
		"Algorithm:\t\tFifty-Fifty split\nTie-breaker:\t\tNode with lowest node ID\nState:\t\t\tConnected\nHeuristics result:\tPass\n"
	if out != want || code != 0 {
		t.Errorf("exit %d: %s", code, out)
	}
	out, _ = runCommandLine(t, root, "corosync-qdevice-tool -sv")
	for _, line := range []string{
		"HB interval:\t\t10000ms\n", "Heuristics:\t\tEnabled\nRing ID:\t\t1.", "Quorate:\t\tYes\nQuorum node list:\n    0\tNode ID = 1, State = member\n",
		"Expected votes:\t\t3\nLast poll call:\t\t2026-11-20T15:00:00 (cast vote)\n",
		"Connect timeout:\t8000ms\nHB interval:\t\t2000ms\nVQ vote timer interval:\t5000ms\nTLS:\t\t\tSupported\n",
		"KAP Tie-breaker:\tEnabled\nPoll timer running:\tYes (cast vote)\nState:",
		"Heuristics result:\tPass (regular: Undefined, membership: Pass)\n" +
			"TLS active:\t\tYes (client certificate sent)\n" +
			"Connected since:\t2026-11-20T14:00:00\nEcho reply received:\t2026-11-20T15:00:01\n",
	} {
		if !strings.Contains(out, line) {
			t.Errorf("%q is not in %s", line, out)
		}
	}
	if out, code := runCommandLine(t, root, "corosync-quorumtool -f"); out != "" || code != 0 {
		t.Errorf("unregister: exit %d %s", code, out)
	}
	const after = `
Membership information
----------------------
    Nodeid      Votes Name
         1          1 node1 (local)
         2          1 node2
`
	if got, _ := runCommandLine(t, root, "corosync-quorumtool -l"); got != after {
		t.Errorf("%s", got)
	}
}

// awaitDeviceVotes waits until node 1 has learned that the quorum device gives its vote to both node 1 and node 2.
func awaitDeviceVotes(t *testing.T, l *conformance.Lab) {
	t.Helper()
	w, err := l.Nodes[1].Bus.WatchCmap(t.Context(), "runtime.members.")
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	keys := map[string]string{}
	for keys["runtime.members.1.qdevice"] != "A,V,NMW" || keys["runtime.members.2.qdevice"] != "A,V,NMW" {
		changes, err := w.Next(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range changes {
			keys[c.Entry.Key] = c.Entry.Value
		}
	}
	// The messaging engine updates the cmap keys before it publishes the new quorum state, so the state might not be
	// published yet. Call the engine once more. That call returns only after the engine has published the state.
	if err := l.Nodes[1].Healthy(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func TestCertificateSetupWorksAsInCorosync(t *testing.T) {
	server, one, two := t.TempDir(), t.TempDir(), t.TempDir()
	carry := func(from, path, to string) string {
		b, err := os.ReadFile(filepath.Join(from, path))
		if err != nil {
			t.Fatal(err)
		}
		target := filepath.Join(to, filepath.Base(path))
		if err := os.WriteFile(target, b, 0o600); err != nil {
			t.Fatal(err)
		}
		return target
	}
	run := func(root, line, want string, code int) {
		t.Helper()
		if out, got := runCommandLine(t, root, line); out != want || got != code {
			t.Errorf("%s: exit %d: %s", line, got, out)
		}
	}
	run(server, "corosync-qnetd-certutil -i", "Creating new CA\nQNetd CA certificate is exported as "+cert.ServerDir+"/qnetd-cacert.crt\n", 0)
	run(one, "corosync-qdevice-net-certutil -i -c "+carry(server, cert.ServerDir+"/qnetd-cacert.crt", one), "Importing CA\n", 0)
	run(one, "corosync-qdevice-net-certutil -r", "You have to specify cluster name\n", 2)
	run(one, "corosync-qdevice-net-certutil -r -n debian",
		"Creating new certificate request\nCertificate request stored in "+cert.NodeDir+"/qdevice-net-node.crq\n", 0)
	run(server, "corosync-qnetd-certutil -s -n debian -c "+carry(one, cert.NodeDir+"/qdevice-net-node.crq", server),
		"Signing cluster certificate\nCertificate stored in "+cert.ServerDir+"/cluster-debian.crt\n", 0)
	run(one, "corosync-qdevice-net-certutil -M -c "+carry(server, cert.ServerDir+"/cluster-debian.crt", one),
		"Importing signed cluster certificate\nCertificate stored in "+cert.NodeDir+"/qdevice-net-node.p12\n", 0)
	run(two, "corosync-qdevice-net-certutil -i -c "+carry(server, cert.ServerDir+"/qnetd-cacert.crt", two), "Importing CA\n", 0)
	run(two, "corosync-qdevice-net-certutil -m -c "+carry(one, cert.NodeDir+"/qdevice-net-node.p12", two), "Importing cluster certificate and key\n", 0)
	for _, root := range []string{one, two} {
		if _, err := cert.LoadNode(filepath.Join(root, cert.NodeDir)); err != nil {
			t.Error(err)
		}
	}
	run(one, "corosync-qdevice-net-certutil -M -c nowhere", "Can't open certificate file nowhere\n", 2)
	if out, code := runCommandLine(t, server, "corosync-qnetd-certutil -i"); code != 1 || !strings.HasPrefix(out, "Certificate database already exists.") {
		t.Errorf("twice: exit %d: %s", code, out)
	}
	if out, code := runCommandLine(t, one, "corosync-qdevice-tool -s"); code != exitNoDaemon ||
		!strings.HasPrefix(out, "corosync-qdevice-tool: Can't connect to QDevice socket (is QDevice running?): ") {
		t.Errorf("no daemon: exit %d: %s", code, out)
	}
	if out, code := runCommandLine(t, one, "corosync-qnetd-tool -l"); code != exitNoDaemon ||
		out != "corosync-qnetd-tool: Can't connect to qnetd socket (is QNetd running?): No such file or directory\n" {
		t.Errorf("no server: exit %d: %s", code, out)
	}
}

// This test checks the commands that "corosync-qdevice-net-certutil -Q" runs to distribute the certificates. On
// each host, temporary files must be kept in a private directory that mktemp creates. The test replaces ssh and
// scp with scripts that log their arguments.
func TestCertutilQuickStartUsesPrivateDirectories(t *testing.T) {
	dir := t.TempDir()
	log := filepath.Join(dir, "log")
	for name, text := range map[string]string{
		"ssh": `[ "$2" = "mktemp -d" ] && echo /tmp/room.${1#root@}`,
		"scp": `:`,
	} {
		text = "#!/bin/sh\necho " + name + ` "$@" | sed "s|/[^ ]*/certutil[0-9]*|HERE|" >>` + log + "\n" + text + "\nexit 0\n"
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	out, code := runCommandLine(t, t.TempDir(), "corosync-qdevice-net-certutil -Q -S "+dir+"/ssh -C "+dir+"/scp -n $(true) arbiter one two")
	if code != 0 {
		t.Fatalf("exit %d: %s", code, out)
	}
	got, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(got)), "\n")
	slices.Sort(lines[len(lines)-3:]) // sort the last three commands, which remove the directories in no fixed order
	const nodeDir, serverDir = cert.NodeDir, cert.ServerDir
	want := []string{
		"ssh root@arbiter mktemp -d", "ssh root@one mktemp -d", "ssh root@two mktemp -d",
		"ssh root@arbiter test -e " + serverDir + "/qnetd-cacert.crt || corosync-qnetd-certutil -i",
		"scp root@arbiter:" + serverDir + "/qnetd-cacert.crt HERE/qnetd-cacert.crt", "scp HERE/qnetd-cacert.crt root@one:/tmp/room.one/qnetd-cacert.crt",
		"ssh root@one corosync-qdevice-net-certutil -i -c /tmp/room.one/qnetd-cacert.crt",
		"scp root@arbiter:" + serverDir + "/qnetd-cacert.crt HERE/qnetd-cacert.crt", "scp HERE/qnetd-cacert.crt root@two:/tmp/room.two/qnetd-cacert.crt",
		"ssh root@two corosync-qdevice-net-certutil -i -c /tmp/room.two/qnetd-cacert.crt",
		"ssh root@one corosync-qdevice-net-certutil -r -n '$(true)'",
		"scp root@one:" + nodeDir + "/qdevice-net-node.crq HERE/qdevice-net-node.crq",
		"scp HERE/qdevice-net-node.crq root@arbiter:/tmp/room.arbiter/qdevice-net-node.crq",
		"ssh root@arbiter corosync-qnetd-certutil -s -c /tmp/room.arbiter/qdevice-net-node.crq -n '$(true)' " +
			"&& cp '" + serverDir + "/cluster-$(true).crt' /tmp/room.arbiter/cluster.crt",
		"scp root@arbiter:/tmp/room.arbiter/cluster.crt HERE/cluster.crt", "scp HERE/cluster.crt root@one:/tmp/room.one/cluster.crt",
		"ssh root@one corosync-qdevice-net-certutil -M -c /tmp/room.one/cluster.crt",
		"scp root@one:" + nodeDir + "/qdevice-net-node.p12 HERE/qdevice-net-node.p12",
		"scp HERE/qdevice-net-node.p12 root@two:" + nodeDir + "/qdevice-net-node.p12",
		"ssh root@two corosync-qdevice-net-certutil -m -c " + nodeDir + "/qdevice-net-node.p12",
		"ssh root@arbiter rm -r /tmp/room.arbiter", "ssh root@one rm -r /tmp/room.one", "ssh root@two rm -r /tmp/room.two",
	}
	if d := cmp.Diff(want, lines); d != "" {
		t.Error(d)
	}
}
