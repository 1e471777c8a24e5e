// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// generateOrders returns a scenario whose units (top-level resources) form a chain or a tree of ordering
// constraints. The scenario's steps interrupt slow actions of those units.
func generateOrders(seed uint64) []Line {
	g := newDice(seed, 31)
	var x xmlText
	x.add("cluster nodes=3 timing=%d compute-time=%s\n", seed, oneOf(g, "5ms", "5ms", "2s"))
	names := []string{"a", "b", "c"}[:2+g.rng.IntN(2)]
	kinds := map[string]string{}
	var members []string
	node := func() string { return oneOf(g, "node1", "node2", "node3") }
	for i, name := range names {
		kind, count := oneOf(g, "primitive", "clone", "promotable"), oneOf(g, 1, 1, 2)
		kinds[name] = kind
		members = append(members, []string{name, name + "x"}[:count]...)
		x.add("unit name=%s kind=%s members=%d", name, kind, count)
		for _, action := range []string{"start", "stop", "promote", "demote"} {
			if kind == "promotable" || action[0] == 's' {
				x.add(" %s=%s", action, oneOf(g, "100ms", "3s", "8s"))
			}
		}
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
	at := time.Duration(0)
	if seed%2 == 0 {
		x.add("%s\n", oneOf(g, "power-off for=40s node="+node(), "power-off for=40s node=host:a", "crash-service resource=a"))
		at += time.Duration(g.rng.IntN(60)) * 100 * time.Millisecond
	}
	for range 3 + g.rng.IntN(4) {
		r, length := oneOf(g, members...), oneOf(g, "2s", "6s", "15s", "30s")
		x.add("%s at=%v\n", oneOf(g,
			"set resource="+r, "set parameter=tune resource="+r, "disable resource="+r+" for="+length,
			"ban resource="+r+" node="+node()+" for="+length, "standby node="+node()+" for="+length,
			"standby node="+node()+" for="+length, "shutdown node=node3 for="+length, "kill node=dc daemon=crmd",
			"crash-service sick=1 resource="+r, "write", "refresh resource="+r,
			"fail-action resource="+r+" action=start", "write", "kill node=dc daemon=crmd"), at)
		at += time.Duration(g.rng.IntN(100)) * 100 * time.Millisecond
	}
	return orderLines(x.String())
}

// An orderPlayer plays a scenario, and returns a description of the first problem, or "" if there is none. The description
// begins with the kind of problem and a colon.
type orderPlayer func(lines []Line, trace io.Writer) string

// shrinkOrders removes the steps and arguments that are not needed to reproduce a problem.
func shrinkOrders(lines []Line, kind string, play orderPlayer) []Line {
	fails := func(c []Line) bool { return strings.HasPrefix(play(c, nil), kind+":") }
	for i := len(lines) - 1; i > 0; i-- {
		if c := slices.Delete(slices.Clone(lines), i, i+1); lines[i].Verb != "unit" && fails(c) {
			lines = c
		}
	}
	for i := range lines {
		for j := len(lines[i].Args) - 1; lines[i].Verb == "unit" && j > 1; j-- {
			c := slices.Clone(lines)
			c[i].Args = slices.Delete(slices.Clone(c[i].Args), j, j+1)
			if fails(c) {
				lines = c
			}
		}
	}
	return lines
}

func TestRandomOrderConstraintsAreRespected(t *testing.T) {
	testOrderSeeds(t, generateOrders, playOrders)
}

func testOrderSeeds(t *testing.T, generate func(seed uint64) []Line, play orderPlayer) {
	t.Helper()
	var trace io.Writer
	if *seedCount == 1 && testing.Verbose() {
		trace = os.Stdout
	}
	for _, seed := range sampleSeeds(10) {
		lines := generate(seed)
		if problem := play(lines, trace); problem != "" {
			kind, _, _ := strings.Cut(problem, ":")
			lines = shrinkOrders(lines, kind, play)
			t.Errorf("seed %d: %s\n%v", seed, play(lines, nil), Scenario(lines))
		}
	}
}

// deleteUnits deletes all constraints and all resources except fence devices, in one CIB
// write.
func (o *orderWorld) deleteUnits(l Line) {
	m := o.adminNode(l, cibDaemon)
	if m == nil {
		return
	}
	for _, r := range o.cfg.resources {
		r.mayBeDeleted = true
	}
	const path = `//constraints/* | //resources/*[not(@class='stonith')]`
	o.submit(m.cib, cib.Request{Op: cib.OpDeleteAll, XPath: path}, func() {})
}

// generateDeletedOrders takes a scenario from [generateOrders] and appends a step that deletes
// all resources. The deletion often happens while actions of those resources are running.
func generateDeletedOrders(seed uint64) []Line {
	// Remove the "disable" and "ban" steps. They are undone after some time, which would
	// modify a resource that has been deleted by then.
	lines := slices.DeleteFunc(generateOrders(seed), func(l Line) bool { return l.Verb == "disable" || l.Verb == "ban" })
	rng := rand.New(rand.NewPCG(seed, 32)) //nolint:gosec // a seed must be repeatable
	at := lines[len(lines)-1].duration("at", 0) + time.Duration(1+rng.IntN(150))*100*time.Millisecond
	return append(lines, Line{Verb: "delete-units"}.withArg("at", at.String()))
}

func TestRandomOrderConstraintsStillApplyToDeletedResources(t *testing.T) {
	testOrderSeeds(t, generateDeletedOrders, playOrders)
}

// generatePolicies returns a scenario whose units have ordering constraints and on-fail policies. The scenario
// contains at most two faults, and some administrator commands.
func generatePolicies(seed uint64) []Line {
	g := newDice(seed, 40)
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

func mustPlayOrders(t *testing.T, text string) {
	t.Helper()
	if problem := playOrders(orderLines(text), nil); problem != "" {
		t.Error(problem)
	}
}

// This test checks that the DC retries a failed promotion without waiting for cluster-recheck-interval. The
// promotion of the only remaining instance fails once, and the cluster restarts the instance. The DC must then
// promote the instance again.
func TestInstanceIsPromotedAgainAfterFailedPromotion(t *testing.T) {
	const text = `cluster nodes=2
unit name=db kind=promotable
fail-action resource=db action=promote
standby node=node1 at=1s
`
	runInFullTier(t, "control with an unrelated write", func(t *testing.T) { mustPlayOrders(t, text+"write at=20s") })
	t.Run("no further event", func(t *testing.T) { mustPlayOrders(t, text) })
}

// This test checks that a monitor is not called with the new value of a reloadable parameter until the resource
// has been reloaded. An administrator changes the parameter while an ordering constraint blocks the promotion of
// an instance.
func TestMonitorWaitsForReloadWhilePromotionIsBlocked(t *testing.T) {
	const text = `cluster nodes=3
unit name=disk
unit name=db kind=promotable
order first=disk then=db then-action=promote
set parameter=tune resource=db at=10s
`
	runInFullTier(t, "control with a running prerequisite", func(t *testing.T) { mustPlayOrders(t, text) })
	t.Run("stopped prerequisite", func(t *testing.T) { mustPlayOrders(t, text+"disable resource=disk for=30s") })
}

// This test checks that a promoted instance is not promoted a second time without a demotion in between. The
// promotion of db is ordered after the start of the clone dlm. One instance of dlm stops and starts again, while
// the other two instances keep running.
func TestPromotedInstanceIsNotPromotedAgainWithoutDemotion(t *testing.T) {
	const text = `cluster nodes=3
unit name=dlm kind=clone start=2s
unit name=db kind=promotable promote=2s
order first=dlm then=db then-action=promote
`
	for _, c := range sample([]struct{ name, step string }{
		{"control without a restart", "write"},
		{"one instance stops and starts again", "ban resource=dlm node=%s for=3s"},
	}) {
		t.Run(c.name, func(t *testing.T) {
			for _, node := range sample([]string{"node1", "node2", "node3"}) {
				times := actionTimes(orderLines(text + strings.ReplaceAll(c.step, "%s", node)))
				count := map[string]int{}
				for key, at := range times {
					count[strings.Fields(key)[0]] += len(at)
				}
				if count["promote"] > count["demote"] {
					t.Errorf("db was promoted again without a demotion: %v", times)
				}
			}
		})
	}
}

// reportEarlyStarts runs a scenario, and reports a test error for each start of the resource app that violates an
// ordering constraint. It calls adjust after each event.
func reportEarlyStarts(t *testing.T, text string, adjust func(*orderWorld)) {
	t.Helper()
	seen := map[*agentRun]bool{}
	watchRoles(text, 2*time.Minute, func(o *orderWorld) {
		adjust(o)
		for _, m := range o.nodes {
			for _, r := range m.agents {
				if seen[r] || r.op.Interval > 0 || r.spec == nil || o.now < time.Minute {
					continue
				}
				seen[r] = true
				t.Logf("%v: %s of %s on %s", o.now.Round(time.Second), r.op.Action, r.op.Resource, m.name)
				if problem := o.brokenOrder(r); problem != "" && r.op.Resource == "app" {
					t.Error(problem)
				}
			}
		}
	})
}

// This test checks that a dependent resource does not start after its unmanaged prerequisite has lost the promoted
// role. The resource app is ordered after the promotion of db. While db is unmanaged, its promoted instance
// becomes unpromoted, and the monitor reports the change. An administrator enables app about 40 seconds later, but
// app must not start.
func TestDependentWaitsWhenUnmanagedPrerequisiteIsDemoted(t *testing.T) {
	const text = `cluster nodes=3
unit name=db kind=promotable
unit name=app
order first=db first-action=promote then=app
disable resource=app at=1s for=60s
unmanage resource=db at=10s for=5m
`
	for _, c := range sample([]struct {
		name, text string
		demotes    bool
	}{
		{"control/keeps the role", text, false},
		{"control/managed", strings.Replace(text, "unmanage", "write", 1), true},
		{"unmanaged", text, true},
	}) {
		t.Run(c.name, func(t *testing.T) {
			isDue := c.demotes
			reportEarlyStarts(t, c.text, func(o *orderWorld) {
				if !isDue || o.now < 80*time.Second {
					return
				}
				isDue = false
				for _, m := range o.nodes {
					m.services["db"].promoted = false
				}
			})
		})
	}
}
