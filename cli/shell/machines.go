// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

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

	"github.com/quorate/quorate/admin/ringconf"
	"github.com/quorate/quorate/admin/setup"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/internal/ssh"
)

// A hostCommand holds the state of one command that acts on the cluster's machines. It reads the
// node list from corosync.conf, so it works while no daemon is running.
type hostCommand struct {
	setup.Cluster
	sh    *shell
	known []string // the node names in corosync.conf
	flags *pflag.FlagSet
	yes   bool
}

// hostHandler is like [hostQuery], for a command that may change a machine. Such a command is refused while the shell works on
// a CIB file or a shadow copy.
func hostHandler(run func(e *hostCommand, ctx context.Context, args []string) error) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		if err := cibsource.RequireCluster(sh.io); err != nil {
			return err
		}
		return hostQuery(run)(ctx, sh, args)
	}
}

// hostQuery turns a hostCommand method that changes nothing into a command handler. The handler creates a new hostCommand
// for each call.
func hostQuery(run func(e *hostCommand, ctx context.Context, args []string) error) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		// Ignore the error; a machine outside a cluster has no corosync.conf.
		text, _ := os.ReadFile(sh.io.Paths.CorosyncConf())
		e := &hostCommand{sh: sh, known: ringconf.Edit(string(text)).Names(), flags: pflag.NewFlagSet("", pflag.ContinueOnError)}
		e.Now = time.Now()
		e.Fleet = ssh.Fleet{Self: setup.MachineName(sh.io.Paths, text), Root: sh.io.Paths.Root}
		e.flags.SetOutput(io.Discard)
		e.flags.BoolVarP(&e.yes, "yes", "y", sh.force, "")
		return run(e, ctx, args)
	}
}

// parse parses the options and returns the remaining arguments.
func (e *hostCommand) parse(args []string) ([]string, error) {
	if err := e.flags.Parse(args); err != nil {
		return nil, fmt.Errorf("%w; --help shows the options", err)
	}
	return e.flags.Args(), nil
}

// selectNodes returns the given node names, or all cluster nodes if the list is empty.
func (e *hostCommand) selectNodes(ctx context.Context, names []string) ([]string, error) {
	if len(names) > 0 {
		return names, nil
	}
	if len(e.known) > 0 {
		return e.known, nil
	}
	c, err := e.sh.loadCluster(ctx, false)
	if err != nil {
		return nil, fmt.Errorf("specify the nodes explicitly, because %s lists no nodes and the CIB is not available: %w",
			ringconf.Path, err)
	}
	return e.sh.resolveNodes(ctx, c, []string{"--all"})
}

// otherNodes returns the given nodes except the local node.
func (e *hostCommand) otherNodes(nodes []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return n == e.Fleet.Self })
}

var errDeclined = errors.New("nothing was done; use -y to proceed without confirmation")

// askConfirmation asks a yes-or-no question and returns errDeclined if the answer is no. If there is no terminal,
// it does not ask, and uses the argument defaultYes as the answer.
func (e *hostCommand) askConfirmation(question string, defaultYes bool) error {
	ok := defaultYes
	switch sh := e.sh; {
	case sh.deny || e.yes:
		ok = !sh.deny
	case sh.ask != nil:
		ok = sh.confirm("%s", question)
	case isTerminal(sh.io.Stdin):
		sh.io.Errorf("%s (y/n)? ", question)
		var answer string
		_, _ = fmt.Fscanln(sh.io.Stdin, &answer) // an empty answer means no
		ok = strings.HasPrefix(strings.ToLower(answer), "y")
	}
	if !ok {
		return errDeclined
	}
	return nil
}

// confirmRemote asks for confirmation if any of the given nodes is not this machine.
func (e *hostCommand) confirmRemote(what string, nodes []string) error {
	if len(e.otherNodes(nodes)) == 0 {
		return nil
	}
	return e.askConfirmation(what+" on "+strings.Join(nodes, ", "), true)
}

// runOnEach runs a command on each node in turn and shows its output. A failure on one node does
// not prevent the command from running on the others.
func (e *hostCommand) runOnEach(ctx context.Context, nodes []string, argv ...string) error {
	fleet := e.Fleet
	fleet.Shell.Stderr = e.sh.io.Stderr
	var wrong []error
	for _, n := range nodes {
		if len(e.otherNodes(nodes)) > 0 {
			e.sh.info("%s: %s", n, strings.Join(argv, " "))
		}
		ctx, cancel := context.WithTimeout(ctx, setup.StopPatience)
		wrong = append(wrong, fleet.Run(ctx, n, nil, e.sh.io.Stdout, argv...))
		cancel()
	}
	return errors.Join(wrong...)
}
