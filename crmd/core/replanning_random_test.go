// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/internal/testkit/tier"
)

var replanSeeds = flag.Uint64("replan.seeds", tier.Pick[uint64](6, 200), "how many interrupted recoveries to simulate")

func (c *cluster) modifyElement(xml string) {
	if c.dc() != nil {
		c.dc().write(0, func(o *simNode) (cib.Version, error) {
			return o.apply(cib.Request{Op: cib.OpModify, Section: "resources", Data: []byte(xml)})
		})
	}
}

// disturb injects one random fault or runs one random administrative command. It returns the name of the
// disturbance and a function that undoes the disturbance, or nil if there is nothing to undo.
func (w *orderWatch) disturb(rng *rand.Rand, first bool) (string, func()) {
	c := w.c
	prims := w.l.primitives()
	p := prims[rng.IntN(len(prims))]
	n := c.nodes[rng.IntN(3)]
	for _, name := range []string{p, p + "+", "a"} {
		if list := w.holders(name, nil, false); len(list) > 0 && rng.IntN(4) > 0 && (name != "a" || isCloneName(p)) {
			n = list[rng.IntN(len(list))]
		}
	}
	top := w.l.tops[rng.IntN(len(w.l.tops))]
	kinds := []string{"die", "die", "power", "standby", "ban", "param", "fail", "disable", "shutdown", "stopfails", "sick", "demoted"}
	if !first {
		kinds = append(kinds, "refresh", "refresh", "refreshall", "killdc", "killdc", "replan", "replan", "maintenance",
			"killcrmd", "killcrmd", "killcrmd", "restartlrmd", "isolate", "killlrmd", "reload")
	}
	kind := kinds[rng.IntN(len(kinds))]
	if c.dc() == nil || !n.up || (kind == "power" || kind == "shutdown" || kind == "stopfails") && w.spent ||
		kind == "power" && slices.ContainsFunc(c.nodes, func(n *simNode) bool { return !n.up }) {
		return "", nil
	}
	c.tracef("EVENT %s (%s, %s, %s)", kind, p, top, n.name)
	switch kind {
	case "die":
		w.kill(p, n)
		c.runFor(time.Duration(rng.IntN(8)) * time.Second)
	case "disable":
		set := func(v string) {
			c.modifyElement(fmt.Sprintf(
				`<primitive id="%s"><meta_attributes id="%[1]s-meta"><nvpair id="%[1]s-t" name="target-role" value="%s"/></meta_attributes></primitive>`, p, v))
		}
		set("Stopped")
		return kind, func() { set("Started") }
	case "shutdown":
		w.spent = true
		n.shutDown()
		return kind, func() {
			for i := 0; i < 120 && !n.hasLeft(); i++ {
				c.runFor(time.Second)
			}
			c.crash(n.i)
			c.runFor(2 * time.Second)
			c.boot(n.i)
		}
	case "stopfails":
		w.spent, c.reboots = true, true
		c.failures[p+" stop "+n.name] = 1
		w.kill(p, n)
		return kind, func() { delete(c.failures, p+" stop "+n.name) }
	case "sick":
		c.failures[p+" monitor "+n.name] = 1
		c.after(10*time.Second, func() { delete(c.failures, p+" monitor "+n.name) })
		c.runFor(time.Duration(rng.IntN(8)) * time.Second)
	case "demoted":
		w.diedAt[p] = c.now
		delete(n.lrm.promoted, p)
		c.check.stop(promotedOf(p), n.name)
		c.runFor(time.Duration(rng.IntN(8)) * time.Second)
	case "power":
		w.spent = true
		w.powerOff(n)
		c.runFor(3 * time.Second)
		return kind, func() { c.boot(n.i) }
	case "standby":
		c.setAttr(n.name, "standby", "on")
		return kind, func() { c.setAttr(n.name, "standby", "off") }
	case "ban":
		role := ""
		if strings.HasPrefix(top, "m") && rng.IntN(2) == 0 {
			role = `role="Promoted"`
		}
		ban := func(score string) {
			c.modify("constraints", fmt.Sprintf(`<rsc_location id="ban-%s" rsc="%[1]s" %s node="%s" score="%s"/>`, top, role, n.name, score))
		}
		ban("-INFINITY")
		return kind, func() { ban("0") }
	case "param":
		set := func(v int) {
			c.modifyElement(fmt.Sprintf(
				`<primitive id="%s"><instance_attributes id="%[1]s-i"><nvpair id="%[1]s-s" name="state" value="%d"/></instance_attributes></primitive>`, p, v))
		}
		set(rng.Int())
	case "fail":
		action := []string{"start", "promote", "demote"}[rng.IntN(3)]
		c.tracef("EVENT %s will fail", action)
		c.failures[p+" "+action+" "+n.name] = 1
		w.kill(p, n)
		return kind, func() { clear(c.failures); c.startRefresh(p) }
	case "killcrmd":
		c.killCRM(rng.IntN(3), time.Duration(200+rng.IntN(2600))*time.Millisecond)
	case "restartlrmd":
		if len(n.lrm.runs) == 0 {
			n.restartExecutorInOrder()
		}
	case "isolate":
		if w.spent {
			break
		}
		w.spent, c.reboots = true, true
		for _, p := range prims {
			w.diedAt[p] = c.now
		}
		c.split(map[int]int{n.i: 1})
		return kind, c.heal
	case "killlrmd":
		if len(n.lrm.runs) == 0 {
			n.lrm.restart()
		}
	case "reload":
		c.modifyElement(fmt.Sprintf(
			`<primitive id="%s"><instance_attributes id="%[1]s-i"><nvpair id="%[1]s-f" name="fake" value="%d"/></instance_attributes></primitive>`, p, rng.Int()))
	case "refresh":
		c.startRefresh(p)
	case "refreshall":
		c.startRefresh("")
	case "killdc":
		c.killCRM(c.dc().i, 200*time.Millisecond)
	case "replan":
		c.setClusterOption("batch-limit", fmt.Sprint(30+rng.IntN(100)))
	case "maintenance":
		c.setClusterOption("maintenance-mode", "true")
		c.runFor(8 * time.Second)
		c.setClusterOption("maintenance-mode", "false")
	}
	return kind, nil
}

