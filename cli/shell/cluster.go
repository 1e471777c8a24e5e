// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/admin/setup"
	"github.com/quorate/quorate/cli/internal/observe"
	"github.com/quorate/quorate/cli/shell/health"
	"github.com/quorate/quorate/crmd/machine"
	"github.com/quorate/quorate/internal/ssh"
)

// operatingLevels returns the top-level commands for setting up and troubleshooting a cluster.
func operatingLevels() []command {
	return []command{
		{name: "cluster", short: "set up, start, stop and check the cluster's machines", level: clusterLevel},
		{name: "corosync", short: "configuration and status of the messaging layer", level: corosyncLevel},
		{name: "history", short: "examine past events and decisions", level: new(historyState).level},
		{name: "report", usage: reportUsage, short: "collect troubleshooting data from all nodes", ownParser: true, run: makeReport},
		{name: "script", short: "configure a common service with one command", level: scriptLevel},
		{name: "template", short: "configure a common service by filling in a form", level: new(forms).level},
	}
}

func clusterLevel() *level {
	const where = "[-y] [NODE…|--all]"
	return &level{name: "cluster", short: "set up, start, stop and check the cluster's machines", commands: []command{
		{
			name:      "init",
			usage:     initUsage,
			short:     "create a cluster on this machine, optionally including other machines",
			ownParser: true,
			run:       hostHandler((*hostCommand).initCluster),
		},
		{
			name:      "join",
			usage:     "[-y] -c HOST [-i INTERFACE]…",
			short:     "add this machine to the cluster that HOST belongs to",
			ownParser: true,
			run:       hostHandler((*hostCommand).join),
		},
		{name: "add", usage: "[-y] HOST…", short: "add other machines to this cluster", run: hostHandler((*hostCommand).add)},
		{
			name:      "remove",
			usage:     "[-y] [--force] {NODE…|--qdevice}",
			short:     "remove nodes or the quorum device from the cluster",
			ownParser: true,
			run:       hostHandler((*hostCommand).remove),
		},
		{
			name:      "rename",
			usage:     "[-y] NAME",
			short:     "rename the cluster; this restarts all nodes",
			ownParser: true,
			run:       hostHandler((*hostCommand).rename),
		},
		{
			name:      "geo_init",
			usage:     geoInitUsage,
			short:     "set up this cluster as the first site of a geo cluster, using booth",
			ownParser: true,
			run:       hostHandler((*hostCommand).geoInit),
		},
		{
			name:      "geo_join",
			usage:     geoJoinUsage,
			short:     "add this cluster to a geo cluster as another site",
			ownParser: true,
			run:       hostHandler((*hostCommand).geoJoin),
		},
		{
			name:      "geo_init_arbitrator",
			usage:     "[-y] -c HOST",
			short:     "set up this machine as the arbitrator of a geo cluster",
			ownParser: true,
			run:       hostHandler((*hostCommand).geoArbitrator),
		},
		{name: "status", usage: "[NODE…|--all]", short: "show the status of the cluster services", run: systemctlHandler("status")},
		{name: "start", usage: where, short: "start the cluster on this node, or on others", run: systemctlHandler("start")},
		{
			name:  "stop",
			usage: where,
			short: "stop the cluster on this node, or on others; resources move away first",
			run:   systemctlHandler("stop"),
		},
		{name: "restart", usage: where, short: "restart the cluster services, one node at a time", run: systemctlHandler("restart")},
		{name: "enable", usage: where, short: "start the cluster services at boot", run: systemctlHandler("enable")},
		{name: "disable", usage: where, short: "do not start the cluster services at boot", run: systemctlHandler("disable")},
		{
			name:  "wait_for_startup",
			usage: "[SECONDS]",
			short: "wait until this node is online",
			run:   hostQuery((*hostCommand).awaitStartup),
		},
		{name: "health", usage: "[NODE…]", short: "check the machines and the cluster", run: hostQuery((*hostCommand).health)},
		{name: "run", usage: "[-y] COMMAND [NODE…]", short: "run a command on nodes", run: hostHandler((*hostCommand).run)},
		{name: "copy", usage: "[-y] FILE [NODE…]", short: "copy a file to the other nodes", run: hostHandler((*hostCommand).copyFile)},
		{
			name:  "diff",
			usage: "FILE [--checksum] [NODE…]",
			short: "compare a file between nodes",
			run:   hostQuery((*hostCommand).compareFile),
		},
	}}
}

// systemctlHandler returns a handler that applies a systemctl verb to the cluster services.
func systemctlHandler(verb string) func(context.Context, *shell, []string) error {
	wrap := hostHandler
	if verb == "status" {
		wrap = hostQuery
	}
	return wrap(func(e *hostCommand, ctx context.Context, args []string) error {
		all := e.flags.Bool("all", false, "")
		nodes, err := e.parse(args)
		if err == nil && *all {
			if len(nodes) > 0 {
				return errAllWithNames(nodes[0])
			}
			nodes, err = e.selectNodes(ctx, nil)
		}
		if err != nil {
			return err
		}
		if len(nodes) == 0 {
			nodes = []string{e.Fleet.Self}
		}
		if verb == "status" {
			return e.runOnEach(ctx, nodes, "systemctl", "status", "--no-pager", "--lines=0", "corosync.service", "pacemaker.service")
		}
		if verb == "stop" || verb == "restart" {
			if err := e.checkStop(ctx, nodes); err != nil {
				return err
			}
		}
		if err := e.confirmRemote(strings.ToUpper(verb[:1])+verb[1:]+" the cluster", nodes); err != nil {
			return err
		}
		if err := e.service(ctx, verb, nodes); err != nil {
			return err
		}
		e.sh.info("%s: done on %s", verb, strings.Join(nodes, ", "))
		return nil
	})
}

