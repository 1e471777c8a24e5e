// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// The resource "app" is ordered after a bundle. One change stops both and removes the last replica. The container of
// that replica must wait for "app" to stop, however many replicas the bundle has.
func TestRemovedReplicaOfLargeBundleWaitsForItsDependents(t *testing.T) {
	for name, replicas := range map[string]int{"control: 4 replicas": 4, "34 replicas": 34} {
		t.Run(name, func(t *testing.T) {
			root := settledStack(t, fmt.Sprintf(`bundle box podman.image=i podman.replicas=%d podman.replicas-per-host=20 `+
				`network.ip-range-start=192.0.2.1 meta.target-role=Started
primitive app`, replicas))
			document.Add(document.Section(root, "constraints"), "rsc_order", "id", "o", "first", "box", "then", "app")
			document.Set(root.FindElement("//podman"), "replicas", strconv.Itoa(replicas-1))
			document.Set(document.ByID(root, "nvpair", "box-meta-target-role"), "value", "Stopped")
			g := afterResults(t, root).Result.Graph
			stopOf := func(id string) int {
				for _, s := range g.Synapses {
					if a := s.Actions[0]; a.Kind == graph.RscOp && a.Operation == "stop" && a.Primitive.ID == id {
						return a.ID
					}
				}
				t.Fatalf("%s does not stop", id)
				return 0
			}
			earlier := map[int]bool{}
			var visit func(id int)
			visit = func(id int) {
				if earlier[id] {
					return
				}
				earlier[id] = true
				for _, s := range g.Synapses {
					if s.Actions[0].ID == id {
						for _, in := range s.Inputs {
							visit(in.ActionID)
						}
					}
				}
			}
			container := fmt.Sprint("box-podman-", replicas-1)
			if visit(stopOf(container)); !earlier[stopOf("app")] {
				t.Errorf("the stop of %s does not wait for the stop of app", container)
			}
		})
	}
}
