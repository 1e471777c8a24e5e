// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/lrmd"
)

// isCloneName reports whether a resource may run on several nodes. Such resources have names that begin with "cl".
func isCloneName(name string) bool {
	return strings.HasPrefix(name, "cl") && (!strings.HasSuffix(name, " promoted") || strings.HasPrefix(name, "cldual"))
}

// The type "need" describes a dependency between two resources: the resource in the field "then" requires the resource
// in the field "first". If the field "local" is true, both resources must be on the same node. A resource name that
// ends in "+" stands for the promoted role of that resource.
type need struct {
	first, then string
	local       bool
}

// A layout is a typical resource configuration, together with the mandatory order dependencies that the
// configuration implies.
type layout struct {
	basicLayout
	most map[string]int // the limits on the number of instances
}

type basicLayout struct {
	name, resources, constraints string
	needs                        []need
	tops                         []string
}

func (w *orderWatch) migrates(rsc string) bool {
	return slices.ContainsFunc(w.c.nodes, func(n *simNode) bool { return n.up && n.isRunningAction(rsc, "migrate_from") })
}

func (l layout) config() string {
	return `<configuration><crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="true"/>
</cluster_property_set></crm_config><nodes/><resources><primitive id="fence" class="stonith" type="fence_sim">
<instance_attributes id="fi"><nvpair id="fi1" name="pcmk_host_list" value="node1 node2 node3 node4 node5"/></instance_attributes>
</primitive>` + l.resources + `</resources><constraints>` + l.constraints + `</constraints><rsc_defaults><meta_attributes id="defaults">
<nvpair id="sticky" name="resource-stickiness" value="100"/></meta_attributes></rsc_defaults></configuration>`
}

func (l layout) primitives() (list []string) {
	for _, n := range l.needs {
		list = append(list, strings.TrimSuffix(n.first, "+"), strings.TrimSuffix(n.then, "+"))
	}
	slices.Sort(list)
	return slices.Compact(list)
}

func metaXML(id string, pairs []string) string {
	text := `<meta_attributes id="` + id + `-meta">`
	for _, p := range pairs {
		k, v, _ := strings.Cut(p, "=")
		text += fmt.Sprintf(`<nvpair id="%s-%s" name="%[2]s" value="%s"/>`, id, k, v)
	}
	return text + `</meta_attributes>`
}

func plainXML(id string, meta ...string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="pacemaker" type="Dummy">%s<operations>
<op id="%[1]s-m" name="monitor" interval="10s"/></operations></primitive>`, id, metaXML(id, meta))
}

func statefulXML(id string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="pacemaker" type="Stateful"><operations>
<op id="%[1]s-p" name="monitor" interval="10s" role="Promoted"/><op id="%[1]s-u" name="monitor" interval="11s" role="Unpromoted"/>
</operations></primitive>`, id)
}

func groupXML(id string, members ...string) string {
	text := `<group id="` + id + `">`
	for _, m := range members {
		text += plainXML(m)
	}
	return text + `</group>`
}

func cloneXML(id, child string, meta ...string) string {
	return `<clone id="` + id + `">` + metaXML(id, meta) + child + `</clone>`
}

func sideOf(name, plain, promoted string) (string, string) {
	if id, ok := strings.CutSuffix(name, "+"); ok {
		return id, promoted
	}
	return name, plain
}

func orderXML(first, then string) string {
	f, fa := sideOf(first, "start", "promote")
	t, ta := sideOf(then, "start", "promote")
	return fmt.Sprintf(`<rsc_order id="o-%s-%s" first="%[1]s" then="%[2]s" first-action="%s" then-action="%s"/>`, f, t, fa, ta)
}

// stackedXML returns two constraints for a pair of resources: an order and a colocation. The second resource starts
// after the first one, and runs on the same node.
func stackedXML(first, then string) string {
	f, fr := sideOf(first, "Started", "Promoted")
	t, tr := sideOf(then, "Started", "Promoted")
	return orderXML(first, then) +
		fmt.Sprintf(`<rsc_colocation id="c-%s-%s" with-rsc="%[1]s" rsc="%[2]s" with-rsc-role="%s" rsc-role="%s" score="INFINITY"/>`, f, t, fr, tr)
}

func homeXML(id, node string) string {
	return fmt.Sprintf(`<rsc_location id="home-%s" rsc="%[1]s" node="%s" score="50"/>`, id, node)
}

func chainOf(local bool, names ...string) (list []need) {
	for i := 1; i < len(names); i++ {
		list = append(list, need{names[i-1], names[i], local})
	}
	return list
}

// An orderWatch checks each action of a resource agent against the mandatory order constraints of a layout.
type orderWatch struct {
	c      *cluster
	l      layout
	diedAt map[string]time.Duration
	broken []string
	spent  bool // a node has been taken down
}

func (n *simNode) isRunningAction(rsc string, actions ...string) bool {
	for _, op := range n.lrm.runs {
		if op.Resource == rsc && slices.Contains(actions, op.Action) {
			return true
		}
	}
	return false
}

