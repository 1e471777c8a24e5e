// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/transition/graph"
)

const (
	connectionEnds = " migrate_source=n1 migrate_target=n2"
	handedOver     = "ran n1 far migrate_to" + connectionEnds + "\n"
	takenOver      = handedOver + "ran n2 far migrate_from" + connectionEnds + "\n"
	stillRuns      = " status=-1 rc=193 id=far_last_0\n"
)

// connectionStates lists the possible states of a remote connection that migrates from n1 to n2. The "holder" field
// names the node that is connected once the running operations have ended. The "lost" field optionally names a node
// that is lost and not yet fenced.
var connectionStates = map[string]struct{ history, holder, lost string }{
	"not begun":               {holder: "n1"},
	"monitor failed":          {history: "ran n1 far monitor interval=10s rc=1\n", holder: "n1"},
	"migrate_to runs":         {history: "ran n1 far migrate_to" + connectionEnds + stillRuns},
	"migrate_to failed":       {history: "ran n1 far migrate_to rc=1" + connectionEnds + "\n"},
	"handed over":             {history: handedOver},
	"source lost":             {history: handedOver, lost: "n1"},
	"target lost":             {history: handedOver, lost: "n2"},
	"source stopped":          {history: handedOver + "ran n1 far stop\n"},
	"target stopped":          {history: handedOver + "ran n2 far stop transition-key=9:5:0:11111111-2222-3333-4444-555555555555\n"},
	"migrate_from runs":       {history: handedOver + "ran n2 far migrate_from" + connectionEnds + stillRuns, holder: "n2"},
	"migrate_from failed":     {history: handedOver + "ran n2 far migrate_from rc=1" + connectionEnds + "\n"},
	"taken over":              {history: takenOver, holder: "n2"},
	"taken over, source lost": {history: takenOver, holder: "n2", lost: "n1"},
	"cleanup runs":            {history: takenOver + "ran n1 far stop" + stillRuns, holder: "n2"},
}

// connectionGoals lists configurations that determine the final node of the migrating connection, or that make the
// connection stop.
var connectionGoals = map[string]string{
	"target":     "location goal far n2 INFINITY",
	"source":     "location goal far n1 INFINITY\nlocation ban far n2 -INFINITY",
	"third node": "location goal far n3 INFINITY\nlocation ban far n2 -INFINITY",
	"disabled":   `xml far-meta <nvpair id="role" name="target-role" value="Stopped"/>`,
	"shutdown":   "",
}

// remoteWork lists test configurations and histories that make the scheduler run actions on the remote node.
var remoteWork = map[string]string{
	"stay":         "primitive a op.monitor=10s\nlocation l a far 100\nran far a start",
	"stop":         "primitive a meta.target-role=Stopped\nran far a start",
	"recover":      "primitive a op.monitor=10s\nlocation l a far 100\nran far a start\nran far a monitor interval=10s rc=1",
	"cancel":       "primitive a\nlocation l a far 100\nran far a start\nran far a monitor interval=10s",
	"deleted":      "primitive a\nran far a monitor rc=7\nran far gone start",
	"probe":        "primitive a\nlocation l a far 100",
	"start":        "primitive a\nlocation l a far 100\nran far a monitor rc=7",
	"demote":       "clone c meta.promotable=true meta.notify=true meta.clone-max=1\n  primitive a\nlocation l c far 100\nran far a promote",
	"migrate away": "primitive a meta.allow-migrate=true\nlocation l a n3 100\nran far a start",
	"migrate in":   "primitive a meta.allow-migrate=true\nlocation l a far 100\nran far a monitor rc=7\nran n3 a start",
	"half arrived": "primitive a meta.allow-migrate=true\nlocation l a far 100\nran far a monitor rc=7\nran n3 a start\n" +
		"ran n3 a migrate_to migrate_source=n3 migrate_target=far op-sequence=3",
	"half left": "primitive a meta.allow-migrate=true\nlocation l a n3 100\nran far a start\n" +
		"ran far a migrate_to migrate_source=far migrate_target=n3 op-sequence=3",
	"left": "primitive a meta.allow-migrate=true\nlocation l a n3 100\nran far a start\n" +
		"ran far a migrate_to migrate_source=far migrate_target=n3\nran n3 a migrate_from migrate_source=far migrate_target=n3",
}

