// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"github.com/quorate/quorate/cli/remote"
)

// unit is what starts and stops the whole stack on a node.
const unit = "quorate.target"

// operatingLevels returns the top-level commands that work on the machines of the cluster.
func operatingLevels() []command {
	return []command{
		{name: "cluster", short: "the cluster's services on its nodes", level: clusterLevel},
		{name: "corosync", short: "the ring: configuration and state", level: corosyncLevel},
		{name: "report", usage: "[-f FROM] [-t TO] [DEST]", short: "collect what explains a trouble, from all nodes", run: passOn("crm_report")},
	}
}

func clusterLevel() *level {
	l := &level{name: "cluster", short: "the cluster's services on its nodes", commands: []command{
		{name: "status", usage: "[NODE…|--all]", short: "show the state of the services", run: services("status", "--no-pager", "--lines=0")},
		{name: "run", usage: "COMMAND [NODE…]", short: "run a command on nodes", run: runEverywhere},
	}}
	for _, c := range [][2]string{
		{"start", "start the cluster on this node, or on others"},
		{"stop", "stop it; resources move away first"},
		{"restart", "stop it and start it again"},
		{"enable", "have it start at boot"},
		{"disable", "have it not start at boot"},
	} {
		l.commands = append(l.commands, command{name: c[0], usage: "[NODE…|--all]", short: c[1], run: services(c[0])})
	}
	return l
}

// services makes a command that has systemd do something with the stack.
func services(verb string, flags ...string) func(context.Context, *shell, []string) error {
	return func(ctx context.Context, sh *shell, args []string) error {
		return sh.onNodes(ctx, args, append(append([]string{"systemctl", verb}, flags...), unit)...)
	}
}

// onNodes runs a command on nodes, one after the other: here where none is named, on others
// by ssh. A node that fails does not keep the command from the rest.
func (sh *shell) onNodes(ctx context.Context, args []string, argv ...string) error {
	local := func() error {
		cmd := exec.CommandContext(ctx, argv[0], argv[1:]...) //nolint:gosec // what the administrator asks for
		cmd.Stdout, cmd.Stderr = sh.io.Stdout, sh.io.Stderr
		return cmd.Run()
	}
	if len(args) == 0 {
		return local()
	}
	nodes := args
	if slices.Contains(args, "--all") {
		c, err := sh.cluster(ctx, false)
		if err != nil {
			return err
		}
		if nodes, err = sh.nodes(ctx, c, args); err != nil {
			return err
		}
	}
	here, _ := sh.localNode(ctx) //nolint:errcheck // without the daemon all nodes are reached alike
	var wrong []error
	for _, n := range nodes {
		sh.info("%s: %s", n, strings.Join(argv, " "))
		err := error(nil)
		if n == here {
			err = local()
		} else {
			err = remote.Shell{}.Run(ctx, n, nil, sh.io.Stdout, argv...)
		}
		if err != nil {
			wrong = append(wrong, fmt.Errorf("%s: %w", n, err))
		}
	}
	return errors.Join(wrong...)
}

func runEverywhere(ctx context.Context, sh *shell, args []string) error {
	if len(args) == 0 {
		return errors.New("cluster.run: expected a command: run COMMAND [NODE…]")
	}
	nodes := args[1:]
	if len(nodes) == 0 {
		nodes = []string{"--all"}
	}
	return sh.onNodes(ctx, nodes, "sh", "-c", args[0])
}

func corosyncLevel() *level {
	return &level{name: "corosync", short: "the ring: configuration and state", commands: []command{
		{name: "status", usage: "[ring|quorum|qdevice]", short: "show the links, the votes or the arbitrator", run: ringStatus},
		{name: "show", short: "show corosync.conf", run: func(ctx context.Context, sh *shell, _ []string) error {
			return sh.onNodes(ctx, nil, "cat", sh.io.Paths.Abs("/etc/corosync/corosync.conf"))
		}},
		{name: "get", usage: "KEY", short: "show a value that is in effect, such as totem.token", run: ringValue},
		{name: "reload", short: "read corosync.conf again on all nodes", run: passOn("corosync-cfgtool", "-R")},
	}}
}

func ringValue(ctx context.Context, sh *shell, args []string) error {
	if len(args) != 1 {
		return errors.New("corosync.get: expected a key, such as totem.token")
	}
	key := args[0]
	if strings.HasPrefix(key, "totem.") { // where what is in effect stands, set or not
		key = "runtime.config." + key
	}
	return sh.tool(ctx, "corosync-cmapctl", "-g", key)
}

func ringStatus(ctx context.Context, sh *shell, args []string) error {
	switch strings.Join(args, " ") {
	case "", "ring":
		return sh.tool(ctx, "corosync-cfgtool", "-s")
	case "quorum":
		return sh.tool(ctx, "corosync-quorumtool", "-s")
	case "qdevice":
		return sh.tool(ctx, "corosync-qdevice-tool", "-s")
	}
	return errors.New("corosync.status: expected ring, quorum or qdevice")
}
