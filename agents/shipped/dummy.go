// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
)

// dummyActions returns the actions of the Dummy agent, which only records in a file that
// it was started.
func dummyActions() map[string]action {
	return map[string]action{
		"start": dummyStart, "stop": dummyStop, "monitor": dummyMonitor, "status": dummyMonitor,
		"validate-all": dummyValidate, "reload": dummyStart, "reload-agent": dummyReload,
		"migrate_to": dummyStop, "migrate_from": dummyStart, "force-reload": dummyStart,
	}
}

// dummyState returns the path of the state file. The default directory is /run/resource-agents. When the agent
// runs as ocf:pacemaker:Dummy, it uses the same path as Pacemaker's agent instead, because users delete that file
// to simulate a failure. However, a state file that already exists in the default directory takes precedence,
// because earlier Quorate releases created the file there.
func (c *Call) dummyState() string {
	file := c.stateFile("state")
	if c.Getenv("OCF_RESOURCE_PROVIDER") == "pacemaker" && c.Getenv("HA_RSCTMP") == "" {
		if _, err := os.Stat(file); err != nil {
			file = filepath.Join("/run", filepath.Base(file))
		}
	}
	return c.param("state", file)
}

// stateFileExists reports whether a resource's state file exists. The second result is OK, or an
// error exit code if the file could not be checked.
func (c *Call) stateFileExists(file string) (bool, agents.ExitCode) {
	_, err := os.Stat(file)
	if err != nil && !exec.Absent(err) {
		return false, c.fail(agents.GenericError, "cannot check the state file: %v", err)
	}
	return err == nil, agents.OK
}

// removeStateFile removes a resource's state file.
func (c *Call) removeStateFile(file string) agents.ExitCode {
	if err := os.Remove(file); err != nil && !exec.Absent(err) {
		return c.fail(agents.GenericError, "cannot remove the state file: %v", err)
	}
	return agents.OK
}

// dummySleep sleeps for the time given by the op_sleep parameter.
func (c *Call) dummySleep(ctx context.Context) {
	d, ok := c.durationParam("op_sleep", 0)
	if !ok || d == 0 {
		return
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
	case <-ctx.Done():
	}
}

func dummyStart(ctx context.Context, c *Call) agents.ExitCode {
	host, _ := os.Hostname()
	if c.action == "start" && c.param("fail_start_on", "") == host && host != "" {
		return c.fail(agents.GenericError, "start fails on node %s because parameter fail_start_on names that node", host)
	}
	c.dummySleep(ctx)
	if err := writeFile(c.dummyState(), nil); err != nil {
		return c.fail(agents.GenericError, "cannot write the state file: %v", err)
	}
	return agents.OK
}

func dummyStop(ctx context.Context, c *Call) agents.ExitCode {
	c.dummySleep(ctx)
	return c.removeStateFile(c.dummyState())
}

func dummyMonitor(ctx context.Context, c *Call) agents.ExitCode {
	c.dummySleep(ctx)
	if there, rc := c.stateFileExists(c.dummyState()); there || rc != agents.OK {
		return rc
	}
	if !c.isProbe() && c.action == "monitor" {
		c.printExitReason("No process state file found")
	}
	return agents.NotRunning
}

func dummyReload(context.Context, *Call) agents.ExitCode { return agents.OK }

func dummyValidate(_ context.Context, c *Call) agents.ExitCode {
	if _, ok := c.durationParam("op_sleep", 0); !ok {
		return c.fail(agents.InvalidParam, "op_sleep: %q is not a duration", c.param("op_sleep", ""))
	}
	return agents.OK
}

func sorted(s []string) []string {
	slices.Sort(s)
	return s
}
