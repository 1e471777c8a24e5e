// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package adopt

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cli/quorate/adopt/internal/handover"
	"github.com/quorate/quorate/internal/ssh"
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
	return ssh.Each(s.nodes, func(_ int, node string) error { return s.do(ctx, node) })
}

// remainingNodes returns the nodes that will still need to be migrated after this invocation of the command. These are
// the unmigrated nodes that the user has not selected.
func (j *job) remainingNodes() []string { return without(without(j.nodes, j.done), j.chosen) }

// only returns the nodes if the condition holds. A step without nodes is left out of the plan.
func only(condition bool, nodes []string) []string {
	if !condition {
		return nil
	}
	return nodes
}

func (j *job) plan() []step {
	one, change, last := j.nodes[:1], without(j.chosen, j.done), len(j.remainingNodes()) == 0
	// The last run starts all nodes, because an interrupted one may have stopped sbd on a node that is otherwise done.
	start := change
	if last {
		start = j.nodes
	}
	// Stop the resource managers on all nodes before stopping the messaging layer on any
	// node. Otherwise a resource manager that is still running would see a node disappear.
	steps := []step{
		{"save the cluster's files in /var/backups, and fetch any packages", change, j.scriptStep("prepare")},
		{"write corosync's timeouts into corosync.conf", only(j.notStarted, j.reporting("timeouts")), j.keepTimeouts},
		{"save the cluster status", only(j.notStarted, one), j.saveStatus},
		{"replace the handlers of booth", only(j.notStarted, j.booth.nodesWithHandlers()), j.replaceHandlers},
		{"turn on maintenance mode", only(j.notStarted, one), j.enableMaintenance},
		{"suspend watchdog fencing", only(j.notStarted && j.before.UsesWatchdogs(), one), j.suspendWatchdogs},
		{"check that the stack can stop safely", only(len(change)+len(j.old) > 0, j.nodes), j.checkSafeToStop},
		{"stop diskless sbd", j.reporting("diskless"), j.scriptStep("stop-sbd")},
		{"stop " + j.from + "; the services keep running", j.old, j.scriptStep("stop-manager")},
		{"stop the messaging layer", j.old, j.scriptStep("stop-ring")},
		{"install " + j.to, change, j.scriptStep("switch")},
		{"start " + j.to, start, j.scriptStep("start")},
	}
	if last {
		withHandlers := len(j.booth.nodesWithHandlers())+len(j.reporting("handlers-replaced")) > 0
		steps = append(steps, []step{
			{"wait for the quorum device", only(j.device != deviceNone, j.nodes), j.awaitDevice},
			{"wait for the probes, and restore node attributes and tickets", only(!j.managing, one), j.restoreStatus},
			{"resume watchdog fencing, and check that the watchdogs are armed", only(j.before.UsesWatchdogs(), one), j.resumeWatchdogs},
			{"end maintenance mode, unless that would affect a service", only(!j.managing && !j.before.Maintenance, one), j.disableMaintenance},
			{"restore the handlers of booth", only(withHandlers, j.nodes), j.restoreHandlers},
			{"delete the saved cluster status", j.nodes, j.deleteStatus},
		}...)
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

func (j *job) saveStatus(ctx context.Context, _ string) error {
	now, err := j.readLiveCIB(ctx) // read the CIB again; it may have changed during the confirmation prompt
	if err == nil && j.resumed {
		now, err = now.Continue(j.before)
	}
	if err != nil {
		return err
	}
	booth, err := j.askBooth(ctx) // boothd may have moved to a node whose handlers the plan does not replace
	if err != nil {
		return err
	}
	if now.Maintenance != j.before.Maintenance || now.WatchdogTimeout() != j.before.WatchdogTimeout() ||
		!maps.EqualFunc(booth.handlers, j.booth.handlers, slices.Equal) ||
		!slices.Equal(now.LeasedTickets(), j.before.LeasedTickets()) || len(now.Obstacles()) > 0 {
		return errors.New("the cluster has changed since it was checked; run the command again")
	}
	j.before = now
	return ssh.Each(j.nodes, func(_ int, node string) error { return j.fleet.WriteFile(ctx, node, recordFile, now.Text, 0o600) })
}

// deleteStatus keeps the status while booth's handlers stay replaced. A later run would otherwise take maintenance mode
// for the user's own setting, leave it on, and restore the handlers although they might fail in that mode.
func (j *job) deleteStatus(ctx context.Context, node string) error {
	if errors.Is(j.outcome, errMaintenanceKept) && len(j.booth.nodesWithHandlers())+len(j.reporting("handlers-replaced")) > 0 {
		return nil
	}
	return j.runCommands(ctx, node, []string{"rm", "-f", recordFile})
}

func (j *job) enableMaintenance(ctx context.Context, node string) error {
	if err := j.runCommands(ctx, node, maintenanceCommand("true"), waitCommand); err != nil {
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

// checkSafeToStop waits until a node has written maintenance-mode=true to the CIB on its disk. Without that
// setting, the old cluster stack would stop the services when the stack shuts down. In addition, the first node to
// start the new stack would fence all nodes that are not yet running the new stack. The same applies to the suspension
// of watchdog fencing. checkSafeToStop then checks again for lockspaces, which may have been created since the
// inspection.
func (j *job) checkSafeToStop(ctx context.Context, node string) error {
	err := retryUntilSuccess(ctx, func() error {
		s, err := j.readStoredCIB(ctx, node, cibFile)
		switch {
		case err != nil:
			return err
		case !s.Maintenance:
			return fmt.Errorf("%s: maintenance-mode=true has not been written to %s", node, cibFile)
		case len(j.old) > 0 && s.TrustsWatchdogs():
			return fmt.Errorf("%s: watchdog fencing is still in effect according to %s", node, cibFile)
		}
		return nil
	})
	if err != nil || !slices.Contains(j.old, node) {
		return err
	}
	answer, err := j.runScript(ctx, node, "clients")
	if found := parseReport(answer)["obstacle"]; len(found) > 0 {
		return fmt.Errorf("%s: %s", node, found[0])
	}
	return err
}

// converge reads the CIB and runs the commands that changes returns for it, until there are none.
func (j *job) converge(ctx context.Context, node string, changes func(*handover.State) ([][]string, error)) error {
	return retryUntilSuccess(ctx, func() error {
		now, err := j.readLiveCIB(ctx)
		if err != nil {
			return err
		}
		commands, err := changes(now)
		if err != nil || len(commands) == 0 {
			return err
		}
		if err := j.runCommands(ctx, node, commands...); err != nil {
			return err
		}
		return fmt.Errorf("this command was run, but its change has not appeared in the CIB: %s", strings.Join(commands[0], " "))
	})
}

// restoreStatus restores the tickets before it waits for the probes, because the loss policy of a missing ticket can
// mark nodes as unclean. It restores the attributes afterward, because the probes set some of them.
func (j *job) restoreStatus(ctx context.Context, node string) error {
	err := j.converge(ctx, node, func(now *handover.State) ([][]string, error) {
		if absent := now.Unjoined(j.nodes); len(absent) > 0 {
			return nil, fmt.Errorf("these nodes are not online: %s; check the journal on those nodes", strings.Join(absent, ", "))
		}
		booth, err := j.askBooth(ctx)
		return append(now.RestoreTickets(j.before), now.FollowBooth(booth.leases)...), err
	})
	if err == nil {
		err = j.runCommands(ctx, node, waitCommand)
	}
	if err == nil {
		err = j.converge(ctx, node, func(now *handover.State) ([][]string, error) { return now.RestoreAttributes(j.before), nil })
	}
	if err != nil || !j.before.Maintenance {
		return err
	}
	now, err := j.readLiveCIB(ctx)
	if err == nil && len(now.LostTickets(j.before)) > 0 {
		j.outcome = fmt.Errorf("%w. End maintenance mode at once, because another site may start the same services", j.lostTickets(now))
	}
	return err
}

// disableMaintenance ends maintenance mode if that affects no service. It also does so if the site has lost a ticket,
// because the services that depend on the ticket must then stop without delay.
func (j *job) disableMaintenance(ctx context.Context, node string) error {
	now, err := j.readLiveCIB(ctx)
	switch {
	case err != nil:
		return err
	case len(now.LostTickets(j.before)) > 0:
		j.outcome = fmt.Errorf("%w. Maintenance mode has ended, so the loss policy applies", j.lostTickets(now))
	case len(now.Actions()) > 0:
		j.outcome = fmt.Errorf("%w: without maintenance mode, the cluster would\n  %s\nTo turn off maintenance mode, run: %s",
			errMaintenanceKept, strings.Join(now.Actions(), "\n  "), strings.Join(maintenanceCommand("false"), " "))
		if len(j.booth.nodesWithHandlers()) > 0 {
			j.outcome = fmt.Errorf("%w\nThen run this command again, to restore the handlers of booth", j.outcome)
		}
		return nil
	}
	return j.runCommands(ctx, node, maintenanceCommand("false"))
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
