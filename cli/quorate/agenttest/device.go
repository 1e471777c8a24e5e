// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package agenttest

import (
	"context"
	"os"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/internal/fenceparam"
)

func (t *testRun) testFenceAgent(ctx context.Context, class *fence.Class) error {
	if _, err := fenceparam.ParseOptions(t.params); err != nil {
		return exit.Errorf(exit.Usage, "%v", err)
	}
	if self, _ := os.Hostname(); t.powerCycle && strings.EqualFold(strings.Split(self, ".")[0], strings.Split(t.node, ".")[0]) {
		return exit.Errorf(exit.Unsafe,
			"cannot power-cycle %s, because the test runs on that machine and could not turn it on again: "+
				"run the test from another machine", t.node)
	}
	t.defaultTimeout = time.Minute
	t.call = func(ctx context.Context, s step, limit time.Duration) agents.Result {
		call := fence.Call{Device: t.name, Agent: t.agent.Type, Params: t.params, Action: s.action, Timeout: limit}
		if s.action != "monitor" && s.action != "list" {
			call.Target = t.node
		}
		return class.Call(ctx, call)
	}
	monitor := step{action: "monitor"} // the cluster starts a fence device by running its monitor action
	if !t.runSteps(ctx, monitor) {
		return nil
	}
	t.runIfAdvertised(ctx, step{action: "list"})
	// Check that the fence device still works after an action has timed out. Some devices allow only one session
	// at a time, and keep the session open when the agent is killed.
	if t.forceTimeout(ctx, monitor, func() {}) {
		t.runSteps(ctx, step{action: "monitor", when: "after the timeout"})
	}
	switch {
	case t.node == "":
		t.printLine("skip", "status", "--node tests it")
	case !t.runIfAdvertised(ctx, step{action: "status"}):
	case !t.powerCycle:
		t.printLine("skip", "off, on, reboot", "--power-cycle tests them")
	default:
		t.testPowerCycle(ctx)
	}
	return nil
}

func (t *testRun) testPowerCycle(ctx context.Context) {
	if t.runSteps(ctx, step{action: "off"}) && t.runIfAdvertised(ctx, step{"status", "after off", powerOff}) {
		t.runSteps(ctx, step{action: "off", when: "when off"})
	}
	if !t.runSteps(context.WithoutCancel(ctx), step{action: "on"}) || !t.runIfAdvertised(ctx, step{action: "status", when: "after on"}) ||
		!t.runIfAdvertised(ctx, step{action: "reboot"}) || !t.runIfAdvertised(ctx, step{action: "status", when: "at the end"}) {
		t.io.Errorf("%s may be powered off: check the node and turn it on manually\n", t.node)
	}
}
