// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package judge

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Config describes the cluster.
type Config struct {
	Nodes  []string // the cluster nodes
	Remote string   // the remote node
	// Chains lists all resources. The members of a chain run on one node, start in
	// the given order and stop in reverse order.
	Chains [][]string
	// Promotable is cloned on all cluster nodes. In its chain, it stands for the
	// promoted instance.
	Promotable string
	// OnRemote is the resource that prefers the remote node.
	OnRemote string
}

// A Violation is a broken guarantee.
type Violation struct {
	Guarantee string // G1 to G5
	Text      string
}

// An instance is a resource on a node.
type instance struct{ resource, node string }

// A Judge follows the events of one cluster.
type Judge struct {
	cfg Config

	// holding has the instances that may be active, or promoted in the case of the
	// promotable clone. The value reports whether the start or promotion has completed.
	holding  map[instance]bool
	clones   map[instance]bool // active instances of the promotable clone
	unfenced map[instance]bool // lost with a node that was neither fenced nor probed since
	off      map[string]bool
	acked    map[string]bool

	round      round
	violations []Violation
}

// A round holds the justifications since the cluster was last at rest.
type round struct {
	faults   int             // faults and disturbances of cluster nodes
	faulty   map[string]bool // nodes with a fault
	touched  map[string]bool // nodes with a fault or a disturbance
	mayStop  map[string]bool // nodes and resources
	vanished map[string]bool // resources that ended without a stop
}

func newRound() round {
	return round{0, map[string]bool{}, map[string]bool{}, map[string]bool{}, map[string]bool{}}
}

// New creates a judge for a cluster in which nothing runs yet.
func New(cfg Config) *Judge {
	return &Judge{
		cfg:      cfg,
		holding:  map[instance]bool{},
		clones:   map[instance]bool{},
		unfenced: map[instance]bool{},
		off:      map[string]bool{},
		acked:    map[string]bool{},
		round:    newRound(),
	}
}

// Observe takes the next event and returns the violations that it shows.
func (j *Judge) Observe(e Event) []Violation {
	j.violations = nil
	switch e.Kind {
	case Begin, End:
		// The processes of a node die a moment after it has lost power.
		if !j.off[e.Node] {
			j.action(e.Kind, e.Detail, instance{e.Resource, e.Node})
		}
	case Crash:
		j.vanish(instance{e.Resource, e.Node})
	case Off:
		j.powerOff(e.Node)
	case On:
		delete(j.off, e.Node)
	case Fenced:
		j.fenced(e.Node)
	case Fault, Disturb:
		j.fault(e)
	case MayStop:
		j.round.mayStop[e.Node] = true
		j.allowStops(e.Resource)
	case Deadline:
		if missing := j.Missing(); len(missing) > 0 {
			j.report("G4", "not recovered in time: %s", strings.Join(missing, ", "))
		}
	case Acked:
		j.acked[e.Detail] = true
	case Stored:
		j.stored(e.Node, strings.Fields(e.Detail))
	case Rest:
		j.round = newRound()
	case Note:
	}
	return j.violations
}

// Holders returns the nodes on which a resource may be active or, for the promotable
// clone, promoted.
func (j *Judge) Holders(resource string) []string { return nodesOf(j.holding, resource) }

// Missing returns the services that do not run as configured.
func (j *Judge) Missing() []string {
	var missing []string
	for _, r := range slices.Concat(j.cfg.Chains...) {
		if h := j.Holders(r); len(h) != 1 || !j.holding[instance{r, h[0]}] {
			missing = append(missing, r)
		}
	}
	for _, n := range j.cfg.Nodes {
		if !j.off[n] && !j.clones[instance{j.cfg.Promotable, n}] {
			missing = append(missing, j.cfg.Promotable+" on "+n)
		}
	}
	return missing
}

func nodesOf(set map[instance]bool, resource string) []string {
	var nodes []string
	for i := range set {
		if i.resource == resource {
			nodes = append(nodes, i.node)
		}
	}
	slices.Sort(nodes)
	return nodes
}

func (j *Judge) report(guarantee, format string, args ...any) {
	j.violations = append(j.violations, Violation{guarantee, fmt.Sprintf(format, args...)})
}

