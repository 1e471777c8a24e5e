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

// fence_watchdog only stands in the configuration: the controller waits for watchdogs itself.
func watchdogActions() map[string]action {
	refuse := func(_ context.Context, c *Call) agents.ExitCode {
		return c.fenceFail(errors.New("only the cluster fences by watchdog: set stonith-watchdog-timeout and use stonith_admin"))
	}
	// The device may be started on a node that has no watchdog. Whether a node's own is
	// armed is a matter of its readiness.
	fine := func(context.Context, *Call) agents.ExitCode { return agents.OK }
	return map[string]action{"off": refuse, "reboot": refuse, "list": watchdogList, "monitor": fine, "validate-all": fine}
}

// watchdogList names the one machine that this machine's watchdog can reset.
func watchdogList(_ context.Context, c *Call) agents.ExitCode {
	host, err := os.Hostname()
	if err != nil {
		return c.fenceFail(err)
	}
	fmt.Fprintln(c.Stdout, host)
	return agents.OK
}
