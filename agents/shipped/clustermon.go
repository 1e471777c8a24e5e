// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"fmt"
	osexec "os/exec"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/quote"
)

// clusterMonActions returns the actions of the ClusterMon agent. The agent runs crm_mon in the background, and
// crm_mon writes a status page and can call an external program.
func clusterMonActions() map[string]action {
	return map[string]action{
		"start":        clusterMonStart,
		"stop":         clusterMonStop,
		"monitor":      clusterMonMonitor,
		"validate-all": clusterMonValidate,
	}
}

func (c *Call) clusterMonFile(kind string) string {
	return c.param(kind+"file", "/tmp/ClusterMon_"+c.instance()+"."+kind)
}

// clusterMonPID returns the PID of the running crm_mon, or 0. Any user could have written
// the PID file, so the PID is trusted only if the process's command line mentions that
// file.
func (c *Call) clusterMonPID() int {
	file := c.clusterMonFile("pid")
	pid, _ := strconv.Atoi(readText(file))
	args := strings.Split(readText(fmt.Sprintf("/proc/%d/cmdline", pid)), "\x00")
	if !strings.HasSuffix(args[0], "crm_mon") || !slices.Contains(args, file) {
		return 0
	}
	return pid
}

func clusterMonValidate(_ context.Context, c *Call) agents.ExitCode {
	if n, ok := c.intParam("update", 1); !ok || n == 0 {
		return c.fail(agents.NotConfigured, "parameter update: %q is not a number of milliseconds", c.param("update", ""))
	}
	for _, kind := range []string{"pid", "html"} {
		if file := c.clusterMonFile(kind); !strings.HasPrefix(file, "/") {
			return c.fail(agents.NotConfigured, "parameter %sfile: %q is not an absolute path", kind, file)
		}
	}
	return agents.OK
}

func clusterMonStart(ctx context.Context, c *Call) agents.ExitCode {
	if rc := clusterMonValidate(ctx, c); rc != agents.OK || c.clusterMonPID() != 0 {
		return rc
	}
	ms, _ := c.intParam("update", 15000)
	if ms < 1000 {
		ms *= 1000 // older configurations specify seconds
	}
	// Existing configurations expect a shell to split extra_options.
	argv := []string{"sh", "-c", fmt.Sprintf("crm_mon --daemonize -p %s --interval=%dms %s --output-as=html --output-to=%s",
		quote.Shell(c.clusterMonFile("pid")), ms, c.param("extra_options", ""), quote.Shell(c.clusterMonFile("html")))}
	if user := c.param("user", "root"); user != "root" {
		argv = append([]string{"runuser", "-u", user, "--"}, argv...)
	}
	if out, err := osexec.CommandContext(ctx, argv[0], argv[1:]...).CombinedOutput(); err != nil {
		return c.fail(agents.GenericError, "%s (%v)", strings.Join(strings.Fields(string(out)), " "), err)
	}
	return agents.OK
}

func clusterMonStop(_ context.Context, c *Call) agents.ExitCode {
	if pid := c.clusterMonPID(); pid != 0 && !terminate(pid) {
		return c.fail(agents.GenericError, "cannot stop crm_mon: process %d cannot be killed", pid)
	}
	return c.removeStateFile(c.clusterMonFile("pid"))
}

func clusterMonMonitor(_ context.Context, c *Call) agents.ExitCode {
	if c.clusterMonPID() == 0 {
		return agents.NotRunning
	}
	return agents.OK
}
