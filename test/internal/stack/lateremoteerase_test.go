// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// The holder of a connection erases the history of a fenced remote node. If its CIB daemon hangs, that write arrives
// after another node has connected and started a resource there. The resource must not start a second time.
func TestFormerHoldersLateErasureDoesNotDuplicateAResource(t *testing.T) {
	const (
		loss  = "power-off node=host:far for=3s\n"
		fence = "fence node=far via=node3 after=1500ms\n"
		hang  = "hang daemon=cibd node=host:far for=20s after=10ms\n"
	)
	v := variant{text: `cluster nodes=3 boot-time=2s fence-time=2s
remote
resource name=web prefer=far
resource name=job prefer=node2
write
` + loss + fence + hang + "write after=40s"}
	for name, v := range map[string]variant{
		"scenario":                    v,
		"control without the hang":    v.without(hang),
		"control without the loss":    v.without(loss),
		"control without the fencing": {text: strings.Replace(v.text, "fence node=far", "write", 1)},
	} {
		t.Run(name, func(t *testing.T) {
			for timing := range 4 {
				if _, failure := v.play(t, timing); failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				}
			}
		})
	}
}
