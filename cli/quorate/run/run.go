// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package run

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/internal/paths"
)

// daemonOrder lists the daemons in start order. Each daemon's metrics port is the base port plus the
// offset given here. The controller uses the base port itself, because dashboards made for
// ha_cluster_exporter scrape that port.
var daemonOrder = []struct {
	name   string
	metric int
}{
	{"messagingd", 1}, {"cibd", 2}, {"lrmd", 3}, {"pengined", 4}, {"transitiond", 5}, {"crmd", 0},
}

// Tools returns the "quorate run" command.
func Tools() []cli.Tool {
	return []cli.Tool{{
		Name:  "run",
		Short: "run the six daemons of a node in the foreground",
		Dir:   cli.NoLink,
		Run:   runTool,
	}}
}

type options struct {
	root, libexec, metrics, level string
	only                          []string
	stopTimeout                   time.Duration
}

func runTool(ctx context.Context, io *cli.IO, args []string) int {
	var o options
	cmd := &cobra.Command{
		Use: "run", Short: "run the six daemons of a node in the foreground", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd.Context(), io) },
	}
	fs := cmd.Flags()
	fs.StringVar(&o.root, "root", io.Paths.Root, "root `directory` for all of the node's files")
	fs.StringVar(&o.libexec, "libexec", "",
		"`directory` that contains the daemons (default: this program's directory, or else ../libexec/quorate)")
	fs.StringVar(&o.metrics, "metrics", "",
		"`host:port` on which the controller serves metrics; the other daemons use the next higher port numbers")
	fs.StringVar(&o.level, "log-level", "info", "log only messages of this `level` or higher")
	fs.StringSliceVar(&o.only, "only", nil, "start only these `daemons`")
	fs.DurationVar(&o.stopTimeout, "stop-timeout", 5*time.Minute, "how long the node may take to stop its resources and shut down")
	return cli.Execute(ctx, io, cmd, args)
}

func (o *options) run(ctx context.Context, io *cli.IO) error {
	libexec, err := findDaemons(o.libexec)
	if err != nil {
		return exit.Errorf(exit.NotInstalled, "quorate run: %v", err)
	}
	if o.root != "" {
		if o.root, err = filepath.Abs(o.root); err != nil {
			return exit.Errorf(exit.Usage, "quorate run: root: %w", err)
		}
	}
	tree := paths.Tree{Root: o.root}
	if err := makeDirs(tree); err != nil {
		return exit.Errorf(exit.CantCreat, "quorate run: %w", err)
	}
	output := &logQueue{w: io.Stderr}
	defer output.flush(ctx)
	s := &supervisor{log: newPrefixer(output), stopTimeout: o.stopTimeout, runDir: tree.RunDir()}
	for _, d := range daemonOrder {
		if len(o.only) > 0 && !slices.Contains(o.only, d.name) {
			continue
		}
		args := []string{"--log-level", o.level}
		if o.root != "" {
			args = append(args, "--root", o.root)
		}
		if o.metrics != "" {
			addr, err := nextPort(o.metrics, d.metric)
			if err != nil {
				return exit.Errorf(exit.Usage, "quorate run: metrics: %w", err)
			}
			args = append(args, "--metrics", addr)
		}
		s.add(d.name, filepath.Join(libexec, d.name), args)
	}
	return s.run(ctx)
}

// makeDirs creates the state and runtime directories, including those that agents write
// to. Under systemd, systemd-tmpfiles creates them instead.
func makeDirs(p paths.Tree) error {
	for _, d := range []struct {
		path string
		mode os.FileMode
	}{
		{p.RunDir(), 0o750},
		{p.Abs("/run/resource-agents"), 0o755 | os.ModeSticky},
		{p.StateDir(), 0o700},
		{p.CIBDir(), 0o700}, // cibd opens this directory and the next to the group if ACLs are disabled
		{p.PengineDir(), 0o700},
		{p.ControllerDir(), 0o700},
		{filepath.Join(p.PacemakerDir(), "cores"), 0o750},
		{p.LogDir(), 0o750},
	} {
		if _, err := os.Stat(d.path); err == nil {
			continue
		}
		if err := os.MkdirAll(d.path, d.mode.Perm()); err != nil {
			return err
		}
		if err := os.Chmod(d.path, d.mode); err != nil {
			return err
		}
	}
	return nil
}

// findDaemons returns the directory that contains the daemons.
func findDaemons(given string) (string, error) {
	dirs := []string{given}
	if given == "" {
		exe, err := os.Executable()
		if err != nil {
			return "", err
		}
		if exe, err = filepath.EvalSymlinks(exe); err != nil {
			return "", err
		}
		here := filepath.Dir(exe)
		dirs = []string{here, filepath.Join(here, "../libexec/quorate"), "/usr/libexec/quorate"}
	}
	for _, dir := range dirs {
		if _, err := os.Stat(filepath.Join(dir, daemonOrder[0].name)); err == nil {
			return dir, nil
		}
	}
	return "", fmt.Errorf("cannot find %s in %v: specify the directory of the daemons with --libexec", daemonOrder[0].name, dirs)
}

func nextPort(base string, distance int) (string, error) {
	host, port, err := net.SplitHostPort(base)
	if err != nil {
		return "", err
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return "", fmt.Errorf("port %q: %w", port, err)
	}
	return net.JoinHostPort(host, strconv.FormatUint(n+uint64(distance), 10)), nil
}
