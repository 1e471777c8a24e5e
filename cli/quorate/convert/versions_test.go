// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package convert

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/cib/engine"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/messaging"
)

const threeNodeClusterConf = `<cluster name="post" config_version="1">
<clusternodes>
<clusternode name="node1" nodeid="1"><fence><method name="m"><device name="pdu" port="1"/></method></fence></clusternode>
<clusternode name="node2" nodeid="2"><fence><method name="m"><device name="pdu" port="2"/></method></fence></clusternode>
<clusternode name="node3" nodeid="3"><fence><method name="m"><device name="pdu" port="3"/></method></fence></clusternode>
</clusternodes>
<fencedevices><fencedevice name="pdu" agent="fence_apc" ipaddr="192.0.2.9"/></fencedevices>
<rm><service name="web"><ip address="192.0.2.50"/></service></rm>
</cluster>`

// A cmanNode is a machine that has cman's configuration and a cluster key.
type cmanNode struct {
	t     *testing.T
	tree  paths.Tree
	id    messaging.NodeID
	net   *cibtest.Net
	bus   *cibtest.Bus
	store *engine.Engine
}

// newCmanNodes returns three machines whose cluster stacks are stopped.
func newCmanNodes(t *testing.T) (nodes []*cmanNode) {
	net := cibtest.NewNet()
	for id := messaging.NodeID(1); id <= 3; id++ {
		n := &cmanNode{t: t, tree: paths.Tree{Root: t.TempDir()}, id: id, net: net, bus: net.Bus(id, fmt.Sprint("node", id))}
		net.Kill(id)
		for path, text := range map[string]string{n.tree.Abs("/etc/cluster/cluster.conf"): threeNodeClusterConf, n.tree.Authkey(): "test key"} {
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		nodes = append(nodes, n)
	}
	return nodes
}

func (n *cmanNode) convert(option string) {
	n.t.Helper()
	var out bytes.Buffer
	io := &cli.IO{Stdout: &out, Stderr: &out, Env: func(string) string { return "" }, Paths: n.tree}
	if code := run(n.t.Context(), io, []string{"cman", option}); code != 0 {
		n.t.Fatalf("exit code %d: %s", code, &out)
	}
}

// start does what cman.service does: it runs the conversion, and then starts cibd.
func (n *cmanNode) start() {
	n.t.Helper()
	n.convert("--at-start")
	n.net.Start(n.id)
	store, err := engine.Open(engine.Config{Bus: n.bus, Dir: n.tree.CIBDir(), Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		n.t.Fatal(err)
	}
	n.store = store
	n.t.Cleanup(func() { _ = store.Close() })
}

// wantWriteKeptWhenLastNodeStarts starts two of the three nodes and writes to their CIB once
// they have quorum. It then starts the third node and checks that the write has survived.
func wantWriteKeptWhenLastNodeStarts(t *testing.T, nodes []*cmanNode) {
	t.Helper()
	nodes[0].start()
	nodes[1].start()
	// Wait until the first two nodes have formed a majority. Until then, the OpSync request
	// below fails instead of blocking, because it sets HeldOnly.
	create := cib.Request{Op: cib.OpCreate, Section: "resources", Client: "cibadmin", Data: []byte(`<primitive id="added" class="lsb" type="x"/>`)}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for {
		_, err := nodes[0].store.Do(ctx, cib.Request{Op: cib.OpSync, HeldOnly: true})
		if err == nil {
			break
		}
		if ctx.Err() != nil {
			t.Fatal("the first two nodes do not form a majority:", err)
		}
	}
	if _, err := nodes[0].store.Do(ctx, create); err != nil {
		t.Fatal(err)
	}
	nodes[2].start()
	if _, err := nodes[2].store.Do(t.Context(), cib.Request{Op: cib.OpSync}); err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		res, err := n.store.Do(t.Context(), cib.Request{Op: cib.OpQuery})
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Contains(res.Output, []byte(`id="added"`)) {
			t.Errorf("node %d has version %s, which lacks the acknowledged write", n.id, res.Version)
		}
	}
}

// This test checks that a node whose first start was interrupted does not replace the CIB of the running cluster.
// Node 3 loses power after the conversion has written cib.xml, but before it has written corosync.conf. The test
// recreates that state by removing corosync.conf, which the conversion writes last. In the control, node 3 loses
// power just after the conversion.
func TestInterruptedConversionDoesNotReplaceClusterCIB(t *testing.T) {
	for name, interrupted := range map[string]bool{"control": false, "power loss before the last file": true} {
		t.Run(name, func(t *testing.T) {
			nodes := newCmanNodes(t)
			nodes[2].convert("--at-start")
			if interrupted {
				if err := os.Remove(nodes[2].tree.CorosyncConf()); err != nil {
					t.Fatal(err)
				}
			}
			wantWriteKeptWhenLastNodeStarts(t, nodes)
		})
	}
}

// In this test, the conversion runs twice on one node. That node must not undo the cluster's writes when it joins. The
// administrator converts the same files on all three stopped nodes, and repeats the command on node 3. Nodes 1 and 2
// then start and accept a write. That write must survive when node 3 joins.
func TestRepeatedConversionDoesNotUndoLaterWrites(t *testing.T) {
	for name, repeated := range map[string]bool{"control": false, "applied twice on one node": true} {
		t.Run(name, func(t *testing.T) {
			nodes := newCmanNodes(t)
			for _, n := range nodes {
				n.convert("--apply")
			}
			if repeated {
				nodes[2].convert("--apply")
			}
			wantWriteKeptWhenLastNodeStarts(t, nodes)
		})
	}
}