// This test checks how actions on a remote node are routed while its connection migrates. Each action must be
// forwarded by a cluster node that stays connected for as long as the action runs.
func TestRoutingOfRemoteActionsWhileConnectionMigrates(t *testing.T) {
	for stateName, state := range connectionStates {
		for goalName, goal := range connectionGoals {
			for workName, work := range remoteWork {
				for _, fencing := range []bool{true, false} {
					text := fmt.Sprintf("option dc-version=2.1.5-quorate stonith-enabled=%v\n", fencing) +
						"primitive f class=stonith type=fence_xvm\nprimitive far ocf:pacemaker:remote meta.allow-migrate=true\n" +
						`xml status <node_state id="far" uname="far" remote_node="true" in_ccm="true" absent="false"/>` + "\n"
					for _, n := range []string{"n3", "n2", "n1"} {
						text += "node " + n
						if n == state.lost {
							text += " lost"
						} else if goalName == "shutdown" {
							text += " transient.shutdown=1"
						}
						text += strings.ReplaceAll("\nran N f monitor rc=7\nran N far monitor rc=7\nran N a monitor rc=7\n", "N", n)
					}
					root, err := terse.CIB(text + "ran n1 far start\n" + state.history + goal + "\n" + work)
					if err != nil {
						t.Fatal(err)
					}
					for _, fault := range routingFaults(graphOfCIB(t, root), state.holder) {
						t.Errorf("%s/%s/%s/fencing=%v: %s", stateName, goalName, workName, fencing, fault)
					}
				}
			}
		}
	}
}

// routingFaults checks a graph and returns a message for each problem. It looks for two kinds of problem. The
// first is an ordering cycle. The second is an action on the remote node "far" whose forwarding cluster node might
// be disconnected while the action runs. The argument "holder" names the cluster node that is connected initially.
func routingFaults(g *graph.Graph, holder string) (faults []string) {
	waits := indirectInputs(g)
	var changes []*graph.Action
	for _, s := range g.Synapses {
		a := s.Actions[0]
		if waits[a.ID][a.ID] {
			return []string{a.OperationKey + " waits for itself"}
		}
		if a.Kind == graph.RscOp && a.Primitive.ID == "far" && a.Operation != "monitor" && a.Operation != "cancel" {
			changes = append(changes, a)
		}
	}
	slices.SortFunc(changes, func(a, b *graph.Action) int { return len(waits[a.ID]) - len(waits[b.ID]) })
	for _, s := range g.Synapses {
		a, connected := s.Actions[0], holder
		if a.Kind != graph.RscOp || a.OnNode != "far" {
			continue
		}
		for _, c := range changes {
			connects := c.Operation == "start" || c.Operation == "migrate_from"
			switch {
			case waits[c.ID][a.ID] || connects == (c.OnNode == a.RouterNode) && !waits[a.ID][c.ID]:
			case !waits[a.ID][c.ID]:
				faults = append(faults, fmt.Sprintf("%s through %s races with %s on %s", a.OperationKey, a.RouterNode, c.OperationKey, c.OnNode))
			case connects:
				connected = c.OnNode
			case c.OnNode == connected:
				connected = ""
			}
		}
		if connected != a.RouterNode {
			faults = append(faults, fmt.Sprintf("%s goes through %s, but the holder is %q", a.OperationKey, a.RouterNode, connected))
		}
	}
	return faults
}

// indirectInputs maps the ID of each action to the IDs of all actions that it waits for.
func indirectInputs(g *graph.Graph) map[int]map[int]bool {
	inputs := map[int][]graph.Input{}
	for _, s := range g.Synapses {
		inputs[s.Actions[0].ID] = s.Inputs
	}
	waits := map[int]map[int]bool{}
	for id, direct := range inputs {
		waits[id] = map[int]bool{}
		for todo := slices.Clone(direct); len(todo) > 0; todo = todo[1:] {
			if next := todo[0].ActionID; !waits[id][next] {
				waits[id][next] = true
				todo = append(todo, inputs[next]...)
			}
		}
	}
	return waits
}

// This test checks how actions on a guest node are routed if the cluster shuts down while the connection to the
// guest migrates. Each action must be forwarded by a cluster node that stays connected for as long as the action
// runs.
func TestRoutingOfActionsToGuestWhileConnectionMigrates(t *testing.T) {
	const guest = `option dc-version=2.1.5-quorate stonith-enabled=true
node n2 transient.shutdown=1
node n1 transient.shutdown=1
primitive f class=stonith type=fence_xvm
primitive vm meta.allow-migrate=true meta.remote-node=far meta.remote-allow-migrate=true
primitive a
xml status <node_state id="far" uname="far" remote_node="true" in_ccm="true" absent="false"/>
ran n2 far monitor rc=7
ran n1 vm start
ran n1 vm migrate_to migrate_source=n1 migrate_target=n2
ran n2 vm migrate_from migrate_source=n1 migrate_target=n2
ran n1 far start
ran far a start
`
	for _, name := range []string{"not begun", "handed over", "taken over"} {
		root, err := terse.CIB(guest + connectionStates[name].history)
		if err != nil {
			t.Fatal(err)
		}
		for _, fault := range routingFaults(graphOfCIB(t, root), connectionStates[name].holder) {
			t.Errorf("%s: %s", name, fault)
		}
	}
}