// checkStopTimeout is how long a stop waits for the CIB. A stop must work even if the daemons hang.
const checkStopTimeout = 3 * time.Second

// checkStop refuses a stop that is known to reset a node, unless it is forced.
func (e *hostCommand) checkStop(ctx context.Context, nodes []string) error {
	if e.sh.force {
		return nil
	}
	loading, cancel := context.WithTimeout(ctx, checkStopTimeout)
	defer cancel()
	if c, err := e.sh.loadCluster(loading, true); err == nil {
		return setup.CheckStop(c, nodes, func() []machine.Report {
			reports, _ := observe.Members(ctx, e.sh.io)
			return reports
		})
	}
	return nil
}

// startupTimeout is how long a node may take to come online after it is started.
const startupTimeout = time.Minute

func (e *hostCommand) service(ctx context.Context, verb string, nodes []string) error {
	argv := []string{"systemctl", verb, setup.Unit}
	switch verb {
	case "stop":
		return e.Stop(ctx, nodes...)
	case "restart":
		return e.restart(ctx, nodes)
	case "enable":
		return ssh.Each(nodes, func(_ int, node string) error { return e.Enable(ctx, node) })
	case "disable":
		argv = append(argv, "pacemaker.service", "corosync.service")
	}
	return ssh.Each(nodes, func(_ int, node string) error { return e.Fleet.Run(ctx, node, nil, nil, argv...) })
}

// restart restarts the nodes one at a time. It waits for each node to come back before it stops the
// next, so that resources always have somewhere to run.
func (e *hostCommand) restart(ctx context.Context, nodes []string) error {
	for i, n := range nodes {
		if i > 0 {
			if err := e.AwaitOnline(ctx, nodes[i-1], nodes[i-1:i], startupTimeout); err != nil {
				return err
			}
		}
		if err := e.Stop(ctx, n); err != nil {
			return err
		}
		if err := e.service(ctx, "start", []string{n}); err != nil {
			return err
		}
	}
	return nil
}

func (e *hostCommand) awaitStartup(ctx context.Context, args []string) error {
	limit := startupTimeout
	if len(args) > 0 {
		var err error
		if limit, err = time.ParseDuration(strings.Join(args, " ") + "s"); err != nil || limit <= 0 {
			return fmt.Errorf("cluster.wait_for_startup: expected a number of seconds, not %s", strings.Join(args, " "))
		}
	}
	return e.AwaitOnline(ctx, e.Fleet.Self, []string{e.Fleet.Self}, limit)
}

func (e *hostCommand) run(ctx context.Context, args []string) error {
	all := e.flags.Bool("all", false, "")
	args, err := e.parse(args)
	if err != nil || len(args) == 0 {
		return errors.Join(err, errors.New("cluster.run: expected a quoted command: run 'COMMAND' [NODE…]"))
	}
	if *all && len(args) > 1 {
		return errAllWithNames(args[1])
	}
	nodes, err := e.selectNodes(ctx, args[1:])
	if err != nil {
		return err
	}
	if err := e.confirmRemote(fmt.Sprintf("Run %q", args[0]), nodes); err != nil {
		return err
	}
	return e.runOnEach(ctx, nodes, "sh", "-c", args[0])
}

func (e *hostCommand) health(ctx context.Context, args []string) error {
	nodes, err := e.selectNodes(ctx, args)
	if err != nil {
		return err
	}
	answers := make([]health.Answer, len(nodes))
	_ = ssh.Each(nodes, func(i int, node string) error { // each node's error is stored in answers and reported below
		asked := time.Now()
		text, err := e.Fleet.Output(ctx, node, "sh", "-c", health.Script)
		answers[i] = health.Answer{Node: node, Text: text, Err: err, Asked: asked, Answered: time.Now()}
		return nil
	})
	seen := observe.Cluster(ctx, e.sh.io)
	var unreadable []string // an unreadable CIB is an error for this command
	if seen.CIB == nil {
		unreadable, seen.Unchecked = seen.Unchecked, nil
	}
	found := health.OfCluster(seen, answers)
	found.Errors = append(found.Errors, unreadable...)
	for _, w := range found.Warnings {
		e.sh.warn("%s", w)
	}
	if len(found.Errors) > 0 {
		return errors.New(strings.Join(found.Errors, "\n"))
	}
	verdict := "no problems found on " + strings.Join(nodes, ", ")
	if len(found.Warnings) > 0 {
		verdict += ", apart from the warnings above"
	}
	e.sh.info("%s", verdict)
	return nil
}
