// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package corosync

import (
	"context"
	"errors"
	"log/slog"
	"os"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/node"
)

const corosyncUsage = `usage:
        -c     : Corosync config file path.
        -f     : Start application in foreground.
        -t     : Test configuration and exit.
        -v     : Display version, git revision and some useful information about Corosync and exit.
`

// exitConfig is corosync's exit code for an invalid configuration.
const exitConfig = 8

func runCorosync(ctx context.Context, io *cli.IO, args []string) int {
	opts, _, err := getopt("corosync", args, "c:l:ftv", nil)
	if err != nil {
		io.Errorf("%s\n%s", err, corosyncUsage)
		return exitError
	}
	file, test := io.Env("COROSYNC_MAIN_CONFIG_FILE"), false
	for _, o := range opts {
		switch o.name {
		case "c":
			file = o.arg
		case "t":
			test = true
		case "v":
			io.Printf("Corosync Cluster Engine, version '%s'\n", cli.CorosyncVersion)
			io.Printf("Copyright (c) the Quorate authors (Quorate %s)\n", cli.Release)
			return exitOK
		}
	}
	if !test {
		io.Errorf("corosync: this command does not run the daemon (messagingd); start the daemon with: systemctl start corosync\n")
		return exitError
	}
	if file == "" {
		file = io.Paths.CorosyncConf()
	}
	return testConfig(ctx, io, file)
}

// testConfig loads the file as the daemon would, and prints its warnings and errors.
func testConfig(ctx context.Context, io *cli.IO, file string) int {
	if _, err := os.Stat(file); err != nil {
		io.Errorf("Can't read file %s: %s\n", file, strerror(err))
		return exitConfig
	}
	c, err := tryConfig(ctx, io, file)
	if c != nil {
		for _, w := range c.Warnings {
			io.Errorf("warning: %s\n", w)
		}
	}
	if err == nil {
		err = errors.Join(c.Introduced(nil)...)
	}
	if err != nil {
		io.Errorf("%s\n", err)
		return exitConfig
	}
	return exitOK
}

// Obstacle checks the files that this node needs to join a cluster, such as corosync.conf and the cluster key. If
// a file is missing or invalid, Obstacle returns a text that describes the problem and how to fix it. It returns
// "" if the files are valid, or if the user has no permission to read them.
func Obstacle(ctx context.Context, io *cli.IO) string {
	file := io.Paths.CorosyncConf()
	if _, err := os.Stat(file); errors.Is(err, os.ErrNotExist) {
		return "there is no " + file + ": run 'quorate init' to create a cluster, or 'crm cluster join -c NODE' to join one"
	}
	if _, err := tryConfig(ctx, io, file); err != nil && !errors.Is(err, os.ErrPermission) {
		return err.Error() + " (after fixing this, check the configuration with 'corosync -t')"
	}
	return ""
}

// tryConfig performs the daemon's startup steps up to the point of opening sockets. It may return a
// partial configuration together with an error.
func tryConfig(ctx context.Context, io *cli.IO, file string) (*conf.Config, error) {
	hostnameFile := ""
	if io.Paths.Root != "" {
		hostnameFile = io.Paths.Abs("/etc/hostname")
	}
	m, err := node.ThisMachine(ctx, hostnameFile, io.Env("QUORATE_NODE"))
	if err != nil {
		return nil, err
	}
	s := node.Source{
		ConfPath: file, KeyPath: io.Paths.Authkey(), StateDir: io.Paths.StateDir(), Abs: io.Paths.Abs, Machine: m,
		Clock: clock.Boottime(), Log: slog.New(slog.DiscardHandler),
	}
	c, err := node.Load(s)
	if err != nil {
		return nil, err
	}
	_, err = node.Build(s, c)
	return c, err
}
