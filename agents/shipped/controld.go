// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"errors"
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/dlm"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/internal/procstate"
	"github.com/quorate/quorate/internal/value"
)

const (
	configFS     = "/sys/kernel/config"
	controldPoll = 200 * time.Millisecond
)

// controldActions returns the actions of the controld agent, which runs the daemon of the distributed lock manager.
func controldActions() map[string]action {
	return map[string]action{
		"start":        controldStart,
		"stop":         controldStop,
		"monitor":      controldMonitor,
		"validate-all": controldValidate,
	}
}

func (c *Call) controldProgram() string { return c.param("daemon", "dlm_controld") }

func (c *Call) controldPIDs() []int {
	return procstate.Named(filepath.Base(c.controldProgram()), os.Geteuid())
}

func controldValidate(_ context.Context, c *Call) agents.ExitCode {
	if c.boolParam("CRM_meta_globally_unique", false) {
		return c.fail(agents.NotConfigured, "a node can run only one lock manager: remove globally-unique from the clone of %s", c.instance())
	}
	// Level 10 asks for the checks that depend on the node.
	if c.action == "start" || c.action == "validate-all" && c.Getenv("OCF_CHECK_LEVEL") == "10" {
		if _, err := osexec.LookPath(c.controldProgram()); err != nil {
			return c.fail(agents.NotInstalled, "%s is not installed: install the package dlm-controld", c.controldProgram())
		}
	}
	return agents.OK
}

func controldMonitor(ctx context.Context, c *Call) agents.ExitCode {
	if rc := controldValidate(ctx, c); rc != agents.OK {
		return rc
	}
	return c.controldStatus(ctx)
}

// controldStatus returns the state of the daemon. If the node has lockspaces that no working daemon controls, it has the
// node fenced, because the node may still write under locks that the other nodes do not know about.
func (c *Call) controldStatus(ctx context.Context) agents.ExitCode {
	problem, rc := c.controldProgram()+" is not running", agents.NotRunning
	if len(c.controldPIDs()) > 0 {
		out, _ := runCommand(ctx, "dlm_tool", "status", "-v") // a daemon that is still starting does not answer
		if !slices.Contains(strings.Fields(out), "stateful_merge_wait=1") {
			return agents.OK
		}
		problem, rc = "the lock manager cannot merge its state with that of the nodes that have returned", agents.GenericError
	}
	names := dlm.Lockspaces(paths.Tree{})
	if len(names) == 0 {
		if rc != agents.NotRunning {
			c.printExitReason("%s", problem)
		}
		return rc
	}
	problem = fmt.Sprintf("%s, and the kernel still has lockspaces (%s)", problem, strings.Join(names, ", "))
	c.printExitReason("%s: fencing this node, because only a reset removes them", problem)
	out, err := toolOutput(ctx, "crm_node", "-n")
	if err == nil {
		_, err = toolOutput(ctx, "stonith_admin", "--reboot="+out, "--tag", "controld")
	}
	if err != nil {
		c.printExitReason("%s: reset this machine, because fencing it failed: %v", problem, err)
	}
	return agents.GenericError
}

// toolOutput runs a cluster tool, and returns its standard output without any warnings that it prints.
func toolOutput(ctx context.Context, name string, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := osexec.CommandContext(ctx, name, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %s", name, errorText(strings.TrimSpace(stderr.String()), err))
	}
	return strings.TrimSpace(string(out)), nil
}

func controldStart(ctx context.Context, c *Call) agents.ExitCode {
	if rc := controldMonitor(ctx, c); rc != agents.NotRunning {
		return rc
	}
	if rc := c.checkFencingForDLM(ctx); rc != agents.OK {
		return rc
	}
	if err := loadDLM(ctx); err != nil {
		return c.fail(agents.NotInstalled, "%v", err)
	}
	// The default leaves the fencing of nodes that are absent at startup to the cluster. An empty value overrides it.
	args, isSet := os.LookupEnv("OCF_RESKEY_args")
	if !isSet {
		args = "-s 0"
	}
	pause := controldPoll
	if dlmKnowsAddresses() {
		pause = time.Second // a killed daemon has left them, and the new one needs a moment to remove them
	}
	if out, err := runCommand(ctx, c.controldProgram(), strings.Fields(args)...); err != nil {
		return c.fail(agents.GenericError, "%s did not start: %s", c.controldProgram(), errorText(out, err))
	}
	ctx, cancel := c.untilShortlyBeforeTimeout(ctx)
	defer cancel()
	for waitFor(ctx, pause) {
		if len(c.controldPIDs()) == 0 {
			return c.fail(agents.GenericError, "%s exited during its start: see journalctl -t dlm_controld", c.controldProgram())
		}
		if dlmKnowsAddresses() {
			return agents.OK
		}
	}
	return c.fail(agents.GenericError, "%s has not configured the kernel in time: see dlm_tool dump", c.controldProgram())
}