func (n *simNode) hasRole(name string) bool {
	if id, ok := strings.CutSuffix(name, "+"); ok {
		return n.up && n.lrm.promoted[id] && n.lrm.active[id]
	}
	return n.up && n.lrm.active[name]
}

func (w *orderWatch) holders(name string, only *simNode, local bool) (list []*simNode) {
	for _, n := range w.c.nodes {
		if n.hasRole(name) && (!local || n == only) {
			list = append(list, n)
		}
	}
	return list
}

func (w *orderWatch) report(format string, args ...any) {
	w.broken = append(w.broken, fmt.Sprintf(format, args...))
	w.c.tracef("BROKEN ORDER: "+format, args...)
}

func (w *orderWatch) see(n *simNode, op lrmd.Op) {
	if op.Action == "monitor" || op.Action == "notify" {
		return
	}
	w.c.tracef("AGENT %s: %s %s", n.name, op.Action, op.Resource)
	name := op.Resource
	if op.Action == "promote" || op.Action == "demote" {
		name += "+"
	}
	gains, loses := op.Action == "start" || op.Action == "promote", op.Action == "stop" || op.Action == "demote"
	if op.Action == "stop" && n.hasRole(name+"+") && w.c.failures[name+" demote "+n.name] == 0 {
		w.report("stop of %s without a demotion", name)
	}
	gains = gains || op.Action == "migrate_from"
	if most := w.l.most[name]; gains && most > 0 {
		id, action := sideOf(name, "start", "promote")
		for _, o := range w.c.nodes {
			if o != n && o.up && (o.hasRole(name) || o.isRunningAction(id, action)) {
				most--
			}
		}
		if most <= 0 {
			w.report("%s of %s on too many nodes", op.Action, op.Resource)
		}
	}
	for _, d := range w.l.needs {
		firsts, thens := w.holders(d.first, n, d.local), w.holders(d.then, n, d.local)
		for _, o := range w.c.nodes {
			id, action := sideOf(d.then, "start", "promote")
			if o.up && (!d.local || o == n) && o.isRunningAction(id, action, "migrate_from") {
				thens = append(thens, o)
			}
		}
		died, ok := w.diedAt[strings.TrimSuffix(d.first, "+")]
		unnoticed := ok && w.c.now-died < 13*time.Second
		switch {
		case gains && name == d.then && len(firsts) == 0 && !unnoticed && !w.migrates(d.first):
			w.report("%s of %s without %s", op.Action, op.Resource, d.first)
		case gains && op.Action != "migrate_from" && name == d.first && len(firsts) == 0 && len(thens) > 0:
			w.report("%s of %s under %s, which has not restarted", op.Action, op.Resource, d.then)
		case loses && name == d.first && len(firsts) == 1 && firsts[0] == n && len(thens) > 0:
			w.report("%s of %s under %s", op.Action, op.Resource, d.then)
		}
	}
}

// kill ends a service without the cluster's knowledge.
func (w *orderWatch) kill(rsc string, n *simNode) {
	w.c.tracef("EVENT %s dies on %s", rsc, n.name)
	w.diedAt[rsc] = w.c.now
	n.lrm.end(rsc)
}

func (w *orderWatch) powerOff(n *simNode) {
	w.c.tracef("EVENT power loss of %s", n.name)
	for _, p := range w.l.primitives() {
		w.diedAt[p] = w.c.now
	}
	w.c.crash(n.i)
}

// story returns the log lines that help to explain a failed test: the injected events, the agents' actions and the
// violated order constraints.
func (w *orderWatch) story() string {
	lines := slices.DeleteFunc(slices.Clone(w.c.log), func(l string) bool {
		return !strings.Contains(l, "AGENT") && !strings.Contains(l, "EVENT") && !strings.Contains(l, "BROKEN")
	})
	return strings.Join(lines, "\n")
}

func watchLayout(c *cluster, l layout) *orderWatch {
	w := &orderWatch{c: c, l: l, diedAt: map[string]time.Duration{}}
	for i := range c.nodes {
		c.boot(i)
	}
	c.runFor(30 * time.Second)
	c.onAgent, c.log = w.see, nil
	return w
}

// checkSettled checks the final state of the cluster. Both resources of every dependency must be running. Wherever
// a dependent resource runs, its prerequisite must be available. Each running instance must have exactly one
// recurring monitor.
func (w *orderWatch) checkSettled() {
	for _, d := range w.l.needs {
		for _, name := range []string{d.first, d.then} {
			if len(w.holders(name, nil, false)) == 0 {
				w.report("%s is down at the end", name)
			}
		}
		for _, n := range w.holders(d.then, nil, false) {
			if len(w.holders(d.first, n, d.local)) == 0 {
				w.report("%s lacks %s at the end", d.then, d.first)
			}
		}
	}
	for _, p := range w.l.primitives() {
		for _, n := range w.holders(p, nil, false) {
			count := 0
			for _, op := range n.lrm.snapshot().Recurring {
				if op.Resource == p {
					count++
				}
			}
			if count != 1 {
				w.report("%s has %d monitors at the end", p, count)
			}
		}
	}
}
