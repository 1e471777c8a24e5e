// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
)

// trailerDamage holds functions that damage the last line of cib.xml, which is the XML comment
// with the digest. The argument "line" is the offset of that line. The control cases damage
// only the digest and leave the start of the comment intact.
var trailerDamage = map[string]func(data []byte, line int) []byte{
	"control with a flipped bit":  func(data []byte, line int) []byte { data[line+len(trailerLabel)] ^= 1; return data },
	"control with a short digest": func(data []byte, line int) []byte { return data[:line+30] },
	"flipped bit in the label":    func(data []byte, line int) []byte { data[line+len("<!-- ")] ^= 1; return data },
	"zeros":                       func(data []byte, line int) []byte { clear(data[line:]); return data },
	"line missing":                func(data []byte, line int) []byte { return data[:line] },
	"line break":                  func(data []byte, line int) []byte { data[line+len("<!-- quorate")] = '\n'; return data },
}

const trailerLabel = "<!-- quorate sha256 "

// damageTrailer damages the last line of a node's cib.xml.
func (c *blackoutCluster) damageTrailer(node int, damage func(data []byte, line int) []byte) {
	path := filepath.Join(c.dirs[node], "cib.xml")
	data, err := os.ReadFile(path)
	c.must(err)
	c.must(os.WriteFile(path, damage(data, bytes.LastIndex(data, []byte(trailerLabel))), 0o600))
}

// This test checks that a node with a damaged cib.xml cannot overwrite the majority's
// configuration in a merge. Node 3 is cut off, and accepts three writes without quorum, while
// the majority acknowledges only one write. The test then damages the last line of node 3's
// cib.xml, restarts node 3 and heals the split. The majority's write must survive.
func TestNodeWithDamagedDigestLineLosesMerge(t *testing.T) {
	for name, damage := range trailerDamage {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newBlackoutCluster(t)
				c.net.Split([]messaging.NodeID{1, 2}, []messaging.NodeID{3})
				time.Sleep(2 * settleLatest)
				for _, id := range []string{"a", "b", "c"} {
					c.must(forceCreate(t.Context(), c.engines[2], id))
				}
				c.must(create(t.Context(), c.engines[0], "acknowledged"))
				c.must(c.engines[2].Close())
				c.damageTrailer(2, damage)
				c.net.Heal()
				c.start(2)
				time.Sleep(2 * settleLatest)
				if !strings.Contains(text(t, c.engines[0]), `id="acknowledged"`) {
					t.Error("the running majority has lost a write that it acknowledged")
				}
			})
		})
	}
}

// This test checks that a node whose cib.xml is damaged either recovers its writes from the
// change log or stops being a voter. (Only voters count toward a majority of up-to-date
// replicas.) Nodes 1 and 2 acknowledge two writes while node 3 is cut off, and then all nodes
// lose power. The test damages the last line of node 2's cib.xml, and starts only nodes 2 and
// 3.
func TestNodeWithDamagedDigestLineDoesNotCountTowardMajority(t *testing.T) {
	for name, damage := range trailerDamage {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newBlackoutCluster(t)
				c.net.Split([]messaging.NodeID{1, 2}, []messaging.NodeID{3})
				time.Sleep(2 * settleLatest)
				c.must(create(t.Context(), c.engines[0], "second"))
				time.Sleep(2 * settleLatest)
				c.must(create(t.Context(), c.engines[0], "acknowledged"))
				c.losePower()
				c.damageTrailer(1, damage)
				c.net.Kill(1)
				c.start(1, 2)
				time.Sleep(2 * settleLatest)
				synctest.Wait()
				doc := text(t, c.engines[1])
				c.must(c.engines[1].Close())
				isVoter := strings.Contains(c.engines[1].disk.mark.Base, `"voter":true`)
				if isVoter && !strings.Contains(doc, `id="acknowledged"`) {
					t.Errorf("nodes 2 and 3 have a major term without an acknowledged write: %s", c.engines[1].disk.mark.Base)
				}
			})
		})
	}
}
