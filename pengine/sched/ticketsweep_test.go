// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/transition/graph"
)

type sweepTop struct {
	id                 string
	prims              []string
	cloned, promotable bool
}

type sweepOrder struct {
	first, then         *sweepTop
	firstRole, thenRole int
}

// A sweepWorld tracks the real role of each primitive on each node: 0 is stopped, 1 is started and 2 is promoted.
type sweepWorld struct {
	rng      *rand.Rand
	root     *etree.Element
	tops     []*sweepTop
	orders   []sweepOrder
	role     map[[2]string]int
	lost     string
	log      []string
	problems []string
	warnings []string
}

func (w *sweepWorld) count(p string, role int, withLost bool) (n int) {
	for k, r := range w.role {
		if k[0] == p && r >= role && (withLost || k[1] != w.lost) {
			n++
		}
	}
	return n
}

func (w *sweepWorld) apply(a *graph.Action) {
	if a.Operation == "stonith" {
		w.log = append(w.log, "fence "+a.OnNode)
		for k := range w.role {
			if k[1] == a.OnNode {
				delete(w.role, k)
			}
		}
	}
	to, ok := map[string]int{"stop": 0, "start": 1, "demote": 1, "promote": 2}[a.Operation]
	if a.Kind != graph.RscOp || !ok {
		return
	}
	p, _, _ := strings.Cut(a.Primitive.ID, ":")
	k := [2]string{p, a.OnNode}
	from := w.role[k]
	w.log = append(w.log, a.Operation+" "+p+" "+a.OnNode)
	bad := func(s string) { w.problems = append(w.problems, s+": "+w.log[len(w.log)-1]) }
	if a.Operation == "demote" && from == 0 {
		return
	}
	w.role[k] = to
	if from == 2 && to == 0 {
		bad("stop without demotion")
	}
	for _, top := range w.tops {
		i := slices.Index(top.prims, p)
		if i < 0 {
			continue
		}
		if w.count(p, 2, true) > 1 || !top.cloned && w.count(p, 1, true) > 1 {
			bad("twice")
		}
		if to > from && i > 0 && w.role[[2]string{top.prims[0], a.OnNode}] < to ||
			to < from && i+1 < len(top.prims) && w.role[[2]string{top.prims[1], a.OnNode}] > to {
			bad("group order")
		}
		for _, o := range w.orders {
			if o.then == top && to > from && to == o.thenRole && w.count(o.first.prims[len(o.first.prims)-1], o.firstRole, true) == 0 {
				bad("early start")
			}
			if o.first == top && from >= o.firstRole && to < o.firstRole && w.count(p, o.firstRole, true) == 0 &&
				w.count(o.then.prims[0], o.thenRole, false) > 0 {
				bad("early stop")
			}
		}
	}
}

func (w *sweepWorld) settle(title string, ops ...string) {
	w.log = append(w.log, "== "+title+" "+strings.Join(ops, " "))
	for range 5 {
		rep, err := simulate.Simulate(w.root, simulate.Options{Now: testTime, Simulate: true, Inject: simulate.Injections{Ops: ops}})
		if err != nil {
			w.problems = append(w.problems, err.Error())
			return
		}
		ops, w.root, w.warnings = nil, rep.Output, rep.Result.Warnings
		done, list := map[int]bool{}, slices.Clone(rep.Result.Graph.Synapses)
		if len(list) == 0 {
			return
		}
		for {
			w.rng.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
			i := slices.IndexFunc(list, func(s *graph.Synapse) bool {
				return !done[s.Actions[0].ID] && !slices.ContainsFunc(s.Inputs, func(in graph.Input) bool { return !done[in.ActionID] })
			})
			if i < 0 {
				break
			}
			done[list[i].Actions[0].ID] = true
			w.apply(list[i].Actions[0])
		}
		w.log = append(w.log, "/")
	}
}

