// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that a resource does not start twice if the history of a remote node is erased late. After a remote
// node has been fenced, the cluster node that holds the connection erases the remote node's operation history. In this
// test, the CIB daemon of that cluster node hangs. The history is therefore erased only after another cluster node has
// connected to the remote node and started a resource there.
func TestResourceDoesNotStartTwiceIfRemoteNodeHistoryIsErasedLate(t *testing.T) {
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
