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

// This test checks that a cib.xml without a usable last line cannot outrank the majority's configuration. Node 3 is cut
// off, and accepts three writes without quorum. The majority acknowledges one write. Node 3 then restarts with the damage.
func TestNodeWithLostTrailerLosesMerge(t *testing.T) {
	for name, damage := range map[string]func(data []byte, line int) []byte{
		"control":      func(data []byte, line int) []byte { return data[:line+30] },
		"zeros":        func(data []byte, line int) []byte { clear(data[line:]); return data },
		"line missing": func(data []byte, line int) []byte { return data[:line] },
		"line break":   func(data []byte, line int) []byte { data[line+len("<!-- quorate")] = '\n'; return data },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newBlackoutCluster(t)
				c.net.Split([]messaging.NodeID{1, 2}, []messaging.NodeID{3})
				time.Sleep(2 * settleLatest)
				for _, id := range []string{"a", "b", "c"} {
					c.must(create(t.Context(), c.engines[2], id))
				}
				c.must(create(t.Context(), c.engines[0], "acknowledged"))
				c.must(c.engines[2].Close())
				path := filepath.Join(c.dirs[2], "cib.xml")
				data, err := os.ReadFile(path)
				c.must(err)
				c.must(os.WriteFile(path, damage(data, bytes.LastIndex(data, []byte("<!-- quorate sha256 "))), 0o600))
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