// This test checks that order constraints hold if a recovery is interrupted at a random moment. It applies two or
// three random faults or commands in quick succession, to both common and random configurations.
func TestOrderConstraintsHoldDuringRandomInterruptions(t *testing.T) {
	parallel(t)
	layouts := commonLayouts()
	for seed := range *replanSeeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 7))
			l := layout{basicLayout: layouts[int(seed/2)%len(layouts)]}
			if seed%2 == 1 {
				l = randomLayout(rng)
			}
			c := newCluster(t, 1, 3, l.config())
			w := watchLayout(c, l)
			if w.checkSettled(); len(w.broken) > 0 {
				if seed%2 == 1 {
					return // The random constraints contradict each other.
				}
				t.Fatalf("%s in the layout %s, without any fault", w.broken[0], l.name)
			}
			for _, p := range l.primitives() {
				for _, a := range []string{"start", "stop", "promote", "demote", "migrate_to", "migrate_from", "reload-agent"} {
					c.slow[p+" "+a] = time.Duration(500+rng.IntN(4000)) * time.Millisecond
				}
				if rng.IntN(2) == 0 {
					c.slow[p+" monitor"] = time.Duration(rng.IntN(3000)) * time.Millisecond
				}
			}
			var kinds []string
			var undos []func()
			for i := range 2 + rng.IntN(2) {
				if len(undos) > 0 && rng.IntN(3) == 0 && c.dc() != nil {
					c.tracef("EVENT undo")
					undos[0]()
					kinds, undos = append(kinds, "undo"), undos[1:]
				} else {
					kind, undo := w.disturb(rng, i == 0)
					if kinds = append(kinds, kind); undo != nil {
						undos = append(undos, undo)
					}
				}
				c.runFor(time.Duration(rng.IntN(12000)) * time.Millisecond)
			}
			c.runFor(60 * time.Second)
			for _, undo := range undos {
				c.tracef("EVENT final undo")
				undo()
			}
			c.runFor(100 * time.Second)
			w.checkSettled()
			if len(w.broken) > 0 {
				t.Errorf("%s in the layout %s, after %v\n%s", w.broken[0], l.name, kinds, w.story())
			}
		})
	}
}
