// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stonith

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"
	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencer"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/lrmd/classes"
)

// listTargets lists the nodes that a device can fence. It uses the configured list
// if there is one. Otherwise it runs the agent on this node to ask the device.
func (o *options) listTargets(ctx context.Context, io *cli.IO) error {
	d, err := o.device(ctx, io)
	if err != nil {
		return err
	}
	names := d.Options.Hosts()
	if len(names) == 0 {
		call := fence.Call{Device: d.ID, Agent: d.Agent, Params: d.Params, Timeout: d.Options.Timeout("list", askTimeout)}
		hosts, res := localAgents(io).Hosts(ctx, call)
		if res.Status != agents.StatusDone || res.Exit != agents.OK {
			return exit.Errorf(exit.Error, "stonith_admin: cannot list the targets of %s: %s", d.ID, res.Reason)
		}
		names = hosts
	}
	o.printList(io, "Fence Targets", names, "fence target")
	return nil
}

// localDevices returns the fence devices with the parameters that apply on this node.
func localDevices(ctx context.Context, io *cli.IO) ([]fencing.Device, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	root, err := cibsource.Load(ctx, io)
	if err != nil {
		return nil, exit.Errorf(cibsource.Code(err), "stonith_admin: %w", err)
	}
	var self crmd.Status
	if c, err := cibsource.Controller(io); err == nil {
		// Ignore an error. The node name then stays empty, so the devices get no node-specific parameters.
		self, _ = c.Status(ctx)
		_ = c.Close()
	}
	return fencing.Registered(root, time.Now(), self.Node), nil
}

// device returns the device that the command line names.
func (o *options) device(ctx context.Context, io *cli.IO) (fencing.Device, error) {
	devices, err := localDevices(ctx, io)
	if at := slices.IndexFunc(devices, func(d fencing.Device) bool { return d.ID == o.arg }); at >= 0 {
		return devices[at], nil
	}
	if err == nil {
		err = exit.Errorf(exit.NoSuch, "stonith_admin: there is no fence device %s, or it is stopped", o.arg)
	}
	return fencing.Device{}, err
}

// query runs the fence agent on this node to check that a device works.
func (o *options) query(ctx context.Context, io *cli.IO) error {
	d, err := o.device(ctx, io)
	if err != nil || d.Agent == fencing.WatchdogAgent { // the watchdog has no agent to run
		return err
	}
	if err := localFencer(io).Monitor(ctx, d, d.Options.Timeout("monitor", o.agentTimeout())); err != nil {
		return exit.Errorf(codeOf(fencing.CauseOf(err)), "stonith_admin: %w", err)
	}
	return nil
}

// maxConcurrentQueries is the maximum number of devices that are queried at once.
const maxConcurrentQueries = 8

// confirmTargets filters a list of device names, and keeps the devices that can fence the given node. If a device
// has no static target list, confirmTargets runs the device's fence agent to find out whether the device can fence
// the node.
func (o *options) confirmTargets(ctx context.Context, io *cli.IO, names []string, node string) ([]string, error) {
	devices, err := localDevices(ctx, io)
	f, faults := localFencer(io), make([]error, len(devices))
	var g errgroup.Group
	g.SetLimit(maxConcurrentQueries)
	for i, d := range devices {
		if _, sure := d.Targets(node); !sure && d.Agent != fencing.WatchdogAgent && slices.Contains(names, d.ID) {
			g.Go(func() error { faults[i] = f.Knows(ctx, d, node, min(o.agentTimeout(), askTimeout)); return nil })
		}
	}
	_ = g.Wait()
	for i, fault := range faults {
		if fault == nil {
			continue
		}
		names = slices.DeleteFunc(names, func(id string) bool { return id == devices[i].ID })
		if fencing.CauseOf(fault) != fencing.NotItsTarget && !o.quiet && o.as != "xml" {
			_, _ = fmt.Fprintln(io.Stderr, "stonith_admin:", quote.Line(fault.Error()))
		}
	}
	return names, err
}

func (o *options) agentTimeout() time.Duration {
	if o.timeout <= 0 {
		return fencer.AskTimeout
	}
	return time.Duration(o.timeout) * time.Second
}

func localFencer(io *cli.IO) *fencer.Fencer {
	return &fencer.Fencer{Class: localAgents(io), Clock: clock.Boottime()}
}

// localAgents returns the fence agents that are installed on this node.
func localAgents(io *cli.IO) *fence.Class {
	return classes.Fence(classes.Config{Paths: io.Paths, Env: os.Environ(), Clock: clock.Boottime()})
}

// validate asks an agent to validate the given parameters.
func (o *options) validate(ctx context.Context, io *cli.IO) error {
	if o.agent == "" {
		return exit.Errorf(exit.Usage, "stonith_admin: Please specify an agent to validate using -a,--agent [value]")
	}
	params, err := o.parameters(io)
	if err != nil {
		return err
	}
	res := localAgents(io).Call(ctx, fence.Call{
		Agent: o.agent, Params: params, Action: "validate-all", Timeout: o.agentTimeout(),
		Target: "node1", // a dummy value, because agents require a target even for validation
	})
	valid := res.Status == agents.StatusDone && res.Exit == agents.OK
	if o.as == "xml" {
		e := document.New("validate", "agent", o.agent, "valid", map[bool]string{true: "true", false: "false"}[valid])
		if !valid {
			// Put the reason into the <output> element, because pcs shows that element's text to the
			// user.
			said := cmp.Or(exec.Printable(res.Stderr), res.Reason)
			document.Add(document.Add(e, "command", "code", "1"), "output", "source", "stderr").SetText(said)
		}
		o.body = []*etree.Element{e}
	} else if !o.quiet {
		io.Printf("Validation of %s %s\n", o.agent, map[bool]string{true: "succeeded", false: "failed"}[valid])
		if res.Reason != "" {
			io.Printf("%s\n", res.Reason)
		}
	}
	if !valid {
		return exit.Silent(exit.Error)
	}
	return nil
}

// parameters returns the agent parameters from --option and --env-option.
func (o *options) parameters(io *cli.IO) (map[string]string, error) {
	params := map[string]string{}
	for _, p := range o.params {
		name, value, ok := strings.Cut(p, "=")
		if !ok || name == "" {
			return nil, exit.Errorf(exit.Usage, "stonith_admin: --option %s: expected name=value", p)
		}
		params[name] = value
	}
	for _, name := range o.fromEnv {
		if params[name] = io.Env("OCF_RESKEY_" + name); params[name] == "" {
			return nil, exit.Errorf(exit.Usage, "stonith_admin: --env-option %s: OCF_RESKEY_%[1]s is not set", name)
		}
	}
	return params, nil
}
