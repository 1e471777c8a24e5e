// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package report

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/argv"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/internal/ssh"
)

// Tools returns the crm_report tool.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "crm_report", Short: "collect troubleshooting data from all nodes", Run: Run}}
}

type call struct {
	io  *cli.IO
	now time.Time
	request
	from, to        string
	nodes           []string
	patterns        []string
	noSearch        bool
	single, asIs    bool
	collect         bool
	dest            string
	rsh, user       string
	cluster, depth  string
	features, trace bool
	tests           []string // the values of --cts
	testLog         string
}

// Run is the entry point of crm_report.
func Run(ctx context.Context, io *cli.IO, args []string) int {
	c := &call{io: io, now: time.Now()}
	return cli.Execute(ctx, io, c.command(), args)
}

// Defaults holds the values that [RunForShell] uses if the user gives no option for them.
type Defaults struct {
	Lookback time.Duration // the length of the period to collect
	Dest     string        // the name of the archive, without its extension
}

// RunForShell runs crm_report with the words that a user has typed in the crm shell. It also accepts two options of
// crmsh: -E adds a log file, and -X passes options to ssh. It prints any error, and returns the exit code.
func RunForShell(ctx context.Context, io *cli.IO, d Defaults, words []string) int {
	c := &call{io: io, now: time.Now()}
	return cli.Execute(ctx, io, c.shellCommand(d), append([]string{}, words...)) // cobra replaces nil with os.Args
}

func (c *call) shellCommand(d Defaults) *cobra.Command {
	cmd := c.command()
	c.from, c.dest = c.now.Add(-d.Lookback).Format(time.RFC3339), d.Dest
	cmd.Flags().FuncP("extra-log", "E", "An additional log `file` to collect; may be repeated", func(file string) error {
		c.logs = append(c.logs, file)
		return nil
	})
	cmd.Flags().FuncP("with-ssh-options", "X", "Additional `options` for ssh", func(options string) error {
		c.rsh = ssh.Default + " " + options
		return nil
	})
	return cmd
}

func (c *call) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "crm_report [DEST]",
		Short: "create an archive of everything needed when reporting cluster problems",
		Args:  cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				c.dest = args[0]
			}
			return c.dispatch(cmd.Context())
		},
	}
	c.flags(cmd)
	return cmd
}

func (c *call) flags(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.StringVarP(&c.from, "from", "f", "",
		`Start of the period to collect (required): a time ("2026-12-24 13:05:00", 2026-12-24, 13:05) or an age (30M, 2H, 3d)`)
	fs.StringVarP(&c.to, "to", "t", "now", "End of the period to collect")
	fs.StringArrayVarP(&c.nodes, "nodes", "n", nil, "The `nodes` to collect from, if the cluster is not running "+
		"here; may be repeated")
	fs.StringArrayVar(&c.nodes, "node", nil, "Alias for --nodes")
	fs.BoolVarP(&c.single, "single-node", "S", false, "Collect from this node only")
	fs.BoolVarP(&c.quick, "quick", "Q", false, "Collect only the cluster's own log, configuration and scheduler inputs")
	fs.BoolVarP(&c.noSearch, "no-search", "M", false, "Do not look for log files")
	fs.StringArrayVarP(&c.logs, "logfile", "l", nil, "An additional log `file` to collect; may be repeated")
	fs.StringArrayVarP(&c.secrets, "sanitize", "p", nil, "Also mask variables whose names match this "+
		"regular `expression` (passw.* is always masked); may be repeated")
	fs.StringArrayVarP(&c.patterns, "pattern", "L", nil,
		"In the analysis, also list log lines that match this regular `expression`; may be repeated")
	fs.StringVarP(&c.user, "user", "u", "root", "The user to log in as on the other nodes")
	fs.StringVarP(&c.rsh, "rsh", "e", ssh.Default, "The remote shell `command` for reaching the other nodes")
	fs.BoolVarP(&c.asIs, "as-directory", "d", false, "Write the report as a directory instead of an archive")
	fs.StringVar(&c.dest, "dest", "", "The `name` of the archive (without its extension) or directory to create")
	fs.BoolVar(&c.single, "sos-mode", false, "Collect from this node only (used by sosreport)")
	fs.BoolVar(&c.collect, "collect", false, "Write this node's data to standard output as a tar archive")
	fs.BoolP("version", "v", false, "Display software version and exit")
	fs.BoolVar(&c.features, "features", false, "Display software version and features, and exit")
	fs.StringArrayVarP(&c.tests, "cts", "T", nil, "Collect the period of these `tests` of a cluster test run, such as 3 or 1-4,7")
	fs.StringVar(&c.testLog, "cts-log", "", "The log `file` of the cluster test run")
	fs.BoolVarP(&c.trace, "trace", "x", false, "")
	// Other programs pass these options. They are accepted and ignored.
	fs.StringVarP(&c.cluster, "cluster", "c", "", "")
	fs.BoolP("corosync", "C", false, "")
	fs.StringVarP(&c.depth, "max-depth", "D", "", "")
	fs.CountP("verbose", "V", "")
	fs.BoolP("hb-report", "s", false, "")
	for _, name := range []string{"node", "collect", "cluster", "corosync", "max-depth", "verbose", "hb-report", "trace"} {
		_ = fs.MarkHidden(name) // fails only for an unknown flag
	}
	argv.AllowAbbreviations(fs, "quick", "no-search", "sanitize", "pattern", "collect", "verbose", "hb-report", "trace")
}

