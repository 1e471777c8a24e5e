// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// This test checks that erasing the operation history does not clear the promoted role of an instance. The
// instance is started and promoted. Then a demotion, a stop, a probe and a second stop all fail. The test repeats
// this sequence, and erases the history at a different step each time. The instance must still count as promoted,
// because no operation has shown that its role has changed.
func TestErasingHistoryKeepsPromotedRole(t *testing.T) {
	var results []lrmd.Result
	for i, action := range []string{"start", "promote", "demote", "stop", "monitor", "stop"} {
		op := lrmd.Op{Resource: "db", Action: action, Agent: lrmd.Agent{Class: "ocf", Provider: "test", Type: "db"}}
		res := lrmd.Result{Op: op, CallID: i + 1}
		if i >= 2 {
			res.ExitCode = outcome.GenericError
		}
		results = append(results, Pending(op, time.Time{}), res)
	}
	const probeBegins = 8
	for erasedAt := 4; erasedAt < len(results); erasedAt++ {
		n := NewNode("1", "node1")
		for i, res := range results {
			if i == erasedAt || i == probeBegins {
				n.Forget("db")
			}
			if i == erasedAt && res.Status != lrmd.StatusPending {
				n.Add(results[i-1], OriginUpdate, nil) // The controller keeps the record of a running operation.
			}
			n.Add(res, OriginUpdate, nil)
			if i >= 2 && res.Status != lrmd.StatusPending && !MayBePromoted(n.Resource("db").Last()) {
				t.Errorf("after an erasure at step %d, the role is lost at step %d (%s)", erasedAt, i, res.Op.Action)
			}
		}
		probe := results[probeBegins+1]
		for _, code := range []lrmd.ExitCode{outcome.NotRunning, outcome.GenericError} {
			n.Forget("db")
			probe.ExitCode = code
			n.Add(probe, OriginUpdate, nil)
			if MayBePromoted(n.Resource("db").Last()) {
				t.Errorf("after an erasure at step %d, the role outlasts a probe that has found the instance stopped", erasedAt)
			}
		}
	}
}

// This test checks that a restarted controller learns from the executor whether an instance is promoted. The
// operation history was erased from both the executor and the CIB before the restart, and the first probe after
// the restart fails.
func TestNewControllerLearnsPromotedRoleFromExecutor(t *testing.T) {
	op := lrmd.Op{Resource: "db", Agent: lrmd.Agent{Class: "ocf", Provider: "test", Type: "db"}}
	for last, want := range map[string]bool{"promote": true, "reload-agent": true, "demote": false, "start": false} {
		executor := lrmd.Instances{}
		for _, op.Action = range []string{"start", "promote", last} {
			executor.Observe(lrmd.Result{Op: op})
		}
		n := NewNode("1", "node1")
		n.Restore(lrmd.Snapshot{Instances: executor.List()}, nil)
		op.Action = "monitor"
		n.Add(lrmd.Result{Op: op, CallID: 4, ExitCode: outcome.GenericError}, OriginUpdate, nil)
		if got := MayBePromoted(n.Resource("db").Last()); got != want {
			t.Errorf("after %s and a failed probe, promoted = %t, want %t", last, got, want)
		}
	}
}

// This test checks which agent probes a managed service after the resource's agent was changed in the
// configuration. The probe must use the old agent, which started the service. If the probe used the new agent and
// found the service running, the old agent's stop action would never run.
func TestProbeUsesTheAgentThatStartedTheService(t *testing.T) {
	before, after := lrmd.Agent{Class: "lsb", Type: "before"}, lrmd.Agent{Class: "lsb", Type: "after"}
	for isManaged, want := range map[bool]lrmd.Agent{true: before, false: after} {
		n := NewNode("1", "node1")
		n.Add(lrmd.Result{Op: lrmd.Op{Resource: "db", Action: "start", Agent: before}}, OriginUpdate, nil)
		n.SetManaged("db", isManaged)
		n.Forget("db")
		if got := n.PrepareProbe(lrmd.Op{Resource: "db", Action: "monitor", Agent: after}).Agent; got != want {
			t.Errorf("with managed=%t, the probe uses %v, want %v", isManaged, got, want)
		}
	}
}
