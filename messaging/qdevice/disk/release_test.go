// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"os"
	"path/filepath"
	"testing"
)

// Nodes of different releases share one disk, so every release must read what earlier
// releases wrote.
func TestOldQuorumDisksRemainReadable(t *testing.T) {
	files, err := filepath.Glob("../../../test/release/testdata/*/qdisk")
	if err != nil || len(files) == 0 {
		t.Fatalf("no disk of any release: %v", err)
	}
	const cluster = "state"
	for _, f := range files {
		data, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		blocks := make([]byte, Used(1)*BlockSize)
		copy(blocks, data)
		block := func(i int) []byte { return blocks[i*BlockSize : (i+1)*BlockSize] }
		if blank, err := CheckHeader(block(headerBlock), cluster); blank || err != nil {
			t.Errorf("%s: the header: blank %t, %v", f, blank, err)
		}
		if r, ok, err := decode(block(leaderBlock), kindLeader, cluster); !ok || r.Node != 1 || r.Term == 0 || !r.Lead {
			t.Errorf("%s: the leader is %+v, %v", f, r, err)
		}
		if r, ok, err := decode(block(firstSlot), kindSlot, cluster); !ok || r.Node != 1 || !r.Members.has(0) {
			t.Errorf("%s: the node's slot is %+v, %v", f, r, err)
		}
	}
}
