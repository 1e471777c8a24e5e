// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/quorate/quorate/cli/crm/ringconf"
	"github.com/quorate/quorate/cli/crm/setup"
	"github.com/quorate/quorate/cli/remote"
)

// An errand is one command that works on the cluster's machines. It knows them from
// corosync.conf, and so needs no daemon.
type errand struct {
	setup.Cluster
	sh    *shell
	known []string // the node list
	flags *pflag.FlagSet
	yes   bool
}

// onMachines makes a command of an errand.
func onMachines(run func(e *errand, ctx context.Context, args []string) error) func(context.Context, *shell, []string) error {
	return func(ctx context.Context, sh *shell, args []string) error {
		text, _ := os.ReadFile(sh.io.Paths.CorosyncConf()) // a machine that is no node yet has none
		e := &errand{sh: sh, known: ringconf.Edit(string(text)).Names(), flags: pflag.NewFlagSet("", pflag.ContinueOnError)}
		e.Now = time.Now()
		e.Fleet = remote.Fleet{Self: setup.MachineName(sh.io.Paths, text), Root: sh.io.Paths.Root}
		e.flags.SetOutput(io.Discard)
		e.flags.BoolVarP(&e.yes, "yes", "y", sh.force, "")
		return run(e, ctx, args)
	}
}

// parse reads the options and returns the other words.
func (e *errand) parse(args []string) ([]string, error) {
	if err := e.flags.Parse(args); err != nil {
		return nil, fmt.Errorf("%w; --help shows the options", err)
	}
	return e.flags.Args(), nil
}

// chosen returns the named nodes, or all if none is named.
func (e *errand) chosen(ctx context.Context, names []string) ([]string, error) {
	if len(names) > 0 {
		return names, nil
	}
	if len(e.known) > 0 {
		return e.known, nil
	}
	c, err := e.sh.cluster(ctx, false)
	if err != nil {
		return nil, fmt.Errorf("name the nodes: %s lists none, and: %w", ringconf.Path, err)
	}
	return e.sh.nodes(ctx, c, []string{"--all"})
}

// others returns nodes without this one.
func (e *errand) others(nodes []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return n == e.Fleet.Self })
}

var errDeclined = errors.New("nothing was done; -y goes ahead without asking")

// agree asks whoever sits at a terminal. Without one the answer is unattended.
func (e *errand) agree(question string, unattended bool) error {
	ok := unattended
	switch sh := e.sh; {
	case sh.deny || e.yes:
		ok = !sh.deny
	case sh.ask != nil:
		ok = sh.confirm("%s", question)
	case isTerminal(sh.io.Stdin):
		sh.io.Errorf("%s (y/n)? ", question)
		var answer string
		_, _ = fmt.Fscanln(sh.io.Stdin, &answer) // no answer is no
		ok = strings.HasPrefix(strings.ToLower(answer), "y")
	}
	if !ok {
		return errDeclined
	}
	return nil
}

// mayTouch asks before something is done to other machines than this one.
func (e *errand) mayTouch(what string, nodes []string) error {
	if len(e.others(nodes)) == 0 {
		return nil
	}
	return e.agree(what+" on "+strings.Join(nodes, ", "), true)
}

// inTurn runs a command on one node after the other and shows its output. A node that
// fails does not keep the command from the rest.
func (e *errand) inTurn(ctx context.Context, nodes []string, argv ...string) error {
	fleet := e.Fleet
	fleet.Shell.Stderr = e.sh.io.Stderr
	var wrong []error
	for _, n := range nodes {
		if len(e.others(nodes)) > 0 {
			e.sh.info("%s: %s", n, strings.Join(argv, " "))
		}
		ctx, cancel := context.WithTimeout(ctx, setup.StopPatience)
		wrong = append(wrong, fleet.Run(ctx, n, nil, e.sh.io.Stdout, argv...))
		cancel()
	}
	return errors.Join(wrong...)
}