func (j *Judge) action(kind Kind, action string, i instance) {
	clone := i.resource == j.cfg.Promotable
	switch {
	case action == "probe":
		delete(j.unfenced, i)
	case clone && action == "start":
		j.clones[i] = kind == End
	case action == "start", action == "promote", action == "migrate_from":
		if kind == Begin {
			j.checkStart(action, i)
		}
		j.holding[i] = kind == End
	case kind == Begin:
		j.checkStop(action, i)
	default: // A stop, demote or migrate_to has completed.
		delete(j.holding, i)
		delete(j.unfenced, i)
		if action == "stop" {
			delete(j.clones, i)
		}
	}
}

func (j *Judge) checkStart(action string, i instance) {
	for _, n := range j.Holders(i.resource) {
		if n != i.node {
			j.report("G1", "%s of %s on %s while %s holds it", action, i.resource, i.node, n)
		}
	}
	for _, n := range nodesOf(j.unfenced, i.resource) {
		if n != i.node {
			j.report("G2", "%s of %s on %s before %s was fenced", action, i.resource, i.node, n)
		}
	}
	chain, k := j.chain(i.resource)
	// The cluster cannot know at once that the predecessor has died.
	if k > 0 && !j.holding[instance{chain[k-1], i.node}] && !j.round.vanished[chain[k-1]] {
		j.report("G1", "%s of %s on %s before %s is ready", action, i.resource, i.node, chain[k-1])
	}
}

func (j *Judge) checkStop(action string, i instance) {
	chain, k := j.chain(i.resource)
	if j.holding[i] && k+1 < len(chain) && j.holding[instance{chain[k+1], i.node}] {
		j.report("G1", "%s of %s on %s while %s still runs", action, i.resource, i.node, chain[k+1])
	}
	if !j.holding[i] && !j.clones[i] {
		return
	}
	// Two faults may cost the quorum, which justifies any stop.
	if j.round.faults < 2 && !j.round.mayStop[i.node] && !j.round.mayStop[i.resource] {
		j.report("G3", "%s of %s on %s without a cause", action, i.resource, i.node)
		return
	}
	if j.holding[i] {
		j.allowStops(i.resource) // The chain may move more than once before it settles.
	}
}

// chain returns the chain of a resource and its position in the chain.
func (j *Judge) chain(resource string) ([]string, int) {
	for _, chain := range j.cfg.Chains {
		if k := slices.Index(chain, resource); k >= 0 {
			return chain, k
		}
	}
	return nil, 0
}

func (j *Judge) allowStops(resource string) {
	chain, _ := j.chain(resource)
	for _, r := range chain {
		j.round.mayStop[r] = true
	}
}

func (j *Judge) vanish(i instance) {
	delete(j.holding, i)
	delete(j.clones, i)
	j.round.vanished[i.resource] = true
	j.allowStops(i.resource)
}

func (j *Judge) powerOff(node string) {
	j.off[node] = true
	for i := range j.holding {
		if i.node == node {
			j.unfenced[i] = true
			j.vanish(i)
		}
	}
	delete(j.clones, instance{j.cfg.Promotable, node})
}

func (j *Judge) fault(e Event) {
	j.round.touched[e.Node] = true
	if e.Node != j.cfg.Remote {
		j.round.faults++
	}
	if e.Kind == Fault {
		j.round.faulty[e.Node] = true
		j.round.mayStop[e.Node] = true
		// The node may be the one that holds the connection to the remote node.
		j.allowStops(j.cfg.OnRemote)
	}
}

func (j *Judge) fenced(node string) {
	overlap := j.round.faults >= 2 && (j.round.touched[node] || node == j.cfg.Remote)
	if !j.round.faulty[node] && !overlap {
		j.report("G3", "%s was fenced without a cause", node)
	}
	j.powerOff(node)
	j.allowStops(j.cfg.OnRemote)
	maps.DeleteFunc(j.unfenced, func(i instance, _ bool) bool { return i.node == node })
}

func (j *Judge) stored(node string, writes []string) {
	for _, w := range slices.Sorted(maps.Keys(j.acked)) {
		if !slices.Contains(writes, w) {
			j.report("G5", "the CIB of %s lacks acknowledged write %s", node, w)
			delete(j.acked, w) // Report each loss once.
		}
	}
}
