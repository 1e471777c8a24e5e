// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// rebootOnly powers off all nodes, and then starts the given ones in order.
func (w *simCluster) rebootOnly(nodes ...*node) {
	w.powerOff()
	for _, n := range nodes {
		w.start(n)
		w.drain()
	}
}

// This test checks that a node that has never had quorum loses a merge, even if its document has more changes.
// Nodes 2 and 3 acknowledge a write while node 1 is off. Node 1 then runs alone and accepts five writes. All nodes
// reboot and start in order, so node 1 first merges with node 2 only. The write that nodes 2 and 3 acknowledged
// must survive.
func TestNodeThatNeverHadQuorumLosesMerge(t *testing.T) {
	clusters := map[string]func(*testing.T) *simCluster{
		"new cluster":      func(t *testing.T) *simCluster { return newSimCluster(t, 1, 3) },
		"upgraded cluster": func(t *testing.T) *simCluster { return newImportedCluster(t, 3) },
		"emptied disk": func(t *testing.T) *simCluster {
			w := newImportedCluster(t, 3)
			w.nodes[0].disk, w.nodes[0].mark = nil, Mark{}
			return w
		},
	}
	for name, create := range clusters {
		t.Run(name, func(t *testing.T) {
			withControl(t, "erased first", func(t *testing.T, erase bool) {
				w := create(t)
				w.quiet = true
				alone := w.nodes[0]
				w.rebootOnly(w.nodes[1:]...)
				w.commit(w.nodes[1], 1)
				w.rebootOnly(alone)
				if erase {
					w.request(alone, cib.Request{Op: cib.OpErase})
				}
				w.commit(alone, 5)
				w.rebootOnly(w.nodes...)
				w.wantNothingLost()
				if missing := w.unsavedWrites(); len(missing) > 0 {
					t.Errorf("discarded without being saved: %v", missing)
				}
			})
		})
	}
}

func TestInquorateNodeWinsMergeInSpecialCases(t *testing.T) {
	// Each function prepares a cluster in which node 1 then makes a write without quorum. Such a write normally loses a
	// merge, but in each of these clusters node 1's document must win.
	for name, prepare := range map[string]func(*testing.T) *simCluster{
		"the majority is not configured": func(t *testing.T) *simCluster {
			w := newSimCluster(t, 1, 3)
			w.rebootOnly(w.nodes[1:]...)
			return w
		},
		"the majority has written to replaced disks": func(t *testing.T) *simCluster {
			w := newRunningCluster(t, 3)
			w.commit(w.nodes[0], 3)
			w.dropRecords(w.nodes...)
			for _, n := range w.nodes[1:] {
				n.disk, n.mark = nil, Mark{}
			}
			w.rebootOnly(w.nodes[1:]...)
			w.commit(w.nodes[1], 1)
			return w
		},
		"a program without records has written later": func(t *testing.T) *simCluster {
			w := newImportedCluster(t, 3)
			w.rebootOnly(w.nodes...)
			w.commit(w.nodes[0], 1)
			w.rebootOnly(w.nodes[0], w.nodes[2])
			w.commit(w.nodes[0], 1)
			w.dropRecords(w.nodes[0], w.nodes[2])
			return w
		},
		"the administrator has raised admin_epoch": func(t *testing.T) *simCluster {
			w := newImportedCluster(t, 3)
			w.rebootOnly(w.nodes[1:]...)
			w.commit(w.nodes[1], 5)
			w.rebootOnly(w.nodes[0])
			w.request(w.nodes[0], cib.Request{Op: cib.OpModify, Data: []byte(`<cib admin_epoch="1"/>`)})
			w.drain()
			return w
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := prepare(t)
			alone := w.nodes[0]
			w.rebootOnly(alone)
			w.commit(alone, 1)
			w.rebootOnly(w.nodes...)
			if !has(w.nodes[1].core.Root(), alone.asked[alone.next]) {
				t.Error("the configuration of node 1 was discarded")
			}
		})
	}
}

// reboot powers a node off and starts it again.
func (w *simCluster) reboot(n *node) {
	w.crash(n)
	w.drain()
	w.start(n)
	w.drain()
}