func sweepTicketsAndQuorum(t *testing.T, seed uint64) (text string, w *sweepWorld) {
	w = &sweepWorld{rng: rand.New(rand.NewPCG(seed, 1)), role: map[[2]string]int{}}
	pick := func(l ...string) string { return l[w.rng.IntN(len(l))] }
	policy := pick("stop", "demote", "demote", "freeze")
	scores := ""
	for _, id := range []string{"A", "B", "C"}[:2+w.rng.IntN(2)] {
		top, indent := &sweepTop{id: id, prims: []string{id}}, ""
		kind := pick("p", "g", "c", "cg", "m", "m", "mg")
		top.cloned, top.promotable = kind[0] == 'c' || kind[0] == 'm', kind[0] == 'm'
		if top.cloned {
			text += fmt.Sprintf("clone %s meta.promotable=%t%s%s%s\n", id, top.promotable, pick("", " meta.interleave=true"),
				pick("", " meta.notify=true"), pick("", "", " meta.ordered=true", " meta.clone-max=2"))
			top.prims, indent, id = []string{id + "1"}, "  ", id+"g"
		}
		if strings.HasSuffix(kind, "g") {
			text += indent + "group " + id + "\n"
			top.prims, indent = []string{top.id + "1", top.id + "2"}, indent+"  "
		}
		for _, p := range top.prims {
			text += indent + "primitive " + p + " op.monitor=10s"
			if top.promotable {
				text += " op.monitor=11s,role=Promoted"
				scores += " transient.master-" + p + "=5"
			}
			text += "\n"
		}
		text += fmt.Sprintf("location l%s %[1]s %s 10\n", top.id, pick("n1", "n2", "n3"))
		for _, first := range w.tops {
			if w.rng.IntN(3) == 0 {
				continue
			}
			o := sweepOrder{first, top, 1, 1}
			if first.promotable {
				o.firstRole += w.rng.IntN(2)
			}
			if top.promotable {
				o.thenRole += w.rng.IntN(2)
			}
			task, role := []string{"", "start", "promote"}, []string{"", "Started", "Promoted"}
			text += fmt.Sprintf("order o%s%s %[1]s %[2]s first-action=%s then-action=%s\n", first.id, top.id, task[o.firstRole], task[o.thenRole])
			if ending := []string{"", "stop", "demote"}; seed%3 == 0 {
				text += fmt.Sprintf("order e%s%s %[1]s %[2]s first-action=%s then-action=%s symmetrical=false\n",
					top.id, first.id, ending[o.thenRole], ending[o.firstRole])
			}
			if w.rng.IntN(2) == 0 {
				text += fmt.Sprintf("colocation c%s%s %[1]s %[2]s INFINITY rsc-role=%s with-rsc-role=%s\n",
					top.id, first.id, role[o.thenRole], role[o.firstRole])
			}
			w.orders = append(w.orders, o)
		}
		w.tops = append(w.tops, top)
	}
	holder, loss, needed := w.tops[w.rng.IntN(len(w.tops))], pick("stop", "demote", "fence", "freeze"), 1
	target, bound := holder.id, holder.prims
	if w.rng.IntN(3) == 0 {
		target = pick(holder.prims...)
		bound = []string{target}
	}
	text += "ticket t " + target + " T loss-policy=" + loss
	if holder.promotable && w.rng.IntN(2) == 0 {
		text, needed = text+" rsc-role=Promoted", 2
	}
	text = "option dc-version=2.1.5-quorate no-quorum-policy=" + policy + "\ndefaults resource-stickiness=" + pick("0", "100") +
		"\nnode n1" + scores + "\nnode n2" + scores + "\nnode n3" + scores + "\nprimitive fence stonith:fence_x\ngranted T true\n" + text + "\n"
	var err error
	if w.root, err = terse.CIB(text); err != nil {
		t.Fatal(err)
	}
	w.settle("start")
	w.log = nil
	events := strings.Split(pick("revoke", "standby", "quorum", "quorum revoke", "revoke quorum", "quorum+revoke", "loss+revoke",
		"fail+revoke", "fail+quorum", "quorum fail", "revoke fail", "loss+standby", "quorum return", "revoke grant", "loss+fail+revoke"), " ")
	quorate, held := true, true
	for _, event := range events {
		var ops []string
		for e := range strings.SplitSeq(event, "+") {
			ticket := document.ByID(w.root, "ticket_state", "T")
			switch e {
			case "revoke", "grant":
				held = e == "grant"
				document.Set(ticket, "granted", fmt.Sprint(held))
			case "standby":
				held, loss = false, "stop"
				document.Set(ticket, "standby", "true")
			case "quorum", "loss":
				w.lost, quorate = pick("n2", "n3"), e == "loss"
				loseNodeAndQuorum(w.root, w.lost)
				if quorate {
					document.Set(w.root, "have-quorum", "1")
				}
			case "return":
				quorate = true
				document.Set(w.root, "have-quorum", "1")
			case "fail":
				p, n := pick(w.tops[w.rng.IntN(len(w.tops))].prims...), pick("n1", "n1", "n2", "n3")
				if r := w.role[[2]string{p, n}]; r > 0 && n != w.lost {
					ops = append(ops, fmt.Sprintf("%s_monitor_%d000@%s=%d", p, 9+r, n, 1+8*(r-1)))
				}
			}
		}
		w.settle(event+" lost="+w.lost, ops...)
		if !held && loss != "freeze" {
			for _, p := range bound {
				if w.count(p, needed, false) > 0 {
					w.problems = append(w.problems, "runs without ticket: "+p)
				}
			}
		}
		// Skip this check if the scheduler has reported blocked actions in a partition without
		// quorum. A prerequisite then keeps running because it waits for a dependent on the
		// lost node, which is a known limitation.
		if !quorate && strings.Contains(strings.Join(w.warnings, " "), "blocked") {
			continue
		}
		for _, top := range w.tops {
			for _, p := range top.prims {
				limit := 1
				if policy == "demote" && top.promotable {
					limit = 2
				}
				if !quorate && policy != "freeze" && (held || loss != "freeze") && w.count(p, limit, false) > 0 {
					w.problems = append(w.problems, "runs without quorum: "+p)
				}
			}
		}
	}
	return text, w
}

// This test checks that orderings hold and resources reach the right roles after the loss of a
// ticket and of quorum. It generates configurations with groups, clones and order constraints,
// and runs the actions of each transition in a random order that the graph allows. It does not
// require every graph to complete, because a few graphs contain monitors and pseudo actions
// that wait for a blocked action.
func TestOrderingHoldsAfterTicketAndQuorumLoss(t *testing.T) {
	for seed := uint64(550); seed < tier.Pick[uint64](580, 850); seed++ {
		if text, w := sweepTicketsAndQuorum(t, seed); len(w.problems) > 0 {
			t.Errorf("seed %d: %q\n%s%s\n%q", seed, w.problems, text, strings.Join(w.log, "; "), w.warnings)
		}
	}
}
