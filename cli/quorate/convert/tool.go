// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package convert

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/quorate/convert/cman"
	"github.com/quorate/quorate/cli/quorate/convert/heartbeat"
	"github.com/quorate/quorate/cli/quorate/convert/plan"
)

const short = "convert a heartbeat or cman configuration"

// Tools returns the "quorate convert" command.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "convert", Short: short, Dir: cli.NoLink, Run: run}}
}

// A conversion holds the state of one run of the tool.
type conversion struct {
	io                   *cli.IO
	stack, from, out     string
	apply, atStart, ping bool
}

func run(ctx context.Context, io *cli.IO, args []string) int {
	c := conversion{io: io}
	cmd := &cobra.Command{
		Use: "convert heartbeat|cman", Short: short,
		RunE: func(cmd *cobra.Command, args []string) error {
			dirs := map[string]string{"heartbeat": "/etc/ha.d", "cman": "/etc/cluster"}
			if len(args) != 1 || dirs[args[0]] == "" {
				return exit.Errorf(exit.Usage, "quorate convert: specify what to convert: heartbeat or cman")
			}
			c.stack, c.from = args[0], cmp.Or(c.from, io.Paths.Abs(dirs[args[0]]))
			if err := c.run(cmd.Context()); err != nil {
				return exit.Errorf(exit.Error, "quorate convert: %w", err)
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&c.from, "from", "", "Read the files from `DIR` instead of /etc/ha.d or /etc/cluster")
	f.StringVar(&c.out, "out", "", "Write corosync.conf, cib.xml and authkey into `DIR`")
	f.BoolVar(&c.apply, "apply", false, "Install the result on this node, and save the replaced files in /var/backups")
	f.BoolVar(&c.atStart, "at-start", false, "If there is no corosync.conf, act like --apply; otherwise, "+
		"only warn if the original files have changed since the conversion")
	f.BoolVar(&c.ping, "ping", false, "Move services when heartbeat's ping nodes become unreachable, "+
		"even if ipfail is not configured")
	return cli.Execute(ctx, io, cmd, args)
}

func (c *conversion) run(ctx context.Context) error {
	if err := cibsource.RequireCluster(c.io); err != nil && (c.apply || c.atStart) {
		return err
	}
	if c.atStart {
		if done, err := c.isConfigured(); done || err != nil {
			return err
		}
	}
	p, err := c.convert(ctx)
	if err != nil {
		return err
	}
	if p.Refused() {
		c.printMessages(p)
		return fmt.Errorf("the files in %s cannot be converted; nothing was written", c.from)
	}
	c.io.Printf("%s", p.Summary())
	c.printMessages(p)
	ring, ringErr := p.Corosync()
	cib, cibErr := p.CIB(true)
	if err := errors.Join(ringErr, cibErr); err != nil {
		return err
	}
	if c.out != "" {
		if err := c.write(p, ring, document.Format(cib)); err != nil {
			return err
		}
	}
	if c.apply || c.atStart {
		return c.install(ctx, p, ring)
	}
	if c.out == "" {
		c.io.Printf("\n==> corosync.conf <==\n%s\n==> cib.xml <==\n%s\n"+
			"Nothing was changed; use --apply to install this configuration.\n", ring, document.Format(cib))
	}
	return nil
}

func (c *conversion) convert(ctx context.Context) (*plan.Plan, error) {
	if c.stack == "cman" {
		return cman.Convert(os.DirFS(c.from)), nil
	}
	in, err := inspectMachine(ctx, c.io)
	if err != nil {
		return nil, err
	}
	in.Dir, in.Ping = os.DirFS(c.from), c.ping
	return heartbeat.Convert(in), nil
}

// printMessages prints each message once, sorted by file and line.
func (c *conversion) printMessages(p *plan.Plan) {
	slices.SortFunc(p.Messages, func(a, b plan.Message) int {
		return cmp.Or(cmp.Compare(a.At.File, b.At.File), a.At.Line-b.At.Line, cmp.Compare(a.Text, b.Text))
	})
	for _, m := range slices.Compact(p.Messages) {
		c.io.Errorf("%s\n", m)
	}
}

func (c *conversion) write(p *plan.Plan, ring, cib []byte) error {
	key, err := keyFile(p, filepath.Join(c.out, "authkey"))
	if err != nil {
		return err
	}
	files := []file{key, {filepath.Join(c.out, "corosync.conf"), ring, 0o644}, {filepath.Join(c.out, "cib.xml"), cib, 0o600}}
	if err := replaceFiles(files, func() error { return nil }); err != nil {
		return err
	}
	c.io.Printf("Wrote corosync.conf, cib.xml and authkey into %s\n", c.out)
	return nil
}
