// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/cli/crm/health"
	"github.com/quorate/quorate/cli/crm/setup"
	"github.com/quorate/quorate/cli/remote"
)

// operatingLevels returns the top-level commands that work on the machines of the cluster.
func operatingLevels() []command {
	return []command{
		{name: "cluster", short: "the cluster's machines: set up, start, stop, check", level: clusterLevel},
		{name: "corosync", short: "the ring: configuration and state", level: corosyncLevel},
		{name: "history", short: "what happened, and why", level: new(explorer).level},
		{name: "report", usage: reportUsage, short: "collect what explains a trouble, from all nodes", run: makeReport},
		{name: "script", short: "configure a usual service in one command", level: scriptLevel},
		{name: "template", short: "configure a usual service by filling in a form", level: new(forms).level},
	}
}

func clusterLevel() *level {
	const where = "[-y] [NODE…|--all]"
	return &level{name: "cluster", short: "the cluster's machines: set up, start, stop, check", commands: []command{
		{name: "init", usage: initUsage, short: "make a cluster of this machine and others", run: onMachines((*errand).found)},
		{name: "join", usage: "[-y] -c HOST [-i INTERFACE]…", short: "add this machine to the cluster of a host", run: onMachines((*errand).join)},
		{name: "add", usage: "[-y] HOST…", short: "add other machines to this cluster", run: onMachines((*errand).add)},
		{name: "remove", usage: "[-y] [--force] {NODE…|--qdevice}", short: "take nodes or the quorum device out of the cluster", run: onMachines((*errand).remove)},
		{name: "rename", usage: "[-y] NAME", short: "give the cluster another name; all nodes restart", run: onMachines((*errand).rename)},
		{name: "geo_init", usage: geoInitUsage, short: "make this cluster the first of several sites, with booth", run: onMachines((*errand).geoInit)},
		{name: "geo_join", usage: geoJoinUsage, short: "make this cluster a further site", run: onMachines((*errand).geoJoin)},
		{name: "geo_init_arbitrator", usage: "[-y] -c HOST", short: "make this machine the arbitrator of the sites", run: onMachines((*errand).geoArbitrator)},
		{name: "status", usage: "[NODE…|--all]", short: "show the state of the services", run: services("status")},
		{name: "start", usage: where, short: "start the cluster on this node, or on others", run: services("start")},
		{name: "stop", usage: where, short: "stop it; resources move away first", run: services("stop")},
		{name: "restart", usage: where, short: "stop it and start it again, node by node", run: services("restart")},
		{name: "enable", usage: where, short: "have it start at boot", run: services("enable")},
		{name: "disable", usage: where, short: "have it not start at boot", run: services("disable")},
		{name: "wait_for_startup", usage: "[SECONDS]", short: "wait until this node is online", run: onMachines((*errand).awaitStartup)},
		{name: "health", usage: "[NODE…]", short: "check the machines and the cluster", run: onMachines((*errand).health)},
		{name: "run", usage: "[-y] COMMAND [NODE…]", short: "run a command on nodes", run: onMachines((*errand).run)},
		{name: "copy", usage: "[-y] FILE [NODE…]", short: "copy a file to the other nodes", run: onMachines((*errand).copyFile)},
		{name: "diff", usage: "FILE [--checksum] [NODE…]", short: "compare a file between nodes", run: onMachines((*errand).compareFile)},
	}}
}

// services makes a command that has systemd do something with the stack.
func services(verb string) func(context.Context, *shell, []string) error {
	return onMachines(func(e *errand, ctx context.Context, args []string) error {
		all := e.flags.Bool("all", false, "")
		nodes, err := e.parse(args)
		if err == nil && *all {
			nodes, err = e.chosen(ctx, nil)
		}
		if err != nil {
			return err
		}
		if len(nodes) == 0 {
			nodes = []string{e.Fleet.Self}
		}
		if verb == "status" {
			return e.inTurn(ctx, nodes, "systemctl", "status", "--no-pager", "--lines=0", "corosync.service", "pacemaker.service")
		}
		if err := e.mayTouch(strings.ToUpper(verb[:1])+verb[1:]+" the cluster", nodes); err != nil {
			return err
		}
		if err := e.service(ctx, verb, nodes); err != nil {
			return err
		}
		e.sh.info("%s: done on %s", verb, strings.Join(nodes, ", "))
		return nil
	})
}

// startupPatience is how long a node that was started may take to come online.
const startupPatience = time.Minute

func (e *errand) service(ctx context.Context, verb string, nodes []string) error {
	argv := []string{"systemctl", verb, setup.Unit}
	switch verb {
	case "stop":
		return e.Stop(ctx, nodes...)
	case "restart":
		return e.restart(ctx, nodes)
	case "enable":
		return remote.Each(nodes, func(_ int, node string) error { return e.Enable(ctx, node) })
	case "disable":
		argv = append(argv, "pacemaker.service", "corosync.service")
	}
	return remote.Each(nodes, func(_ int, node string) error { return e.Fleet.Run(ctx, node, nil, nil, argv...) })
}

// restart goes on to a node only when the one before is back, so that services have a place to run.
func (e *errand) restart(ctx context.Context, nodes []string) error {
	for i, n := range nodes {
		if i > 0 {
			if err := e.AwaitOnline(ctx, nodes[i-1], nodes[i-1:i], startupPatience); err != nil {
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

func (e *errand) awaitStartup(ctx context.Context, args []string) error {
	limit := startupPatience
	if len(args) > 0 {
		var err error
		if limit, err = time.ParseDuration(strings.Join(args, " ") + "s"); err != nil || limit <= 0 {
			return fmt.Errorf("cluster.wait_for_startup: expected a number of seconds, not %s", strings.Join(args, " "))
		}
	}
	return e.AwaitOnline(ctx, e.Fleet.Self, []string{e.Fleet.Self}, limit)
}

func (e *errand) run(ctx context.Context, args []string) error {
	e.flags.Bool("all", true, "")
	args, err := e.parse(args)
	if err != nil || len(args) == 0 {
		return errors.Join(err, errors.New("cluster.run: expected a command in one word: run 'COMMAND' [NODE…]"))
	}
	nodes, err := e.chosen(ctx, args[1:])
	if err != nil {
		return err
	}
	if err := e.mayTouch(fmt.Sprintf("Run %q", args[0]), nodes); err != nil {
		return err
	}
	return e.inTurn(ctx, nodes, "sh", "-c", args[0])
}

func (e *errand) health(ctx context.Context, args []string) error {
	nodes, err := e.chosen(ctx, args)
	if err != nil {
		return err
	}
	answers := make([]health.Answer, len(nodes))
	_ = remote.Each(nodes, func(i int, node string) error { // a failure is a finding
		asked := time.Now()
		text, err := e.Fleet.Output(ctx, node, "sh", "-c", health.Script)
		answers[i] = health.Answer{Node: node, Text: text, Err: err, Asked: asked, Answered: time.Now()}
		return nil
	})
	found := health.OfMachines(answers)
	if c, err := e.sh.cluster(ctx, true); err != nil {
		found.Errors = append(found.Errors, err.Error())
	} else {
		found.AddCluster(c)
	}
	for _, w := range found.Warnings {
		e.sh.warn("%s", w)
	}
	if len(found.Errors) > 0 {
		return errors.New(strings.Join(found.Errors, "\n"))
	}
	e.sh.info("no faults on %s", strings.Join(nodes, ", "))
	return nil
}
