// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"errors"
	"os"
	osexec "os/exec"
	"strings"

	"github.com/quorate/quorate/agents"
)

// The promotion scores of an instance in each role.
const (
	promotedScore   = "10"
	unpromotedScore = "5"
)

// statefulActions returns the actions of the Stateful agent, which is a promotable Dummy.
func statefulActions() map[string]action {
	return map[string]action{
		"start": statefulStart, "stop": statefulStop, "monitor": statefulMonitor, "status": statefulMonitor,
		"promote": statefulPromote, "demote": statefulDemote, "notify": statefulNotify,
		"validate-all": statefulValidate, "reload-agent": dummyReload,
	}
}

func (c *Call) role() (state, role string, rc agents.ExitCode) {
	state = c.dummyState()
	b, err := os.ReadFile(state)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return state, "", agents.NotRunning
	case err != nil:
		return state, "", c.fail(agents.GenericError, "cannot read the state file: %v", err)
	}
	role = strings.TrimSpace(string(b))
	switch role {
	case "promoted":
		return state, role, agents.RunningPromoted
	case "unpromoted":
		return state, role, agents.OK
	}
	return state, role, c.fail(agents.GenericError, "state file %s has the unexpected content %q", state, role)
}

func (c *Call) setRole(ctx context.Context, state, role, score string) agents.ExitCode {
	if err := writeFile(state, []byte(role+"\n")); err != nil {
		return c.fail(agents.GenericError, "cannot write the state file: %v", err)
	}
	c.setPromotionScore(ctx, score)
	return agents.OK
}

// setPromotionScore sets this instance's promotion score, or deletes it if score is empty. A
// failure is only logged, because the instance works without a score.
func (c *Call) setPromotionScore(ctx context.Context, score string) {
	args := []string{"--promotion", "-l", "reboot", "-v", score}
	if score == "" {
		args = []string{"--promotion", "-l", "reboot", "-D"}
	}
	cmd := osexec.CommandContext(ctx, "crm_attribute", args...)
	if out, err := cmd.CombinedOutput(); err != nil {
		c.log("crm_attribute %s: %v: %s", strings.Join(args, " "), err, strings.TrimSpace(string(out)))
	}
}

func statefulStart(ctx context.Context, c *Call) agents.ExitCode {
	state, _, rc := c.role()
	switch rc {
	case agents.OK:
		return agents.OK
	case agents.RunningPromoted:
		return c.fail(agents.GenericError, "cannot start the instance because it is already promoted")
	case agents.NotRunning:
		c.dummySleep(ctx)
		return c.setRole(ctx, state, "unpromoted", unpromotedScore)
	}
	return rc
}

func statefulStop(ctx context.Context, c *Call) agents.ExitCode {
	c.setPromotionScore(ctx, "")
	return dummyStop(ctx, c)
}

// statefulMonitor returns the exit code for the instance's current role. During a probe, it also
// restores the promotion score. The score is a transient attribute, so a node loses it when the
// node rejoins the cluster.
func statefulMonitor(ctx context.Context, c *Call) agents.ExitCode {
	_, _, rc := c.role()
	if c.isProbe() {
		switch rc {
		case agents.RunningPromoted:
			c.setPromotionScore(ctx, promotedScore)
		case agents.OK:
			c.setPromotionScore(ctx, unpromotedScore)
		}
	}
	return rc
}

func statefulPromote(ctx context.Context, c *Call) agents.ExitCode {
	state, _, rc := c.role()
	if rc == agents.NotRunning {
		return c.fail(rc, "cannot promote the instance because it is not running")
	}
	if rc != agents.OK && rc != agents.RunningPromoted {
		return rc
	}
	return c.setRole(ctx, state, "promoted", promotedScore)
}

func statefulDemote(ctx context.Context, c *Call) agents.ExitCode {
	state, _, rc := c.role()
	if rc == agents.NotRunning {
		return c.fail(rc, "cannot demote the instance because it is not running")
	}
	if rc != agents.OK && rc != agents.RunningPromoted {
		return rc
	}
	return c.setRole(ctx, state, "unpromoted", unpromotedScore)
}

func statefulNotify(context.Context, *Call) agents.ExitCode { return agents.OK }

func statefulValidate(ctx context.Context, c *Call) agents.ExitCode { return dummyValidate(ctx, c) }
