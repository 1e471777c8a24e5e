// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
)

// A guardedNode is a replica together with the directories that it protects.
type guardedNode struct {
	t      *testing.T
	net    *cibtest.Net
	id     messaging.NodeID
	dirs   []string
	engine *Engine
}

func (n *guardedNode) start() {
	n.t.Helper()
	e, err := Open(Config{
		Bus: n.net.Bus(n.id, fmt.Sprint("node", n.id)), Dir: n.dirs[0], Inputs: n.dirs[1],
		Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { _ = e.Close() })
	n.engine = e
	time.Sleep(3 * time.Second) // on the fake clock
}

func (n *guardedNode) chmod(mode fs.FileMode) {
	n.t.Helper()
	for _, dir := range n.dirs {
		if err := os.Chmod(dir, mode); err != nil {
			n.t.Fatal(err)
		}
	}
}

func (n *guardedNode) wantMode(when string, want fs.FileMode) {
	n.t.Helper()
	synctest.Wait()
	for _, dir := range n.dirs {
		info, err := os.Stat(dir)
		if err != nil {
			n.t.Fatal(err)
		}
		if got := info.Mode().Perm(); got != want {
			n.t.Errorf("%s, %s on node%d has mode %o, want %o", when, dir, n.id, got, want)
		}
	}
}

func (n *guardedNode) enableACL(on bool) {
	n.t.Helper()
	data := fmt.Appendf(nil, `<cluster_property_set id="o"><nvpair id="acl" name="enable-acl" value="%t"/></cluster_property_set>`, on)
	if _, err := n.engine.Do(n.t.Context(), cib.Request{Op: cib.OpModify, Section: "crm_config", Data: data, CanCreate: true}); err != nil {
		n.t.Fatal(err)
	}
}

func TestEveryNodeClosesItsDirectoriesWhileACLsAreEnabled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := cibtest.NewNet()
		var nodes []*guardedNode
		for id := range messaging.NodeID(3) {
			n := &guardedNode{t: t, net: net, id: id + 1, dirs: []string{t.TempDir(), t.TempDir()}}
			n.chmod(0o700)
			n.start()
			n.wantMode("without ACLs", 0o750)
			nodes = append(nodes, n)
		}
		first, other, late := nodes[0], nodes[1], nodes[2]
		_ = late.engine.Close()
		late.wantMode("after a stop", 0o700)
		late.chmod(0o750)                   // as 70c3bf3 leaves it
		time.Sleep(2500 * time.Millisecond) // on the fake clock, to a moment between two periodic checks

		first.enableACL(true)
		first.wantMode("right after the change", 0o700)
		other.wantMode("right after the change", 0o700)

		late.start()
		late.wantMode("after a late start", 0o700)

		other.chmod(0o755)
		time.Sleep(guardInterval) // on the fake clock
		other.wantMode("after another program opened it", 0o700)

		first.enableACL(false)
		time.Sleep(guardInterval) // on the fake clock
		for _, n := range nodes {
			n.wantMode("after ACLs were disabled", 0o750)
		}
	})
}
