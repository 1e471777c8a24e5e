// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/messaging"
)

// A blackoutCluster is a cluster of three nodes whose power can fail.
type blackoutCluster struct {
	t       *testing.T
	net     *cibtest.Net
	dirs    [3]string
	engines [3]*Engine
}

func newBlackoutCluster(t *testing.T) *blackoutCluster {
	c := &blackoutCluster{t: t, net: cibtest.NewNet(), dirs: [3]string{t.TempDir(), t.TempDir(), t.TempDir()}}
	c.start(0, 1, 2)
	c.must(create(t.Context(), c.engines[0], "first"))
	time.Sleep(2 * settleLatest)
	return c
}

func (c *blackoutCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
	synctest.Wait()
}

func (c *blackoutCluster) start(nodes ...int) {
	for _, i := range nodes {
		c.engines[i] = start(c.t, c.net.Bus(messaging.NodeID(i+1), fmt.Sprint("node", i+1)), c.dirs[i], nil)
		synctest.Wait()
	}
}

// losePower simulates a power failure of all nodes. It copies each node's CIB directory before stopping the nodes,
// and later starts use the copies. Anything that a node writes during its shutdown is therefore lost.
func (c *blackoutCluster) losePower() {
	for i, dir := range c.dirs {
		c.dirs[i] = c.t.TempDir()
		c.must(os.CopyFS(c.dirs[i], os.DirFS(dir)))
	}
	for _, e := range c.engines {
		c.must(e.Close())
	}
	c.net.Heal()
}

// This test checks that an acknowledged change survives a power failure even if the granted tickets have very long
// names. The tickets are listed in the replication metadata, which the change log stores in a single XML
// attribute. Long names can make that attribute exceed the XML parser's length limit.
func TestLongTicketNamesDoNotCauseDataLoss(t *testing.T) {
	for name, length := range map[string]int{"control": 90_000, "longer names": 100_000} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newBlackoutCluster(t)
				for i := range 11 {
					data := fmt.Appendf(nil, `<tickets><ticket_state id="%s%d" granted="true"/></tickets>`, strings.Repeat("t", length), i)
					_, err := c.engines[0].Do(t.Context(), cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: data})
					c.must(err)
				}
				time.Sleep(2 * settleLatest)
				c.must(create(t.Context(), c.engines[0], "acknowledged"))
				c.losePower()
				store, err := disk.Open(c.dirs[0], 0)
				c.must(err)
				_, notes := store.Load()
				c.start(0, 1, 2)
				if !strings.Contains(text(t, c.engines[0]), `id="acknowledged"`) {
					t.Errorf("a write that was acknowledged with quorum is lost: %v", notes)
				}
			})
		})
	}
}

// This test checks that a node stops being a voter if disk corruption has destroyed its copy
// of an acknowledged write. (Only voters count toward a majority of up-to-date replicas.)
// Nodes 1 and 2 acknowledge some writes while node 3 is cut off, and then all nodes lose
// power. The test damages one byte on node 2's disk, and starts only nodes 2 and 3.
func TestNodeWithDamagedFileDoesNotCountTowardMajority(t *testing.T) {
	for name, pattern := range map[string]string{"control": "cib.xml", "change log": "changes-*.log"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newBlackoutCluster(t)
				c.net.Split([]messaging.NodeID{1, 2}, []messaging.NodeID{3})
				time.Sleep(2 * settleLatest)
				for _, id := range []string{"second", "third", "fourth"} {
					c.must(create(t.Context(), c.engines[0], id))
				}
				c.losePower()

				files, err := filepath.Glob(filepath.Join(c.dirs[1], pattern))
				c.must(err)
				for _, file := range files {
					data, err := os.ReadFile(file)
					c.must(err)
					from := map[string]string{"control": "first", "change log": "second"}[name]
					c.must(os.WriteFile(file, bytes.Replace(data, []byte(from), []byte("X"+from[1:]), 1), 0o600))
				}
				c.start(1, 2)
				isVoter := strings.Contains(c.engines[1].disk.mark.Base, `"voter":true`)
				if isVoter && !strings.Contains(text(t, c.engines[1]), `id="fourth"`) {
					t.Error("node 2 has lost acknowledged writes, and still counts as a voter")
				}
			})
		})
	}
}