// checkFencingForDLM refuses a cluster without fencing, in which the loss of a node would block all locks forever.
func (c *Call) checkFencingForDLM(ctx context.Context) agents.ExitCode {
	property := func(name, def string) (string, error) {
		return toolOutput(ctx, "crm_attribute", "--type=crm_config", "--name="+name, "--query", "--quiet", "--default="+def)
	}
	if !c.boolParam("allow_stonith_disabled", false) {
		enabled, err := property("stonith-enabled", "true")
		if err != nil {
			return c.fail(agents.GenericError, "cannot find out whether fencing is enabled: %v", err)
		}
		if !value.True(enabled) {
			return c.fail(agents.NotConfigured, "the lock manager needs fencing: configure a fence device, and set stonith-enabled=true")
		}
	}
	if policy, err := property("no-quorum-policy", "stop"); err == nil && policy != "freeze" {
		c.log("warning: set no-quorum-policy=freeze, because a cluster file system cannot be unmounted without quorum")
	}
	return agents.OK
}

// loadDLM makes the kernel's lock manager available in configfs.
func loadDLM(ctx context.Context) error {
	if _, err := os.Stat(configFS + "/dlm"); err == nil {
		return nil
	}
	// This also loads configfs. It may fail harmlessly if both are built into the kernel.
	out, loadErr := runCommand(ctx, "modprobe", "dlm")
	var fs unix.Statfs_t
	if unix.Statfs(configFS, &fs) == nil && fs.Type == unix.SYSFS_MAGIC {
		// systemd may mount it at the same moment.
		if err := unix.Mount("configfs", configFS, "configfs", 0, ""); err != nil && !errors.Is(err, unix.EBUSY) {
			return fmt.Errorf("cannot mount configfs on %s: %w", configFS, err)
		}
	}
	_, err := os.Stat(configFS + "/dlm")
	if err != nil && loadErr != nil {
		return fmt.Errorf("cannot load the kernel module dlm: %s", errorText(out, loadErr))
	}
	return err
}

// dlmKnowsAddresses reports whether the daemon has told the kernel the address of a node.
func dlmKnowsAddresses() bool {
	files, _ := filepath.Glob(configFS + "/dlm/cluster/comms/*/addr_list") // the pattern is valid
	return slices.ContainsFunc(files, func(file string) bool { return readText(file) != "" })
}

// controldStop never uses SIGKILL, because the other nodes fence a node whose daemon does not leave in order.
func controldStop(ctx context.Context, c *Call) agents.ExitCode {
	if c.controldStatus(ctx) == agents.NotRunning {
		return agents.OK
	}
	ctx, cancel := c.untilShortlyBeforeTimeout(ctx)
	defer cancel()
	for {
		pids, names := c.controldPIDs(), dlm.Lockspaces(paths.Tree{})
		switch {
		case len(pids) == 0 && len(names) == 0:
			return agents.OK
		case len(pids) == 0:
			return c.fail(agents.GenericError, "%s has abandoned lockspaces (%s): this node must be reset",
				c.controldProgram(), strings.Join(names, ", "))
		case len(names) == 0: // The daemon ignores the signal while it has lockspaces.
			for _, pid := range pids {
				_ = unix.Kill(pid, unix.SIGTERM) // the process may have exited
			}
		}
		if waitFor(ctx, controldPoll) {
			continue
		}
		if len(names) == 0 {
			return c.fail(agents.GenericError, "%s does not exit: see dlm_tool dump", c.controldProgram())
		}
		return c.fail(agents.GenericError, "lockspaces are still in use (%s): order their file systems and volume groups after %s",
			strings.Join(names, ", "), c.instance())
	}
}

// untilShortlyBeforeTimeout returns a context that ends while the agent still has time to say what it was waiting for.
func (c *Call) untilShortlyBeforeTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	ms, ok := c.intParam("CRM_meta_timeout", 0)
	if !ok || ms == 0 {
		ms = 90_000
	}
	return context.WithTimeout(ctx, time.Duration(ms)*time.Millisecond/10*9)
}

// waitFor waits for the given time, and reports whether ctx lasted that long.
func waitFor(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
