// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package agenttest

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/classes"
)

const short = "test a resource agent or a fence agent on this machine"

type settings struct {
	name, node                      string
	timeout                         time.Duration
	promotable, powerCycle, verbose bool
}

// Tools returns the "quorate agent" command.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "agent", Short: short, Dir: cli.NoLink, Run: func(ctx context.Context, io *cli.IO, args []string) int {
		t := &testRun{io: io, took: map[step]time.Duration{}}
		cmd := &cobra.Command{
			Use: "agent test AGENT [NAME=VALUE…]", Short: short, Args: cobra.ArbitraryArgs,
			RunE: func(_ *cobra.Command, words []string) error {
				if err := t.parse(words); err != nil {
					return err
				}
				return t.run(ctx)
			},
		}
		fs := cmd.Flags()
		fs.StringVarP(&t.name, "name", "n", "agent-test", "resource `name` to pass to the agent")
		fs.DurationVarP(&t.timeout, "timeout", "t", 0, "`time` limit for each action, instead of the one that the "+
			"agent advises")
		fs.BoolVarP(&t.promotable, "promotable", "p", false, "test the agent as an instance of a promotable clone")
		fs.StringVarP(&t.node, "node", "N", "", "`node` whose power status a fence agent should query")
		fs.BoolVar(&t.powerCycle, "power-cycle", false,
			"power off, power on and reboot the node given with --node; this is not a simulation")
		fs.BoolVarP(&t.verbose, "verbose", "V", false, "show the agent's output even for checks that pass")
		return cli.Execute(ctx, io, cmd, args)
	}}}
}

func (t *testRun) parse(words []string) error {
	if len(words) < 2 || words[0] != "test" {
		return exit.Errorf(exit.Usage, "usage: quorate agent test AGENT [NAME=VALUE…]")
	}
	t.spec = words[1]
	t.agent.Class, t.agent.Type, _ = strings.Cut(t.spec, ":")
	if t.agent.Class == "ocf" {
		t.agent.Provider, t.agent.Type, _ = strings.Cut(t.agent.Type, ":")
	}
	t.params = map[string]string{}
	for _, pair := range words[2:] {
		name, value, ok := strings.Cut(pair, "=")
		if !ok || name == "" {
			return exit.Errorf(exit.Usage, "%q is not a parameter: expected NAME=VALUE", pair)
		}
		t.params[name] = value
	}
	switch {
	case t.agent.Type == "":
		return exit.Errorf(exit.Usage, "%q is not an agent: expected a name such as ocf:heartbeat:nginx, systemd:nginx "+
			"or stonith:fence_ipmilan", t.spec)
	case t.timeout < 0:
		return exit.Errorf(exit.Usage, "--timeout must not be negative")
	case t.powerCycle && t.node == "":
		return exit.Errorf(exit.Usage, "--power-cycle needs --node")
	case t.node != "" && t.agent.Class != "stonith":
		return exit.Errorf(exit.Usage, "--node applies only to fence agents; other agents are tested on this machine")
	case t.promotable && t.agent.Class != "ocf":
		return exit.Errorf(exit.Usage, "--promotable applies only to OCF agents")
	}
	return nil
}

func (t *testRun) run(ctx context.Context) error {
	if err := cibsource.RequireCluster(t.io); err != nil {
		return err
	}
	table := classes.Local(t.io.Paths)
	var err error
	if t.meta, err = loadMetadata(ctx, table, t.agent); err != nil {
		return exit.Errorf(exit.NotInstalled, "%s: %v", t.spec, err)
	}
	if err := t.checkParameters(); err != nil {
		return err
	}
	if t.class, err = table.Class(t.agent.Class); err != nil {
		return err
	}
	if devices, ok := t.class.(*fence.Class); ok {
		err = t.testFenceAgent(ctx, devices)
	} else {
		err = t.testResourceAgent(ctx)
	}
	switch {
	case err != nil:
		return err
	case ctx.Err() != nil:
		return exit.Errorf(exit.Error, "%s: interrupted", t.spec)
	case t.failed > 0:
		return exit.Errorf(exit.Error, "%s failed %d of %d checks", t.spec, t.failed, t.checks)
	}
	t.io.Printf("%s passed %d checks\n", t.spec, t.checks)
	return nil
}

func loadMetadata(ctx context.Context, table *classes.Table, a lrmd.Agent) (metadata.Agent, error) {
	if why := options.Unsupported(a.Class, a.Provider, a.Type); why != "" {
		return metadata.Agent{}, errors.New(why)
	}
	text, err := table.Metadata(ctx, a)
	if err != nil {
		return metadata.Agent{}, err
	}
	return metadata.Parse([]byte(text))
}

// checkParameters rejects unknown parameter names. With a misspelled name, the agent would silently
// use its default.
func (t *testRun) checkParameters() error {
	known := []string{"OCF_CHECK_LEVEL", "trace_ra"}
	for _, p := range t.meta.Parameters {
		known = append(known, p.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(t.params)) {
		if slices.Contains(known, name) || strings.HasPrefix(name, "CRM_meta_") || strings.HasPrefix(name, "pcmk_") {
			continue
		}
		if near := nearest.Word(name, known); near != "" {
			return exit.Errorf(exit.Usage, "%s has no parameter %s; did you mean %s?", t.spec, name, near)
		}
		return exit.Errorf(exit.Usage, "%s has no parameter %s; crm ra info %[1]s lists its parameters", t.spec, name)
	}
	return nil
}
