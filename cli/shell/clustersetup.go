// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/admin/recipe"
	"github.com/quorate/quorate/admin/ringconf"
	"github.com/quorate/quorate/admin/setup"
)

const initUsage = `[-y] [-n NAME] [-N HOST]… [-i INTERFACE]… [-I] [-U] [-A ADDRESS] [-s DISK]… [-S] [-w WATCHDOG]
       [--qnetd-hostname HOST [--qdevice-{port|algo|tie-breaker|tls} VALUE]…] [admin|qdevice|sbd]`

// runPlan shows a setup plan, asks for confirmation and runs the plan. Callers pass in the error
// from creating the plan. If that error is not nil, runPlan returns it immediately.
func (e *hostCommand) runPlan(ctx context.Context, plan setup.Plan, err error) error {
	if err != nil {
		return err
	}
	if len(plan) == 0 {
		e.sh.info("the machines are already set up as requested")
		return nil
	}
	if !e.yes {
		for i, s := range plan {
			e.sh.io.Printf("%2d. %s\n", i+1, s)
		}
	}
	if err := e.askConfirmation("Run these steps", false); err != nil {
		return err
	}
	return plan.Run(ctx, func(s setup.Step) {
		if !e.flags.Changed("quiet") {
			e.sh.info("%s", s)
		}
	})
}

// setupFlags declares the options that init and join share.
func (e *hostCommand) setupFlags() *setup.Options {
	o := &setup.Options{}
	e.flags.StringArrayVarP(&o.Interfaces, "interface", "i", nil, "")
	e.flags.BoolP("quiet", "q", false, "")
	return o
}

func (e *hostCommand) arbiterFlags() *ringconf.Arbiter {
	a := &ringconf.Arbiter{}
	e.flags.StringVar(&a.Host, "qnetd-hostname", "", "")
	e.flags.StringVar(&a.Port, "qdevice-port", "", "")
	e.flags.StringVar(&a.Algorithm, "qdevice-algo", "ffsplit", "")
	e.flags.StringVar(&a.TieBreaker, "qdevice-tie-breaker", "", "")
	e.flags.StringVar(&a.TLS, "qdevice-tls", "required", "")
	return a
}

// initCluster implements cluster init.
func (e *hostCommand) initCluster(ctx context.Context, args []string) error {
	o, arbiter, fencing := e.setupFlags(), e.arbiterFlags(), e.sbdFlags()
	e.flags.StringVarP(&o.Name, "name", "n", "", "")
	e.flags.StringSliceVarP(&o.Hosts, "node", "N", nil, "")
	e.flags.BoolVarP(&o.IPv6, "ipv6", "I", false, "")
	e.flags.BoolVarP(&o.Multicast, "multicast", "U", false, "")
	e.flags.BoolP("unicast", "u", true, "")
	address := e.flags.StringP("admin-ip", "A", "", "")
	args, err := e.parse(args)
	if err != nil {
		return err
	}
	if err := fencing.check(); err != nil {
		return fmt.Errorf("cluster.init: %w", err)
	}
	o.Hosts = strings.Fields(strings.Join(o.Hosts, " "))
	var admin string
	if *address != "" {
		if admin, err = recipe.Render("virtual-ip", []string{"id=admin-ip", "ip=" + *address}); err != nil {
			return err
		}
	}
	switch stage := strings.Join(args, " "); {
	case stage == "":
		plan, err := e.Init(ctx, *o)
		if err := e.runPlan(ctx, plan, err); err != nil {
			return err
		}
	case stage == "admin" && admin != "", stage == "qdevice" && arbiter.Host != "", stage == "sbd" && fencing.enable:
	default:
		return fmt.Errorf("cluster.init: the optional stage must be admin (requires -A), "+
			"sbd (requires -s or -S) or qdevice (requires --qnetd-hostname); got %s", stage)
	}
	if arbiter.Host != "" {
		plan, err := e.SetArbiter(ctx, *arbiter)
		if err := e.runPlan(ctx, plan, err); err != nil {
			return err
		}
	}
	if err := e.enableSBD(ctx, fencing); err != nil || admin == "" {
		return err
	}
	return e.sh.addService(ctx, admin, e.sh.force)
}

func (e *hostCommand) join(ctx context.Context, args []string) error {
	o := e.setupFlags()
	host := e.flags.StringP("cluster-node", "c", "", "")
	if args, err := e.parse(args); err != nil || len(args) > 0 || *host == "" {
		return errors.Join(err, errors.New("cluster.join: expected a node of the cluster: join -c HOST"))
	}
	plan, err := e.Join(ctx, *host, *o)
	return e.runPlan(ctx, plan, err)
}

func (e *hostCommand) add(ctx context.Context, args []string) error {
	hosts, err := e.parse(args)
	if err != nil || len(hosts) == 0 {
		return errors.Join(err, errors.New("cluster.add: expected at least one host: add HOST…"))
	}
	plan, err := e.Add(ctx, hosts)
	return e.runPlan(ctx, plan, err)
}

func (e *hostCommand) remove(ctx context.Context, args []string) error {
	named := e.flags.StringArrayP("cluster-node", "c", nil, "")
	force := e.flags.BoolP("force", "F", e.sh.force, "")
	device := e.flags.Bool("qdevice", false, "")
	e.flags.BoolP("quiet", "q", false, "")
	nodes, err := e.parse(args)
	nodes = append(nodes, *named...)
	if err != nil || *device == (len(nodes) > 0) {
		return errors.Join(err, errors.New("cluster.remove: expected either nodes or --qdevice"))
	}
	if *device {
		plan, err := e.SetArbiter(ctx, ringconf.Arbiter{})
		return e.runPlan(ctx, plan, err)
	}
	if others := e.otherNodes(nodes); len(others) < len(nodes) {
		// Remove the local node last, because the local corosync.conf is needed to remove the other nodes.
		nodes = append(others, e.Fleet.Self)
	}
	for _, n := range nodes {
		plan, err := e.Remove(ctx, n, *force)
		if err := e.runPlan(ctx, plan, err); err != nil {
			return err
		}
	}
	return nil
}

func (e *hostCommand) rename(ctx context.Context, args []string) error {
	args, err := e.parse(args)
	if err != nil || len(args) != 1 {
		return errors.Join(err, errors.New("cluster.rename: expected the new name: rename NAME"))
	}
	plan, err := e.Rename(ctx, args[0])
	return e.runPlan(ctx, plan, err)
}
