// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/certificate"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// If the executor dies or restarts during a start operation, the service might be left half started. Running the
// start again is unsafe, because many agents report success as soon as they find the service's process. The node
// therefore rolls the start back: the node stops the resource, and the DC plans a new start. The stop also kills
// any processes that the interrupted start has left behind.
//
// This stop is recorded like any other operation. The DC learns of the stop from its pending record and waits for
// the result. A restarted controller finds the stop in the executor's snapshot. If the stop fails, the usual
// recovery for a failed stop applies.

// needsRollback reports whether an interruption of op can leave a service half started. That is true for any
// start, except that of a fence device or a remote connection, because those resources do not run a service.
func needsRollback(op lrmd.Op) bool {
	return op.Action == "start" && op.Agent.Class != "stonith" && !op.Agent.IsConnection()
}

// rollBackStart stops a resource whose start was interrupted. It returns true if it has submitted the stop. If it
// returns false, the caller must record the start as failed, which leaves the recovery to the scheduler.
func (l *machine) rollBackStart(res lrmd.Result) bool {
	start := res.Op
	stop, allowed := l.stopFor(start)
	if !allowed || l.rollbacks[start.Resource] >= maxRepeats {
		return false
	}
	l.rollbacks[start.Resource]++
	l.Log(step.Warn, "stopping a resource because its start was interrupted", "why", res.ExitReason,
		"resource", start.Resource, "key", start.UserData)
	stop.UserData = graph.Key{ActionID: -1, TransitionID: -1, UUID: l.Cfg.NewID()}.String()
	l.lastRequested[stop.Resource] = stop.UserData
	// Register the stop as a repeated operation, so that it stays in the history even if the executor refuses it.
	// Removing the stop would restore the operation record from before the start, which would hide the interrupted
	// start.
	l.repeated[stop.UserData] = repeatedOp{key: stop.UserData}
	l.prepare(stop)
	l.writeResult(history.Pending(stop, l.Now.Wall), nil, func(v cib.Version, _ error) {
		l.ack(start.UserData, "the start was interrupted, and the resource is being stopped", v)
	})
	l.execute(stop)
	return true
}

// stopFor returns the stop operation that undoes a start. The stop has the same parameters and clone attributes as
// the start, but uses the settings that are configured for the stop operation, such as the timeout. The second
// result is true only if the resource is configured and is managed on this machine.
func (l *machine) stopFor(start lrmd.Op) (stop lrmd.Op, allowed bool) {
	c, r := l.findManaged(start.Resource)
	if r == nil {
		return lrmd.Op{}, false
	}
	node := c.FindNode(l.name)
	params := map[string]string{}
	maps.Copy(params, start.Params)
	for name := range c.OpMeta(r, node, "start", 0, r.Operation("start", 0, true)) {
		delete(params, metaParam(name))
	}
	for name, value := range c.OpMeta(r, node, "stop", 0, r.Operation("stop", 0, true)) {
		params[metaParam(name)] = value
	}
	delete(params, certificate.Param)
	delete(params, certificate.RivalsParam)
	timeout := history.Millis(params["CRM_meta_timeout"])
	return lrmd.Op{Resource: start.Resource, Agent: start.Agent, Action: "stop", Timeout: timeout, Params: params}, true
}

// findManaged returns the configuration of the cluster and of a resource. Both are nil unless the resource is
// configured and is managed on this machine.
func (l *machine) findManaged(id string) (*status.Cluster, *status.Resource) {
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	if err != nil {
		return nil, nil
	}
	r := findConfigured(c, id)
	if r == nil || !r.Is(status.Managed) || l.isInMaintenance(c, l.uuid, l.name) || l.inheritsMaintenance() {
		return nil, nil
	}
	return c, r
}

// metaParam returns the name of the parameter that passes a meta-attribute to an agent.
func metaParam(name string) string { return "CRM_meta_" + strings.ReplaceAll(name, "-", "_") }

// isRolledBack reports whether res is the result of a start operation that this node has rolled back or is rolling
// back. The sign of a rollback is a later stop of the resource that this node requested without an order from the
// DC.
func (l *machine) isRolledBack(snap lrmd.Snapshot, res lrmd.Result) bool {
	later := slices.AppendSeq(slices.Clone(snap.InFlight), maps.Values(l.unfinishedOps)) // any order
	for _, r := range snap.Results {
		if r.CallID > res.CallID {
			later = append(later, r.Op)
		}
	}
	return needsRollback(res.Op) && slices.ContainsFunc(later, func(op lrmd.Op) bool {
		return op.Resource == res.Op.Resource && op.Action == "stop" && !isOrderedByDC(op.UserData)
	})
}
