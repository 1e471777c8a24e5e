// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package adopt

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/admin/ringconf"
	"github.com/quorate/quorate/admin/setup"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/internal/ssh"
)

const short = "migrate a running cluster from corosync and Pacemaker to Quorate, or back"

type options struct{ back, check, yes bool }

// Tools returns the "quorate adopt" command.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "adopt", Short: short, Dir: cli.NoLink, Run: run}}
}

func run(ctx context.Context, io *cli.IO, args []string) int {
	var o options
	cmd := &cobra.Command{
		Use:   "adopt [NODE…]",
		Short: short,
		Args:  cobra.ArbitraryArgs,
		RunE: func(_ *cobra.Command, nodes []string) error {
			if err := cibsource.RequireCluster(io); err != nil {
				return err
			}
			j, err := o.newJob(io, nodes)
			if err == nil {
				err = o.execute(ctx, io, j)
			}
			if err != nil {
				return exit.Errorf(exit.Error, "quorate adopt: %w", err)
			}
			return nil
		},
	}
	fs := cmd.Flags()
	fs.BoolVarP(&o.check, "check", "n", false,
		"show what blocks the migration, what would differ and the steps to take, but change nothing")
	fs.BoolVarP(&o.back, "back", "b", false, "migrate from Quorate back to corosync and Pacemaker")
	fs.BoolVarP(&o.yes, "yes", "y", false, "do not ask for confirmation")
	return cli.Execute(ctx, io, cmd, args)
}

func (o options) newJob(io *cli.IO, chosen []string) (*job, error) {
	if io.Paths.Root != "" || os.Geteuid() != 0 {
		return nil, errors.New("this command makes system-wide changes: run it as root, without QUORATE_ROOT")
	}
	text, err := os.ReadFile(io.Paths.CorosyncConf())
	if err != nil {
		return nil, fmt.Errorf("%w: run this command on a node of the cluster", err)
	}
	conf, self := ringconf.Edit(string(text)), setup.MachineName(io.Paths, text)
	j := &job{fleet: ssh.Fleet{Self: self}, from: stackPacemaker, to: stackQuorate, nodes: conf.Names()}
	if o.back {
		j.from, j.to = stackQuorate, stackPacemaker
	}
	if unknown := without(append([]string{self}, chosen...), j.nodes); len(unknown) > 0 {
		return nil, errors.Join(conf.Err(), fmt.Errorf("the nodelist in %s does not contain node %s; its nodes are: %s",
			io.Paths.CorosyncConf(), unknown[0], strings.Join(j.nodes, " ")))
	}
	j.chosen = slices.Compact(slices.Sorted(slices.Values(chosen)))
	if len(chosen) == 0 {
		j.chosen = j.nodes
	}
	j.readRingConfig(conf)
	j.program, err = os.Executable()
	return j, err
}

func (o options) execute(ctx context.Context, io *cli.IO, j *job) error {
	if err := j.inspectNodes(ctx); err != nil {
		return err
	}
	if j.before == nil {
		io.Printf("All nodes already have %s.\n", j.to)
		return nil
	}
	if j.resumed {
		io.Printf("An earlier migration is not complete. This run continues from the nodes' current state.\n")
	}
	printList(io, "Differences after the migration", j.remarks)
	printList(io, "Problems that prevent the migration", j.obstacles)
	if len(j.obstacles) > 0 {
		return errors.New("nothing was changed")
	}
	steps := j.plan()
	if o.check || !o.yes {
		printList(io, "Steps", steps)
		if o.check {
			return nil
		}
		answer, _ := io.Ask(ctx, "The cluster will not recover from failures until all nodes are migrated. Go ahead? [y/N] ")
		if !slices.Contains([]string{"y", "yes"}, strings.ToLower(answer)) {
			return errors.New("nothing was changed; use --yes to skip the confirmation")
		}
	}
	for _, s := range steps {
		io.Printf("%s\n", s)
		if err := s.run(ctx); err != nil {
			return fmt.Errorf("%w\n"+
				"The services were not stopped, but they might be unmonitored now. Run 'quorate adopt' to finish "+
				"switching to Quorate, or 'quorate adopt --back' to return to Pacemaker", err)
		}
	}
	printList(io, "Warnings", j.warnings)
	switch rest := j.remainingNodes(); {
	case j.outcome != nil:
		return fmt.Errorf("all nodes run %s, but %w", j.to, j.outcome)
	case len(rest) > 0:
		io.Printf("The cluster will not recover from failures until these nodes are migrated too: %s\n", strings.Join(rest, " "))
	case j.before.Maintenance:
		io.Printf("All nodes run %s. Maintenance mode was on before, and stays on.\n", j.to)
	default:
		io.Printf("All nodes run %s, which manages the services.\n", j.to)
	}
	return nil
}

func printList[T any](io *cli.IO, title string, items []T) {
	if len(items) > 0 {
		io.Printf("%s:\n", title)
	}
	for _, item := range items {
		io.Printf("  * %v\n", item)
	}
}
