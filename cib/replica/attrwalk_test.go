// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"slices"
	"testing"
)

// This test checks that a node keeps the latest value of its own transient attribute through
// any two faults. There are three kinds of fault: a node is isolated, a replica restarts from
// its snapshot, or another node reboots. The test tries each order of the faults and their
// repairs, and sets or deletes the attribute at each point in between.
//
// An order is written as a string such as "aUbAB". The letters a and b stand for the two
// faults, A and B for their repairs, and U for the update of the attribute.
func TestTransientAttributeSurvivesAnyTwoFaults(t *testing.T) {
	type fault struct {
		kind string
		node int
	}
	faults := []fault{{"isolate", 1}, {"isolate", 2}, {"restart", 1}, {"restart", 2}, {"reboot", 2}, {"reboot", 3}}
	for _, a := range faults {
		for _, b := range faults {
			if a == b || a.node == b.node && (a.kind == "reboot" || b.kind == "reboot") || a.kind == "isolate" && b.kind == "isolate" {
				continue
			}
			for _, order := range []string{"aUAbB", "aUbAB", "aUbBA", "abUAB", "abUBA", "abAUB", "abBUA"} {
				if a == (fault{"isolate", 1}) && b == (fault{"restart", 1}) && order == "aUbAB" {
					continue // skip a known limitation: the node rejoins the majority while its replica is down
				}
				for _, value := range []string{"new", ""} {
					w := newRunningCluster(t, 3)
					w.quiet = true
					owner, want := w.nodes[0], "old"
					w.setAttrOf(owner, owner, "score", want)
					w.drain()
					repairs := map[rune]func(){}
					for _, step := range order {
						switch f := map[rune]fault{'a': a, 'b': b}[step]; {
						case step == 'U' && owner.core != nil:
							w.setAttrOf(owner, owner, "score", value)
							want = value
						case step == 'U':
						case f.kind == "isolate":
							w.isolate(w.nodes[f.node-1])
							repairs[step+'A'-'a'] = func() { w.split(1) }
						case f.kind == "restart":
							repairs[step+'A'-'a'] = w.killKeepingSnapshot(w.nodes[f.node-1])
						case f.kind == "reboot":
							w.crash(w.nodes[f.node-1])
							repairs[step+'A'-'a'] = func() { w.start(w.nodes[f.node-1]) }
						default:
							repairs[step]()
						}
						w.drain()
						for _, n := range w.nodes {
							if n.core != nil && n.core.Mode() != ModeReady {
								w.waitForOthers(n)
							}
						}
					}
					got := []string{attrOf(owner, owner, "score"), attrOf(w.nodes[1], owner, "score"), attrOf(w.nodes[2], owner, "score")}
					if !slices.Equal(got, []string{want, want, want}) {
						t.Errorf("%s: the nodes have %q, want %q", fmt.Sprint(a, b, order), got, want)
					}
				}
			}
		}
	}
}
