// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stonith

import (
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/lrmd/classes"
)

// targets lists the nodes that a device can fence: as configured, else as the device
// itself says when this machine asks it.
func (o *options) targets(ctx context.Context, io *cli.IO) error {
	store, err := cibsource.Open(io)
	if err != nil {
		return exit.Errorf(cibsource.Code(err), "stonith_admin: %w", err)
	}
	defer func() { _ = store.Close() }()
	root, err := cibsource.Read(ctx, store)
	if err != nil {
		return exit.Errorf(cibsource.Code(err), "stonith_admin: %w", err)
	}
	devices := fencing.Registered(root, time.Now(), "")
	at := slices.IndexFunc(devices, func(d fencing.Device) bool { return d.ID == o.arg })
	if at < 0 {
		return exit.Errorf(exit.NoSuch, "stonith_admin: there is no fence device %s, or it is stopped", o.arg)
	}
	d := devices[at]
	names := d.Options.Hosts()
	if len(names) == 0 {
		call := fence.Call{Device: d.ID, Agent: d.Agent, Params: d.Params, Timeout: d.Options.Timeout("list", askTimeout)}
		hosts, res := agentsHere(io).Hosts(ctx, call)
		if res.Status != agents.StatusDone || res.Exit != agents.OK {
			return exit.Errorf(exit.Error, "stonith_admin: %s does not list its nodes: %s", d.ID, res.Reason)
		}
		names = hosts
	}
	o.list(io, "Fence Targets", names, "fence target")
	return nil
}

// agentsHere are the fence agents of this machine.
func agentsHere(io *cli.IO) *fence.Class {
	return classes.Fence(classes.Config{Paths: io.Paths, Env: os.Environ(), Clock: clock.Boottime()})
}

// validate has an agent check parameters.
func (o *options) validate(ctx context.Context, io *cli.IO) error {
	if o.agent == "" {
		return exit.Errorf(exit.Usage, "stonith_admin: Please specify an agent to validate using, --agent")
	}
	params, err := o.parameters(io)
	if err != nil {
		return err
	}
	res := agentsHere(io).Call(ctx, fence.Call{
		Agent: o.agent, Params: params, Action: "validate-all", Timeout: time.Duration(o.timeout) * time.Second,
	})
	valid := res.Status == agents.StatusDone && res.Exit == agents.OK
	if o.as == "xml" {
		e := document.New("validate", "agent", o.agent, "valid", map[bool]string{true: "true", false: "false"}[valid])
		if !valid {
			document.Add(e, "command", "code", "1").SetText(res.Reason)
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

// parameters returns what --option and --env-option say.
func (o *options) parameters(io *cli.IO) (map[string]string, error) {
	params := map[string]string{}
	for _, p := range o.params {
		name, value, ok := strings.Cut(p, "=")
		if !ok || name == "" {
			return nil, exit.Errorf(exit.Usage, "stonith_admin: --option %s: it is name=value", p)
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
