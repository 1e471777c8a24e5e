// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// generatePolicies returns a scenario whose units have ordering constraints and on-fail policies. The scenario
// contains at most two faults, and some administrator commands.
func generatePolicies(seed uint64) []Line {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 40))} //nolint:gosec // a seed must be repeatable
	var x xmlText
	x.add("cluster nodes=3 timing=%d\n", seed)
	names := []string{"a", "b", "c"}[:oneOf(g, 2, 2, 3)]
	kinds, members := map[string]string{}, map[string][]string{}
	node := func() string { return oneOf(g, "node1", "node2", "node3") }
	for i, name := range names {
		kind, count := oneOf(g, "primitive", "clone", "promotable", "promotable"), oneOf(g, 1, 1, 2)
		kinds[name], members[name] = kind, []string{name, name + "x"}[:count]
		x.add("unit name=%s kind=%s members=%d start=4s stop=4s", name, kind, count)
		if kind == "promotable" {
			x.add(" promote=4s demote=4s %s %s %s", oneOf(g, "", "", "promote-fail=block", "promote-fail=demote", "promote-fail=stop"),
				oneOf(g, "", "", "demote-fail=block", "demote-fail=stop", "demote-fail=restart"),
				oneOf(g, "", "", "promoted-fail=demote", "promoted-fail=block", "promoted-fail=stop"))
		}
		x.add(" %s %s %s %s", oneOf(g, "", "", "start-fail=block", "start-fail=stop"), oneOf(g, "", "stop-fail=block"),
			oneOf(g, "", "", "", "on-fail=block", "on-fail=stop", "on-fail=standby"), oneOf(g, "", "", "expire=15s"))
		if kind == "primitive" {
			x.add(" prefer=%s", node())
		} else {
			x.add(" %s %s %s %s", oneOf(g, "", "interleave=true"), oneOf(g, "", "", "", "ordered=true"),
				oneOf(g, "", "", "notify=1s"), oneOf(g, "", "", "max=2", "max=1"))
		}
		x.add("\n")
		if i == 0 {
			continue
		}
		first := names[g.rng.IntN(i)]
		x.add("order first=%s then=%s", first, name)
		if kinds[first] == "promotable" {
			x.add(" %s", oneOf(g, "", "first-action=promote", "first-action=promote"))
		}
		if kind == "promotable" {
			x.add(" %s", oneOf(g, "", "then-action=promote"))
		}
		if kinds[first] != "primitive" || kind == "primitive" {
			x.add(" %s", oneOf(g, "", "beside=yes"))
		}
		x.add("\n")
	}
	pick := func() (string, string) { u := oneOf(g, append(names, "a")...); return u, oneOf(g, members[u]...) }
	for range 1 + g.rng.IntN(2) {
		u, r := pick()
		actions := []string{"start", "stop", "probe", "sick"}
		if kinds[u] == "promotable" {
			actions = append(actions, "promote", "demote", "demote")
		}
		switch action := oneOf(g, actions...); action {
		case "sick":
			x.add("crash-service sick=1 resource=%s at=%ds\n", r, g.rng.IntN(20))
		case "probe":
			at := g.rng.IntN(40)
			x.add("fail-action resource=%s action=probe at=%ds\nrefresh resource=%[1]s %[3]s at=%[2]d100ms\n", r, at, oneOf(g, "", "node="+node()))
		default:
			x.add("fail-action resource=%s action=%s\n", r, action)
		}
	}
	at := 1
	for range 2 + g.rng.IntN(3) {
		_, r := pick()
		length := oneOf(g, "10s", "30s", "80s")
		x.add("%s at=%ds\n", oneOf(g, "set resource="+r, "set resource="+r, "disable resource="+r+" for="+length,
			"ban resource="+r+" node="+node()+" for="+length, "ban role=Promoted resource="+r+" node="+node()+" for="+length,
			"standby node="+node()+" for="+length, "cleanup resource="+r, "unmanage resource=a for="+length,
			"unmanage whole=yes resource=a for=80s"), at)
		at += 1 + g.rng.IntN(20)
	}
	return orderLines(x.String())
}

