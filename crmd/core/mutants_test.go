// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/quorate/quorate/internal/testkit"
	"github.com/quorate/quorate/internal/testkit/tier"
)

// mutants lists injected bugs that the random simulations of this package must detect.
var mutants = []struct{ name, file, old, planted string }{
	{"a failed fencing counts as done", "crmd/dc/fence.go", "if e.State == fencing.StateFailed {", "if false {"},
	{"a fenced node keeps its history", "crmd/dc/down.go", "s.writer.eraseHistory(n.UUID(), then)", "s.eraseAttributes(n, then)"},
	{"a fencing is confirmed while its target is in the ring", "crmd/internal/nodes/fencing.go", "in := fenceReported", "in := fenceConfirmed"},
	{
		"a node that is back counts as fenced", "crmd/internal/nodes/state.go",
		"Fenced: {\n\t\tRingEntered:      Booting,\n\t\tControllerJoined: Member,", "Fenced: {",
	},
	{"a controller that died counts as having left", "crmd/core/membership.go", "in := nodes.ControllerDied", "in := nodes.ControllerExited"},
	{"a DC that lost an election stays one", "crmd/core/election.go", "if c.dc != nil && (member != v.Member ||", "if false && (member != v.Member ||"},
	{"the cluster always has quorum", "crmd/dc/identity.go", "have := \"0\"", "have := \"1\""},
	{"the DC does not wait for a partitioned node", "crmd/dc/isolation.go", "return min(wait, v.Cfg.IsolationLimit)", "return 0 * wait"},
	{
		"actions on a lost node are awaited", "crmd/dc/events.go",
		"d.transitions.failActionsOn(n)\n\td.fencer.onRunnerLost(n)\n\tif why", "d.fencer.onRunnerLost(n)\n\tif why",
	},
	{
		"a failed action is confirmed as done", "crmd/dc/change.go",
		"t.confirm(id, e.failed(), canFail, false)\n\tt.noteFailure(e, canFail)", "t.confirm(id, false, canFail, false)",
	},
	{"a failed monitor is ignored", "crmd/dc/change.go", "t.invalidateIfAffordable(what + e.opKey)", ""},
	{"a failure counts twice", "crmd/dc/fire.go", "value := \"value++\"", "value := \"value+=2\""},
	{"a joining node's history is not compared", "crmd/dc/join.go", "if !msg.Written && !j.hasHistory(n, msg.LRM) {", "if false {"},
	{"the DC plans before the CIB shows its writes", "crmd/dc/compute.go", "case t.writer.isWriting() || t.writer.isCIBBehind():", "case false:"},
	{"a certificate calls a running resource stopped", "crmd/dc/certify.go", "\n\treturn certificate.MayRun,", "\n\treturn certificate.Stopped,"},
	{"a disarmed watchdog stays on record", "crmd/dc/states.go", "s.clearWatchdogs()", ""},
	{"the target of a lost migration is not probed", "crmd/dc/migration.go", "if !m.fenced || s.Root == nil {", "if true {"},
	{"a stop leaves the monitor running", "crmd/local/invoke.go", "if changesState(op.Action) {", "if false {"},
	{
		"a promotion leaves the monitor of the other role", "crmd/local/invoke.go",
		"l.cancelOp(rsc, op, every, func(err error, _ int) {", "l.cancelOp(rsc, op, 0, func(err error, _ int) {",
	},
	{"a lost write is not compared", "crmd/local/node.go", "if ours && err != nil && !view.NoSuch(err) {", "if ours && false {"},
	{"a node without messaging keeps its resources", "crmd/local/alone.go", "l.Now.Mono + messagingTimeout}", "l.Now.Mono + time.Hour}"},
	{"a watchdog is fed without quorum", "crmd/local/watchdog.go", "IfQuorate: runs", "IfQuorate: runs && false"},
	{
		"a start on a remote node is not recorded first", "crmd/local/invoke.go",
		"if l.on != 0 && isActivating(op.Action)", "if false && isActivating(op.Action)",
	},
	{"a failed stop counts as stopped", "crmd/history/node.go", "case r.probeInconclusive && !pending", "case !pending"},
	{"a new controller ignores running operations", "crmd/history/node.go", "if op.Interval == 0 && op.Action != \"notify\" {", "if false {"},
	{"operations of a resource overlap", "lrmd/queue/queue.go", "\tr.busy = e\n", "\n"},
	{"a monitor runs once", "lrmd/queue/queue.go", "c.arm(e, nextRun(now, e.op.Interval))", ""},
	{"a monitor reports only its first result", "lrmd/queue/queue.go", "if e.reported && v == e.last && !e.op.Every {", "if e.reported {"},
	{"results are not remembered", "lrmd/queue/queue.go", "c.history[KeyOf(res.Op)] = res", ""},
	{"a lost operation counts as done", "lrmd/queue/state.go", "res := lostResult(p, wall)", "res := lrmd.Result{Op: p.Op, CallID: p.CallID}"},
	{"a restarted executor forgets its monitors and call ids", "lrmd/queue/state.go", "c.lastCall = s.LastCall", "s.Recurring = nil"},
	{"any certificate is accepted", "lrmd/certificate/certificate.go", "if !needed || !slices", "if needed || !needed || !slices"},
	{"an action waits for one of its inputs", "transition/machine/machine.go", "syn.waiting++", "syn.waiting = 1"},
	{"a failed action releases what waits for it", "transition/machine/machine.go", "if failed && dep.src.Priority < transition.Infinity {", "if false {"},
	{"an action is done once it is fired", "transition/machine/machine.go", "if a.early || value.True(", "if true || value.True("},
	{"a node's jobs are never counted down", "transition/machine/machine.go", "m.load.remove(a.src)", ""},
	{"what is under way is fired again", "transition/machine/machine.go", "if a.done || a.fired {", "if a.done {"},
}

// This test checks that each mutant can still be applied to the code. It is fast, because it does not run the
// mutation tests themselves.
func TestMutantsStillApply(t *testing.T) {
	for _, m := range mutants {
		testkit.Changed(t, filepath.Join("..", "..", m.file), m.old, m.planted)
	}
}

var mutantPart = tier.PartFlag()

func TestClusterSimulationsDetectMutants(t *testing.T) {
	tier.RequireFull(t)
	complaint := regexp.MustCompile(`--- FAIL: (\S+)(?s:.*?)((seed \d+|panic): .*|$)`)
	for i, m := range mutants {
		if !mutantPart.Includes(i) {
			continue
		}
		t.Run(m.name, func(t *testing.T) {
			bin := testkit.Plant(t, ".", filepath.Join("..", "..", m.file), m.old, m.planted)
			out, _ := exec.CommandContext(t.Context(), bin, "-test.skip=Mutants", "-test.failfast", "-test.timeout=5m",
				"-sim.seeds=60", "-replan.seeds=48").CombinedOutput()
			found := complaint.FindSubmatch(out)
			if found == nil {
				t.Fatalf("no test caught the mutant: %.300s", out)
			}
			t.Logf("caught by %s: %.120s", found[1], found[2])
		})
	}
}
