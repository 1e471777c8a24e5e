// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package agenttest

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/classes"
)

// A testRun holds the state of one run of the tool.
type testRun struct {
	settings

	io     *cli.IO
	spec   string
	agent  lrmd.Agent
	params map[string]string
	meta   metadata.Agent
	class  classes.Class
	// call runs the agent action of a step with the given timeout.
	call func(context.Context, step, time.Duration) agents.Result
	// defaultTimeout applies to an action if the agent's metadata recommends no timeout for it.
	defaultTimeout time.Duration

	checks, failed int
	took           map[step]time.Duration
}

// A step is one check of an agent. For example, one step checks that the monitor action returns "not running" for
// a stopped resource. The field "when" describes the resource's state before the action.
type step struct {
	action, when string
	want         agents.ExitCode
}

func (s step) String() string { return strings.TrimSpace(s.action + " " + s.when) }

func (s step) passed(r agents.Result) bool {
	degraded := s.want == agents.OK && r.Exit == agents.Degraded || s.want == agents.RunningPromoted && r.Exit == agents.DegradedPromoted
	return r.Status == agents.StatusDone && (r.Exit == s.want || degraded)
}

// runSteps runs the given steps until one fails, and reports whether all passed.
func (t *testRun) runSteps(ctx context.Context, list ...step) bool {
	for _, s := range list {
		if ctx.Err() != nil || !t.checkResult(s, t.runStep(ctx, s)) {
			return false
		}
	}
	return true
}

// runIfAdvertised runs step s and then the follow-up steps, and reports whether all of them passed. If the action
// of step s is not listed in the agent's metadata, the method runs no step and returns true.
func (t *testRun) runIfAdvertised(ctx context.Context, s step, then ...step) bool {
	if !t.meta.Supports(s.action) {
		t.printLine("skip", s.String(), "the agent does not support this action")
		return true
	}
	return t.runSteps(ctx, s) && t.runSteps(ctx, then...)
}

func (t *testRun) runStep(ctx context.Context, s step) agents.Result {
	var advised time.Duration
	for _, a := range t.meta.Actions {
		if a.Name == s.action {
			advised = max(advised, a.Timeout)
		}
	}
	began := time.Now()
	r := t.call(ctx, s, cmp.Or(t.timeout, advised, t.defaultTimeout))
	t.took[s] = time.Since(began)
	return r
}

func (t *testRun) checkResult(s step, r agents.Result) bool {
	ok, text := s.passed(r), agents.Readable(t.took[s])
	if r.Status != agents.StatusDone {
		text = r.Status.String() + ": " + r.Reason
	} else if !ok {
		text = strings.TrimSuffix(fmt.Sprintf("the agent returned %s, expected %s: %s",
			t.describeExitCode(r.Exit), t.describeExitCode(s.want), r.Reason), ": ")
	}
	t.recordCheck(ok, s.String(), text)
	if !ok || t.verbose {
		for line := range strings.Lines(exec.Printable(r.Stdout) + exec.Printable(r.Stderr)) {
			t.io.Printf("        %s\n", strings.TrimSpace(line))
		}
	}
	return ok
}

// powerOff is the exit code of a fence agent's status action for a node that is off.
const powerOff = agents.InvalidParam

func (t *testRun) describeExitCode(code agents.ExitCode) string {
	if t.agent.Class == "stonith" && code == powerOff {
		return "2 (off)"
	}
	return fmt.Sprintf("%d (%s)", code, code.Word())
}

func (t *testRun) recordCheck(ok bool, what, text string) {
	t.checks++
	if ok {
		t.printLine("ok", what, text)
		return
	}
	t.failed++
	t.printLine("FAIL", what, text)
}

func (t *testRun) printLine(word, what, text string) {
	t.io.Printf("%-4s  %-26s  %s\n", word, what, text)
}

// forceTimeout runs an agent action with shorter and shorter timeouts until the action times out, and
// reports whether it did. The first timeout is half the time that the action took earlier. After each
// attempt that finishes in time, forceTimeout calls the undo function and halves the timeout.
func (t *testRun) forceTimeout(ctx context.Context, s step, undo func()) bool {
	what := s.action + " that times out"
	for limit := t.took[s] / 2; limit >= time.Millisecond && ctx.Err() == nil; limit /= 2 {
		switch r := t.call(ctx, s, limit); {
		case r.Stuck:
			t.recordCheck(false, what, "the agent's process cannot be killed")
			return true
		case r.Status == agents.StatusTimeout:
			t.recordCheck(true, what, "killed after "+agents.Readable(limit))
			return true
		}
		undo()
	}
	t.printLine("skip", what, "the action finished too quickly to force a timeout")
	return false
}