// playPolicies plays a scenario with on-fail policies. It returns the first problem, or "" if there is none.
func playPolicies(lines []Line, trace io.Writer) string {
	const settled = 80 * time.Second
	o, steps := newOrderWorld(lines, trace)
	o.applyPolicies()
	o.begin()
	for _, l := range steps {
		o.after(settled+l.duration("at", 0), func() { o.roleStep(l) })
	}
	seen := map[*agentRun]bool{}
	for o.now < settled+150*time.Second {
		o.advance()
		o.failure = nil
		for _, m := range o.nodes {
			if !m.on && o.now > settled {
				// Stop checking once a node is off, because fencing stops resources regardless of their ordering
				// constraints.
				return ""
			}
			for _, r := range m.agents {
				if r.op.Interval > 0 || seen[r] {
					continue
				}
				seen[r] = true
				if problem := o.brokenOrder(r); problem != "" {
					return problem
				}
				if problem := o.brokenRole(r); problem != "" {
					return problem
				}
			}
		}
	}
	return o.unreportedOutage()
}

// unreportedOutage looks for an outage that the cluster status does not explain. In such an outage, a resource has
// no healthy instance in its intended role, but the status shows neither a failure nor a blocked action. The
// method returns a description of the outage, or "" if there is none. It checks only the first unit, because the
// other units might be waiting for the first unit.
func (o *orderWorld) unreportedOutage() string {
	root := o.dc().cib.core.Root()
	state, err := status.Unpack(root, status.Settings{Now: o.dc().wall()})
	must(err)
	plan, err := sched.Schedule(sched.Input{CIB: root, Now: o.dc().wall()})
	must(err)
	shown := len(state.Failed) > 0 || len(plan.Changes) > 0 && plan.Changes[0].Blocked
	for pair := range document.All(document.Section(root, "status"), "nvpair") {
		shown = shown || strings.HasPrefix(document.Get(pair, "name"), "fail-count") && document.Get(pair, "value") != ""
	}
	u := o.units["a"]
	for _, name := range u.members {
		hasRole := func(m *machine) bool {
			s := m.services[name]
			return s.healthy() && (s.promoted || u.text("kind", "") != "promotable")
		}
		if !shown && !slices.ContainsFunc(o.nodes, hasRole) {
			return "silent: " + name + " has no healthy instance in its role, and the status shows no failure"
		}
	}
	return ""
}

// brokenRole checks an action that an agent has just begun. It returns a description of the problem if the action
// starts a second copy of a resource, promotes a second instance, or violates the order of a group's members. Otherwise
// it returns "".
func (o *orderWorld) brokenRole(r *agentRun) string {
	name, action := r.op.Resource, r.op.Action
	u := o.units[strings.TrimRight(name, "x")]
	if u == nil {
		return ""
	}
	what := fmt.Sprintf("%s of %s on %s begins at %v", action, name, r.m.name, o.now.Round(time.Millisecond))
	for _, m := range o.nodes {
		if s := m.services[name]; m != r.m && s.active() && (action == "promote" && s.promoted || action == "start" && !u.cloned()) {
			return "twice: " + what + ", although it has that role on " + m.name
		}
	}
	first := r.m.services[u.name]
	isFirstReady := first.active() && (action == "start" && first.started || action == "promote" && first.promoted)
	if name != u.name && (action == "start" || action == "promote") && !isFirstReady {
		return "member: " + what + " before the preceding member"
	}
	if s := r.m.services[name+"x"]; action == "stop" && s.active() && r.m.services[name].active() {
		return "memberstop: " + what + " under the next member"
	}
	return ""
}

func TestRandomFailurePoliciesRespectOrdering(t *testing.T) {
	testOrderSeeds(t, generatePolicies, playPolicies)
}
