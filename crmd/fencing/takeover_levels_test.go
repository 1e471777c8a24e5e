// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

// A takeoverRun drives one reboot of node1, with node2 and node3 as runners.
type takeoverRun struct {
	script
	last     Output
	trace    string
	isRemote bool
}

func newTakeoverRun(t *testing.T, levels ...string) *takeoverRun {
	t.Helper()
	topology := ""
	for i, l := range levels {
		topology += fmt.Sprintf(`<fencing-level id="l%d" target="node1" index="%[1]d" devices="%s"/>`, i+1, l)
	}
	root, err := document.Parse([]byte(`<cib><configuration><crm_config/><nodes/><resources>
<primitive id="a" class="stonith" type="fence_a"><instance_attributes id="ai"><nvpair id="plug" name="plug" value="1"/></instance_attributes></primitive>
<primitive id="b" class="stonith" type="fence_b"/><primitive id="c" class="stonith" type="fence_c"/>
<primitive id="dog" class="stonith" type="` + WatchdogAgent + `"/>
</resources><constraints/><fencing-topology>` + topology + `</fencing-topology></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	r := &takeoverRun{log: NewLog(), root: root, runners: []Runner{{Name: "node2"}, {Name: "node3"}}}
	r.elect("dc")
	return r
}

func (r *takeoverRun) note(out Output) {
	if r.trace += r.show(out); len(out.Runs)+len(out.Events) > 0 {
		r.last = out
	}
}

func (r *takeoverRun) elect(name string) {
	r.c = r.log.Coordinator(ids(name))
	r.c.LevelsOf = func(target string) ([][]Device, bool) { return r.levels("off", target), true }
	r.c.DevicesOn = func(string) []Device { return slices.Concat(r.levels("off", "node1")...) }
	r.c.Observe = func(string) Target { return Target{IsRemote: r.isRemote} }
	r.note(r.c.Adopt(0, wall, r.levels, time.Minute, r.runners))
}

func (r *takeoverRun) start() {
	req := Request{ID: "f1", Target: "node1", Action: "reboot", Client: "stonith_admin", Origin: "node3", Timeout: time.Minute}
	r.note(r.c.Start(0, wall, req, r.levels("reboot", "node1"), r.runners))
}

// answer ends the current run. An empty reason means success.
func (r *takeoverRun) answer(why string) {
	a := Answer{ID: r.last.Runs[0].ID, OK: why == "", Why: why}
	r.trace += fmt.Sprintf("  ok: %t\n", a.OK)
	r.log.Ended(a)
	r.note(r.c.Answered(0, wall, a, r.runners))
}

// finish ends every further run with the same answer, and returns the operation's final state.
func (r *takeoverRun) finish(why string) string {
	for len(r.last.Runs) > 0 {
		r.answer(why)
	}
	return r.last.Events[0].State
}

// The DC discards a level because another partition may have restored an outlet of a remote node.
// Its successor must not revive it.
func TestSuccessorDoesNotAcceptDiscardedLevel(t *testing.T) {
	for _, changes := range []bool{false, true} {
		t.Run(fmt.Sprint("DC changes: ", changes), func(t *testing.T) {
			r := newTakeoverRun(t, "a,b", "c")
			r.isRemote = true
			r.start()
			r.answer("")
			r.log.NoteMissedQuorum()
			for len(r.last.Runs) > 0 && r.last.Runs[0].Device.ID != "c" {
				r.answer("")
			}
			if changes {
				r.elect("new")
			}
			if r.finish("unreachable") != StateFailed {
				t.Errorf("the fencing succeeds:\n%s", r.trace)
			}
		})
	}
}

// The administrator corrects a wrong plug while the device runs. The run with the wrong plug must never count.
func TestSuccessorDoesNotAcceptRunWithWrongPlug(t *testing.T) {
	for _, changes := range []bool{false, true} {
		t.Run(fmt.Sprint("DC changes: ", changes), func(t *testing.T) {
			r := newTakeoverRun(t, "a")
			r.start()
			document.Set(document.ByID(r.root, "nvpair", "plug"), "value", "2")
			r.answer("")
			if changes {
				r.elect("new")
			}
			r.answer("unreachable")
			if r.finish("unreachable") != StateFailed {
				t.Errorf("the fencing succeeds:\n%s", r.trace)
			}
		})
	}
}

// A run with a wrong plug must not count either if the DC changes while the second level runs.
func TestSuccessorDoesNotReviveRunWithWrongPlug(t *testing.T) {
	for _, changes := range []bool{false, true} {
		t.Run(fmt.Sprint("DC changes: ", changes), func(t *testing.T) {
			r := newTakeoverRun(t, "a", "c")
			r.start()
			document.Set(document.ByID(r.root, "nvpair", "plug"), "value", "2")
			r.answer("")
			for r.last.Runs[0].Device.ID != "c" {
				r.answer("unreachable")
			}
			if changes {
				r.elect("new")
			}
			if r.finish("unreachable") != StateFailed {
				t.Errorf("the fencing succeeds:\n%s", r.trace)
			}
		})
	}
}

// An "off" may have acted although its node was lost, so the level has to be completed.
func TestOutletIsRestoredAfterRunnerIsLost(t *testing.T) {
	r := newTakeoverRun(t, "a,b", "c")
	r.start()
	r.runners = r.runners[1:]
	r.log.Lost("node2")
	r.note(r.c.Lost(0, wall, "node2", r.runners))
	r.finish("")
	if !strings.Contains(r.trace, "on node1 with a") {
		t.Errorf("outlet a stays off:\n%s", r.trace)
	}
}

// The former DC has repeated the first level. Its successor must try the second level before the watchdog.
func TestSuccessorKeepsWatchdogLastAfterARepeatedLevel(t *testing.T) {
	r := newTakeoverRun(t, "a", "c", "dog")
	r.log.Record(0, Event{ID: "f1", Target: "node1", Action: "reboot", Client: "crmd", Origin: "node2", State: StatePending})
	for _, node := range []string{"node2", "node3"} {
		r.log.Began(0, Attempt{ID: node, Op: "f1", Node: node, Device: "a", Target: "node1", Action: "reboot", Timeout: time.Minute})
		r.log.Ended(Answer{ID: node, Why: "silent"})
	}
	r.elect("new")
	if len(r.last.Runs) != 1 || r.last.Runs[0].Device.ID != "c" {
		t.Errorf("the second level is not next:\n%s", r.trace)
	}
}

// The former DC has left no trace of its decision, so only the digest of the run shows that the plug was wrong.
func TestSuccessorComparesDigestOfFinishedRun(t *testing.T) {
	r := newTakeoverRun(t, "a")
	old := r.levels("reboot", "node1")[0][0]
	r.log.Record(0, Event{ID: "f1", Target: "node1", Action: "reboot", Client: "crmd", Origin: "node2", State: StatePending})
	r.log.Began(0, Attempt{
		ID: "r1", Op: "f1", Node: "node2", Device: "a", Target: "node1", Action: "reboot", Timeout: time.Minute, Digest: old.Digest(),
	})
	r.log.Ended(Answer{ID: "r1", OK: true})
	document.Set(document.ByID(r.root, "nvpair", "plug"), "value", "2")
	r.elect("new")
	if r.finish("unreachable") != StateFailed {
		t.Errorf("the fencing succeeds:\n%s", r.trace)
	}
}

// The former DC has started a level over after one of its outlets was off. The earlier "off" must not count.
func TestSuccessorFollowsRestartOfLevel(t *testing.T) {
	r := newTakeoverRun(t, "a,b")
	r.start()
	document.Set(document.ByID(r.root, "nvpair", "plug"), "value", "2")
	r.answer("")
	r.elect("new")
	for len(r.last.Runs) > 0 && r.last.Runs[0].Device.ID == "a" {
		r.answer("unreachable")
	}
	if r.finish("") != StateFailed {
		t.Errorf("the fencing succeeds:\n%s", r.trace)
	}
}
