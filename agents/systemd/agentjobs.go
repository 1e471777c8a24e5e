// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
)

// SuperviseAgent resolves deadlocks between systemd and a resource agent while the agent runs the action req. The
// supervision lasts until the caller calls the returned function. While the machine shuts down, an agent's "systemctl
// stop" waits for a stop job that systemd has already queued. That job might in turn wait for a unit that cannot stop
// until the cluster has stopped. SuperviseAgent breaks such a deadlock by making systemd run the job without waiting,
// as the stop action of a systemd resource does.
//
// The returned function does not wait for the supervision to end, so that a hung systemd cannot delay the action's result.
func (c *Class) SuperviseAgent(ctx context.Context, req agents.Request) (end func()) {
	if req.Action == "monitor" {
		return func() {}
	}
	limit := time.Now().Add(timeoutOf(req) / 2)
	ctx, cancel := context.WithCancel(c.withNeighbors(ctx, req))
	go func() {
		for c.pause(ctx, deadlockPoll) {
			if errors.Is(c.resolveNestedStops(ctx, []string{executorUnit}, limit), errNoSystemd) {
				return
			}
		}
	}()
	return cancel
}

// executorUnit is a placeholder for the name of the executor's own systemd unit. The resource agents run in that unit
// too.
const executorUnit = ""

// resolveNestedStops looks for "systemctl stop" commands that are running in the given units, and resolves the
// deadlocks that block those commands. Such commands can be nested: unit A stops unit B, and the stop command of B
// stops unit C. The method follows these chains.
func (c *Class) resolveNestedStops(ctx context.Context, callers []string, limit time.Time) error {
	var errs []error
	_, _ = walk(callers, func(caller string) (next []string, _ error) {
		pids, err := c.mgr.processesInShutdown(ctx, caller)
		errs = append(errs, err) // An error must not keep the other units from being examined.
		for _, pid := range pids {
			for _, name := range unitsStoppedBy(systemctlArguments(pid)) {
				jobs, _ := c.resolveDeadlocks(ctx, name, limit) // After an error, the next poll tries again.
				next = append(next, jobs.running()...)
			}
		}
		return next, nil
	})
	return errors.Join(errs...)
}

// systemctlArguments returns the arguments of a systemctl process, without the name of the program. It returns nil for
// any other process. It also returns nil if systemctl runs in a container, because a container has its own systemd.
func systemctlArguments(pid uint32) []string {
	// Check the name first. Reading the command line of a process can block while the process hangs on a file system.
	if name, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)); err != nil || string(name) != "systemctl\n" {
		return nil
	}
	own, _ := os.Readlink("/proc/self/ns/pid")
	if other, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/pid", pid)); err != nil || other != own {
		return nil
	}
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	return strings.Split(strings.TrimSuffix(string(text), "\x00"), "\x00")[1:]
}

// selectsOtherManager reports whether an argument, such as --user or --host, makes systemctl act on something other
// than this machine's main systemd instance.
func selectsOtherManager(arg string) bool {
	option, _, _ := strings.Cut(arg, "=")
	if strings.HasPrefix(option, "--") {
		return slices.Contains([]string{"--user", "--global", "--host", "--machine", "--root", "--image"}, option)
	}
	return strings.HasPrefix(option, "-") && strings.ContainsAny(option, "HM")
}

// unitsStoppedBy returns the local units that systemctl stops if it is called with the given arguments.
func unitsStoppedBy(args []string) []string {
	verb := slices.IndexFunc(args, func(arg string) bool {
		return arg == "stop" || (arg == "disable" || arg == "mask") && slices.Contains(args, "--now")
	})
	if verb < 0 || slices.ContainsFunc(args, selectsOtherManager) {
		return nil
	}
	var names []string
	for _, arg := range args[verb+1:] {
		name := UnitName(arg)
		if filepath.IsAbs(arg) {
			name = mountUnitName(arg)
		}
		if !strings.HasPrefix(arg, "-") && isRunnableUnitName(name) {
			names = append(names, name)
		}
	}
	return names
}

func (b *bus) processesInShutdown(ctx context.Context, name string) ([]uint32, error) {
	conn, err := b.get(ctx)
	if err != nil {
		return nil, err
	}
	if states, err := conn.shutdownJobStates(ctx); err != nil || len(states) == 0 {
		return nil, err
	}
	if name == executorUnit {
		if name, err = conn.ownUnit(ctx); err != nil {
			return nil, err
		}
	}
	processes, err := conn.processes(ctx, name)
	pids := make([]uint32, len(processes))
	for i, p := range processes {
		pids[i] = p.PID
	}
	return pids, err
}

// ownUnit returns the name of the unit in which this process runs.
func (c *connection) ownUnit(ctx context.Context) (string, error) {
	return c.GetUnitNameByPID(ctx, uint32(os.Getpid())) //nolint:gosec // A PID fits in 32 bits.
}