// dispatch runs the command that the options select.
func (c *call) dispatch(ctx context.Context) error {
	if c.trace {
		c.io.Errorf("crm_report: warning: -x has no effect, because this tool is not a shell script\n")
	}
	switch {
	case c.features:
		c.io.Printf("%s-%s: %s\n", cli.PacemakerVersion, output.Build, output.Features)
		return nil
	case len(c.tests) > 0:
		return c.reportTests(ctx)
	}
	return c.run(ctx)
}

// reportTests creates one report for each test or range of tests that --cts names.
func (c *call) reportTests(ctx context.Context) error {
	if c.testLog == "" {
		return exit.Errorf(exit.Usage, "crm_report: --cts needs the log of the test run; specify it with --cts-log")
	}
	log, err := os.ReadFile(c.testLog)
	if err != nil {
		return exit.Errorf(exit.NoInput, "crm_report: %w", err)
	}
	sets := strings.Fields(strings.ReplaceAll(strings.Join(c.tests, " "), ",", " "))
	for _, set := range sets {
		period, err := testPeriod(log, set, c.now)
		if err != nil {
			return exit.Errorf(exit.Error, "crm_report: %s: %w", c.testLog, err)
		}
		one := *c
		one.from, one.to = period.from.Format(time.RFC3339), period.to.Format(time.RFC3339)
		one.logs = append(slices.Clone(c.logs), c.testLog)
		if c.dest == "" {
			one.dest = filepath.Join(cmp.Or(c.io.Env("HOME"), "."), "CTS-"+set+"-"+c.now.Format("Jan-02-2006"))
		} else if len(sets) > 1 {
			one.dest += "-" + set
		}
		if len(c.nodes) == 0 {
			one.nodes = testNodes(log)
		}
		if err := one.run(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (c *call) run(ctx context.Context) error {
	if c.from == "" {
		return exit.Errorf(exit.Error, "ERROR: Not sure what to do, no time range to extract: specify --from TIME")
	}
	var err1, err2 error
	c.span.from, err1 = ParseTime(c.from, c.now)
	c.span.to, err2 = ParseTime(c.to, c.now)
	if err := errors.Join(err1, err2); err != nil {
		return exit.Errorf(exit.Usage, "crm_report: %w", err)
	}
	if c.span.to.After(c.now) {
		c.span.to = c.now
	}
	if !c.span.from.Before(c.span.to) {
		return exit.Errorf(exit.Usage, "crm_report: the time range ends before it begins: %s to %s", c.from, c.to)
	}
	if len(c.secrets) == 0 || !c.collect {
		c.secrets = append([]string{"passw.*"}, c.secrets...)
	}
	c.search = !c.noSearch
	if c.collect {
		return collect(ctx, c.io, c.request, c.now, c.io.Stdout)
	}
	base, err := c.makeDir()
	if err != nil {
		return err
	}
	own := c.localNodeName(ctx)
	nodes := c.targetNodes(ctx, own)
	c.io.Printf("Collecting data from %s (%s to %s)\n", strings.Join(nodes, " "),
		c.span.from.Format(time.DateTime), c.span.to.Format(time.DateTime))
	if got := c.gather(ctx, base, own, nodes); got == 0 {
		return exit.Errorf(exit.Error, "crm_report: nothing was collected")
	}
	if err := analyze(base, c.patterns); err != nil {
		return exit.Errorf(exit.CantCreat, "crm_report: %w", err)
	}
	result := base
	if !c.asIs {
		if result, err = pack(base); err != nil {
			return exit.Errorf(exit.CantCreat, "crm_report: %w; the data collected so far is in %s", err, base)
		}
	}
	c.io.Printf("Collected results are available in %s\n", result)
	return nil
}

// makeDir creates the report's directory.
func (c *call) makeDir() (string, error) {
	base := c.dest
	if base == "" {
		home := c.io.Env("HOME")
		if home == "" {
			home = "."
		}
		base = filepath.Join(home, "pcmk-"+c.now.Format("Mon-02-Jan-2006"))
	}
	base, err := filepath.Abs(base)
	if err != nil {
		return "", exit.Errorf(exit.Usage, "crm_report: %w", err)
	}
	for _, there := range []string{base, base + archiveSuffix} {
		if exists(there) {
			return "", exit.Errorf(exit.Error,
				"ERROR: Output directory %s already exists, specify an alternate name with --dest", there)
		}
	}
	if err := os.MkdirAll(base, 0o700); err != nil {
		return "", exit.Errorf(exit.CantCreat, "crm_report: %w", err)
	}
	return base, nil
}

// targetNodes returns the nodes to collect from.
func (c *call) targetNodes(ctx context.Context, own string) []string {
	if c.single {
		return []string{own}
	}
	var nodes []string
	for _, n := range c.nodes {
		nodes = append(nodes, strings.Fields(n)...)
	}
	if len(nodes) > 0 {
		return nodes
	}
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	root, err := cibsource.Load(ctx, cibsource.Real(c.io))
	if err != nil {
		root = readStoredCIB(c.io.Paths.CIBDir())
	}
	for n := range document.Children(document.Section(root, "nodes"), "node") {
		if name := document.Get(n, "uname"); name != "" {
			nodes = append(nodes, name)
		}
	}
	if !slices.Contains(nodes, own) {
		nodes = append(nodes, own)
	}
	return nodes
}
