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

// A Dummy does nothing but remember in a file that it was started.
func dummyActions() map[string]action {
	return map[string]action{
		"start": dummyStart, "stop": dummyStop, "monitor": dummyMonitor, "status": dummyMonitor,
		"validate-all": dummyValidate, "reload": dummyStart, "reload-agent": dummyReload,
		"migrate_to": dummyStop, "migrate_from": dummyStart, "force-reload": dummyStart,
	}
}

// dummyState is the state file. Under Pacemaker's name the agent keeps it where Pacemaker's
// does, since people remove it to try a failure, unless an earlier release started the resource.
func (c *Call) dummyState() string {
	file := c.stateFile("state")
	if c.Getenv("OCF_RESOURCE_PROVIDER") == "pacemaker" && c.Getenv("HA_RSCTMP") == "" {
		if _, err := os.Stat(file); err != nil {
			file = filepath.Join("/run", filepath.Base(file))
		}
	}
	return c.param("state", file)
}

// noted reports whether a file that notes the start of a resource is there. Where
// that cannot be found out it returns the exit code to answer with.
func (c *Call) noted(file string) (bool, agents.ExitCode) {
	_, err := os.Stat(file)
	if err != nil && !exec.Absent(err) {
		return false, c.fail(agents.GenericError, "state file: %v", err)
	}
	return err == nil, agents.OK
}

// forget removes such a file.
func (c *Call) forget(file string) agents.ExitCode {
	if err := os.Remove(file); err != nil && !exec.Absent(err) {
		return c.fail(agents.GenericError, "state file: %v", err)
	}
	return agents.OK
}

// dummySleep waits as long as the parameter op_sleep says.
func (c *Call) dummySleep(ctx context.Context) {
	d, ok := c.seconds("op_sleep", 0)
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
		return c.fail(agents.GenericError, "start fails on %s as it was told to", host)
	}
	c.dummySleep(ctx)
	if err := writeFile(c.dummyState(), nil); err != nil {
		return c.fail(agents.GenericError, "state file: %v", err)
	}
	return agents.OK
}

func dummyStop(ctx context.Context, c *Call) agents.ExitCode {
	c.dummySleep(ctx)
	return c.forget(c.dummyState())
}

func dummyMonitor(ctx context.Context, c *Call) agents.ExitCode {
	c.dummySleep(ctx)
	if there, rc := c.noted(c.dummyState()); there || rc != agents.OK {
		return rc
	}
	if !c.probe() && c.action == "monitor" {
		c.reason("No process state file found")
	}
	return agents.NotRunning
}

func dummyReload(context.Context, *Call) agents.ExitCode { return agents.OK }

func dummyValidate(_ context.Context, c *Call) agents.ExitCode {
	if _, ok := c.seconds("op_sleep", 0); !ok {
		return c.fail(agents.InvalidParam, "op_sleep: %q is not a time", c.param("op_sleep", ""))
	}
	return agents.OK
}

func sorted(s []string) []string {
	slices.Sort(s)
	return s
}
