// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package initcluster

import (
	"cmp"
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

const (
	short       = "create a cluster from this machine and other hosts, start it, and show its status"
	defaultName = "hacluster"
)

// A Finder returns the tool with the given name.
type Finder func(name string) (cli.Tool, bool)

type options struct {
	name              string
	nodes, interfaces []string
	yes               bool
}

// Tools returns the "quorate init" command.
func Tools(find Finder) []cli.Tool {
	return []cli.Tool{{Name: "init", Short: short, Dir: cli.NoLink, Run: func(ctx context.Context, io *cli.IO, args []string) int {
		var o options
		cmd := &cobra.Command{
			Use: "init [HOST…]", Short: short, Args: cobra.ArbitraryArgs,
			RunE: func(_ *cobra.Command, hosts []string) error {
				o.nodes = append(o.nodes, hosts...)
				return o.run(ctx, io, find)
			},
		}
		fs := cmd.Flags()
		fs.StringVarP(&o.name, "name", "n", "", "`name` of the cluster")
		fs.StringArrayVarP(&o.nodes, "node", "N", nil, "another `host` to include; root must be able to reach it by ssh")
		fs.StringArrayVarP(&o.interfaces, "interface", "i", nil,
			"network `interface` or address to use for a cluster link (default: the interface of the default route)")
		fs.BoolVarP(&o.yes, "yes", "y", false, "do not ask any questions")
		return cli.Execute(ctx, io, cmd, args)
	}}}
}

func (o *options) run(ctx context.Context, io *cli.IO, find Finder) error {
	setUp := []string{"crm", "cluster", "init"}
	if o.yes {
		setUp = append(setUp, "--yes")
	} else if err := o.askForMissingSettings(ctx, io); err != nil {
		return err
	}
	if o.name != "" {
		setUp = append(setUp, "--name="+o.name)
	}
	for _, n := range o.nodes {
		setUp = append(setUp, "--node="+n)
	}
	for _, i := range o.interfaces {
		setUp = append(setUp, "--interface="+i)
	}
	for _, line := range [][]string{setUp, {"crm_mon", "--one-shot"}} {
		tool, ok := find(line[0])
		if !ok {
			return exit.Errorf(exit.Error, "quorate init: this program does not include the tool %s", line[0])
		}
		if code := tool.Run(ctx, io, line[1:]); code != 0 {
			return exit.Silent(exit.Code(code))
		}
	}
	return nil
}

// askForMissingSettings asks for the settings that the command line does not give.
func (o *options) askForMissingSettings(ctx context.Context, io *cli.IO) error {
	if o.name == "" {
		name, err := ask(ctx, io, "Name of the cluster ["+defaultName+"]: ")
		if err != nil {
			return err
		}
		o.name = cmp.Or(name, defaultName)
	}
	if len(o.nodes) > 0 {
		return nil
	}
	hosts, err := ask(ctx, io, "Host names of the other machines, for ssh [none]: ")
	o.nodes = strings.Fields(strings.ReplaceAll(hosts, ",", " "))
	return err
}

func ask(ctx context.Context, io *cli.IO, question string) (string, error) {
	if line, ok := io.Ask(ctx, question); ok {
		return line, nil
	}
	return "", exit.Errorf(exit.Usage, "\nquorate init: no answer was given, so nothing was changed; use --yes to skip the questions")
}
