// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
)

// maxTransitions limits the number of transitions that Settle simulates. Remote nodes and bundles need three.
const maxTransitions = 6

// Settle simulates transitions until the cluster has nothing left to do, assuming that every action succeeds. It
// modifies in.CIB in place.
//
// Settle passes each of the scheduler's results to visit before it executes the result's graph. The function visit
// may remove synapses from the graph to simulate actions that never complete.
func Settle(in sched.Input, visit func(*sched.Result)) error {
	for range maxTransitions {
		r, err := sched.Schedule(in)
		if err != nil {
			return err
		}
		visit(r)
		version := document.Get(in.CIB, "num_updates")
		(&Run{CIB: in.CIB, Graph: r.Graph, Cluster: r.Cluster, Now: in.Now}).Execute()
		if document.Get(in.CIB, "num_updates") == version {
			break
		}
	}
	return nil
}
