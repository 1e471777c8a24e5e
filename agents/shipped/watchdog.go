// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/quorate/quorate/agents"
)

// watchdogActions returns the actions of fence_watchdog. The agent is only a placeholder
// in the configuration, because the controller performs watchdog fencing itself.
func watchdogActions() map[string]action {
	refuse := func(_ context.Context, c *Call) agents.ExitCode {
		return c.fenceFail(errors.New("fence_watchdog is a placeholder and cannot fence a node directly: " +
			"set stonith-watchdog-timeout and fence with stonith_admin"))
	}
	// The device resource may run on a node that has no watchdog, so monitor always
	// succeeds. The controller checks separately that each node's watchdog is armed.
	fine := func(context.Context, *Call) agents.ExitCode { return agents.OK }
	return map[string]action{"off": refuse, "reboot": refuse, "list": watchdogList, "monitor": fine, "validate-all": fine}
}

// watchdogList prints the local host name, because a watchdog can reset only its own
// machine.
func watchdogList(_ context.Context, c *Call) agents.ExitCode {
	host, err := os.Hostname()
	if err != nil {
		return c.fenceFail(err)
	}
	fmt.Fprintln(c.Stdout, host)
	return agents.OK
}
