// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package adopt

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cli/adopt/handover"
	"github.com/quorate/quorate/cli/remote"
)

const (
	stepTimeout = 15 * time.Minute // long enough for downloads and for the probes of a large cluster
	waitTimeout = 3 * time.Minute
	pollPeriod  = 500 * time.Millisecond
)

// errMaintenanceKept reports that the migration is complete, except that maintenance mode is still on.
var errMaintenanceKept = errors.New("maintenance mode was not turned off")

// A step is an action that runs on several nodes in parallel.
type step struct {
	what  string
	nodes []string
	do    func(ctx context.Context, node string) error
}

func (s step) String() string { return strings.Join(s.nodes, ", ") + ": " + s.what }

func (s step) run(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	return remote.Each(s.nodes, func(_ int, node string) error { return s.do(ctx, node) })
}

// remainingNodes returns the nodes that will still need to be migrated after this invocation of the command. These are
// the unmigrated nodes that the user has not selected.
func (j *job) remainingNodes() []string { return without(without(j.nodes, j.done), j.chosen) }

func (j *job) plan() []step {
	one, change := j.nodes[:1], without(j.chosen, j.done)
	steps := []step{{"save the cluster's files in /var/backups, and fetch any packages", change, j.scriptStep("prepare")}}
	if j.notStarted {
		steps = append(steps, step{"save the cluster status and turn on maintenance mode", one, j.enableMaintenance})
	}
	// Stop the resource managers on all nodes before stopping the messaging layer on any
	// node. Otherwise a resource manager that is still running would see a node disappear.
	steps = append(steps,
		step{"check that the maintenance-mode setting has been written to disk", j.nodes, j.awaitMaintenanceOnDisk},
		step{"stop " + j.from + "; the services keep running", j.old, j.scriptStep("stop-manager")},
		step{"stop the messaging layer", j.old, j.scriptStep("stop-ring")},
		step{"install " + j.to, change, j.scriptStep("switch")},
		step{"start " + j.to, change, j.scriptStep("start")},
	)
	if len(j.remainingNodes()) == 0 {
		steps = append(steps, step{"wait for the probes, and restore node attributes and tickets", one, j.restoreStatus})
		if !j.before.Maintenance {
			steps = append(steps, step{"end maintenance mode, unless that would affect a service", one, j.disableMaintenance})
		}
	}
	return slices.DeleteFunc(steps, func(s step) bool { return len(s.nodes) == 0 })
}

func (j *job) scriptStep(verb string) func(context.Context, string) error {
	return func(ctx context.Context, node string) error {
		_, err := j.runScript(ctx, node, verb)
		return err
	}
}

// runCommands runs the given commands on a node in order, and stops at the first failure.
func (j *job) runCommands(ctx context.Context, node string, list ...[]string) error {
	for _, argv := range list {
		if _, err := j.fleet.Output(ctx, node, argv...); err != nil {
			return fmt.Errorf("%s: %w", argv[0], err)
		}
	}
	return nil
}

var waitCommand = []string{"crm_resource", "--wait", "--timeout=10min"}

func maintenanceCommand(value string) []string {
	return []string{"crm_attribute", "--name=maintenance-mode", "--update=" + value}
}

func (j *job) enableMaintenance(ctx context.Context, node string) error {
	now, err := j.readLiveCIB(ctx) // read the CIB again; it may have changed during the confirmation prompt
	if err != nil {
		return err
	}
	if now.Maintenance != j.before.Maintenance || len(now.Obstacles()) > 0 {
		return errors.New("the cluster has changed since it was checked; run the command again")
	}
	j.before = now
	err = remote.Each(j.nodes, func(_ int, node string) error { return j.fleet.WriteFile(ctx, node, recordFile, now.Text, 0o600) })
	if err == nil {
		err = j.runCommands(ctx, node, maintenanceCommand("true"), waitCommand)
	}
	if err != nil {
		return err
	}
	// Check that no resource is still managed. In some Pacemaker releases, a resource's
	// own meta attributes override maintenance-mode.
	view, err := j.fleet.Output(ctx, node, "crm_mon", "--output-as=xml", "--inactive")
	if err == nil && strings.Contains(view, ` managed="true"`) {
		return errors.New("crm_mon shows resources that are still managed: delete their is-managed and maintenance attributes")
	}
	return err
}

// awaitMaintenanceOnDisk waits until a node has written maintenance-mode=true to the CIB on its disk. Without that
// setting, the old cluster stack would stop the services when the stack shuts down. In addition, the first node to
// start the new stack would fence all nodes that are not yet running the new stack.
func (j *job) awaitMaintenanceOnDisk(ctx context.Context, node string) error {
	return retryUntilSuccess(ctx, func() error {
		s, err := j.readStoredCIB(ctx, node, cibFile)
		if err == nil && !s.Maintenance {
			return fmt.Errorf("%s: maintenance-mode=true has not been written to %s", node, cibFile)
		}
		return err
	})
}

func (j *job) restoreStatus(ctx context.Context, node string) error {
	var now *handover.State
	err := retryUntilSuccess(ctx, func() (err error) {
		if now, err = j.readLiveCIB(ctx); err == nil && len(now.Absent(j.nodes)) > 0 {
			return fmt.Errorf("these nodes are not online: %s; check the journal on those nodes",
				strings.Join(now.Absent(j.nodes), ", "))
		}
		return err
	})
	if err == nil {
		err = j.runCommands(ctx, node, waitCommand)
	}
	if err == nil {
		now, err = j.readLiveCIB(ctx)
	}
	if err == nil {
		err = j.runCommands(ctx, node, now.Restore(j.before)...)
	}
	if err != nil {
		return err
	}
	err = retryUntilSuccess(ctx, func() (err error) { // attributes reach the CIB asynchronously
		if now, err = j.readLiveCIB(ctx); err == nil && len(now.Restore(j.before)) > 0 {
			return fmt.Errorf("this command was run, but its change has not appeared in the CIB: %s",
				strings.Join(now.Restore(j.before)[0], " "))
		}
		return err
	})
	if err != nil {
		return err
	}
	return remote.Each(j.nodes, func(_ int, node string) error { return j.runCommands(ctx, node, []string{"rm", "-f", recordFile}) })
}

func (j *job) disableMaintenance(ctx context.Context, node string) error {
	now, err := j.readLiveCIB(ctx)
	switch {
	case err != nil:
	case len(now.Actions()) > 0:
		err = fmt.Errorf("without maintenance mode, the cluster would\n  %s", strings.Join(now.Actions(), "\n  "))
	default:
		err = j.runCommands(ctx, node, maintenanceCommand("false"))
	}
	if err != nil {
		return fmt.Errorf("%w: %w\nTo turn off maintenance mode, run: %s",
			errMaintenanceKept, err, strings.Join(maintenanceCommand("false"), " "))
	}
	return nil
}

// retryUntilSuccess repeats a check until it passes. If the check never passes, it returns the
// check's last error.
func retryUntilSuccess(ctx context.Context, check func() error) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	for {
		err := check()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(pollPeriod):
		}
	}
}

func without(all, some []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(n string) bool { return slices.Contains(some, n) })
}
