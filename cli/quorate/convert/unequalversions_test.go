// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package convert

import (
	"bytes"
	"errors"
	"log/slog"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/engine"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/internal/clock"
)

// runAlone starts a node without the other nodes, and then stops it again. In between, it
// writes dc-version to the CIB, as the controller would.
func (n *cmanNode) runAlone() {
	n.t.Helper()
	n.net.Start(n.id)
	store, err := engine.Open(engine.Config{Bus: n.bus, Dir: n.tree.CIBDir(), Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		n.t.Fatal(err)
	}
	option := `<cluster_property_set id="by-controller"><nvpair id="dc-version" name="dc-version" value="1"/></cluster_property_set>`
	_, err = store.Do(n.t.Context(), cib.Request{Op: cib.OpCreate, Section: "crm_config", Client: "crmd", Data: []byte(option)})
	if err := errors.Join(err, store.Close()); err != nil {
		n.t.Fatal(err)
	}
	n.net.Kill(n.id)
}

// This test checks that a node with a freshly converted CIB does not undo the cluster's writes
// when the node joins. The administrator runs the conversion with "--apply" on all three
// stopped nodes, briefly starts node 3 alone, and then runs the conversion on all nodes again.
// Nodes 1 and 2 then start and accept a write. That write must survive when node 3 joins.
func TestConvertingANodeTwiceDoesNotUndoClusterWrites(t *testing.T) {
	for name, wasStarted := range map[string]bool{"control": false, "one node was started in between": true} {
		t.Run(name, func(t *testing.T) {
			nodes := newCmanNodes(t)
			for _, n := range nodes {
				n.convert("--apply")
			}
			if wasStarted {
				nodes[2].runAlone()
			}
			for _, n := range nodes {
				n.convert("--apply")
			}
			wantWriteKeptWhenLastNodeStarts(t, nodes)
		})
	}
}

// applyHeartbeatWithCIB does what "quorate convert heartbeat --apply" does for a cluster that ran Pacemaker and
// therefore has a CIB. It uses the simulated machine of convertArchive, so that no host name is looked up.
func (n *cmanNode) applyHeartbeatWithCIB() {
	n.t.Helper()
	p := convertArchive(`-- ha.cf --
node node1 node2 node3
bcast eth0
crm yes
-- cib.xml --
<cib validate-with="pacemaker-1.0" admin_epoch="0" epoch="9" num_updates="0"><configuration><crm_config/><nodes/>
<resources><primitive id="web" class="lsb" type="x"/></resources><constraints/></configuration><status/></cib>
`, "")
	root, err := p.CIB(false)
	if err != nil || p.Existing == nil {
		n.t.Fatal(err, p.Messages)
	}
	var out bytes.Buffer
	c := conversion{io: &cli.IO{Stdout: &out, Stderr: &out, Paths: n.tree}, stack: "heartbeat", apply: true}
	if err := c.installStopped([]file{c.checksumFile(), {n.tree.CorosyncConf(), []byte("totem {}\n"), 0o644}}, root); err != nil {
		n.t.Fatal(err, &out)
	}
}

// In this test, the conversion runs twice on one node. That node must not undo the cluster's writes when it joins. The
// heartbeat cluster already has a CIB, which the conversion reuses.
func TestReconvertingAnExistingCIBLosesNoWrites(t *testing.T) {
	for name, repeated := range map[string]bool{"control": false, "applied twice on one node": true} {
		t.Run(name, func(t *testing.T) {
			nodes := newCmanNodes(t)
			for _, n := range nodes {
				n.applyHeartbeatWithCIB()
			}
			if repeated {
				nodes[2].applyHeartbeatWithCIB()
			}
			wantWriteKeptWhenLastNodeStarts(t, nodes)
		})
	}
}
