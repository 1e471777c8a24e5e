// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmmon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/term"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/argv"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/cli/internal/statusview"
	"github.com/quorate/quorate/internal/value"
)

// Tools returns the crm_mon tool.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "crm_mon", Short: "show the state of the cluster", Run: Run}}
}

// options holds the parsed command line.
type options struct {
	show    statusview.Options
	request []string
	style   *output.Style
	tool    string // the name under which the tool was called, for messages

	as, to, title, stylesheet string
	once, legacyXML, cgi      bool
	simple, daemonize         bool
	pidFile, asHTML           string
	agent, recipient          string
	interval                  time.Duration
	fencing                   string
	changes                   []sectionChange
	enabledByFlags            statusview.Section // sections enabled by their own options instead of by --include
	hideHeaders, watchFencing bool
	noCurses, pending         bool
	intervalText, bans, file  string
}

// defaultInterval is the time between updates if --interval is missing or 0.
const defaultInterval = 5 * time.Second

// sectionChange is one --include or --exclude option.
type sectionChange struct {
	list    string
	exclude bool
}

// Run implements crm_mon.
func Run(ctx context.Context, io *cli.IO, args []string) int {
	if slices.Equal(args, []string{"-bD1", "2"}) { // crmsh runs "crm_mon -bD1 2&>1", which is a mistyped redirection.
		args = args[:1]
	}
	return cli.Execute(ctx, io, new(options).command(io, args), args)
}

// command returns the command that fills in o from the command line and then runs crm_mon.
func (o *options) command(io *cli.IO, args []string) *cobra.Command {
	o.tool, o.request = io.Tool, io.CommandLine(io.Tool, args)
	cmd := &cobra.Command{
		Use: io.Tool, Short: "show the state of the cluster",
		RunE: func(cmd *cobra.Command, _ []string) error {
			sys := io
			if o.file != "" {
				sys, o.once = withCIBFile(io, o.file), true
			}
			err := o.complete(cmd.Flags())
			if err == nil {
				err = o.run(cmd.Context(), sys)
			}
			if err != nil && err.Error() != "" && o.as == "json" {
				return output.Status.Fail(io.Stdout, o.request, err)
			}
			return err
		},
	}
	o.defineFlags(cmd.Flags())
	o.style = output.DeclareStyles(cmd, io, args)
	return cmd
}

func (o *options) defineFlags(fs *pflag.FlagSet) {
	output.FormatFlag(fs, &o.as, "", "console (default)", output.HTML, output.None, output.Text, output.XML)
	output.FileFlag(fs, &o.to)
	fs.BoolVar(&o.cgi, "html-cgi", false, "add CGI headers (with --output-as=html)")
	fs.StringVar(&o.stylesheet, "html-stylesheet", "", "link to a style sheet (with --output-as=html)")
	fs.StringVar(&o.title, "html-title", "Cluster Status", "title of the page (with --output-as=html)")
	fs.VarP(&sectionListFlag{o, false}, "include", "I", "additional `sections` to show")
	fs.VarP(&sectionListFlag{o, true}, "exclude", "U", "`sections` to hide")
	fs.StringVar(&o.show.Node, "node", "", "show only this `node`, or the nodes with this tag")
	fs.StringVar(&o.show.Resource, "resource", "", "show only this `resource`, or the resources with this tag")
	fs.BoolVarP(&o.show.ByNode, "group-by-node", "n", false, "group resources by node")
	fs.BoolVarP(&o.show.Inactive, "inactive", "r", false, "show inactive resources")
	o.sectionFlag(fs, "failcounts", "f", statusview.SecFailcounts, "show fail counts")
	o.sectionFlag(fs, "operations", "o", statusview.SecOperations, "show the operation history")
	fs.BoolVarP(&o.show.Timing, "timing-details", "t", false, "show the operation history with timing details")
	o.sectionFlag(fs, "tickets", "c", statusview.SecTickets, "show cluster tickets")
	fs.StringVarP(&o.fencing, "fence-history", "m", "1",
		"how much fencing history to show: 0 shows none, 1 shows failed and pending actions, 2 adds successful actions, "+
			"and 3 adds repeated actions")
	argv.OptionalValue(fs.Lookup("fence-history"), "2")
	fs.StringVarP(&o.bans, "neg-locations", "L", "",
		"show negative location constraints, optionally only those whose ID starts with `prefix`")
	argv.OptionalValue(fs.Lookup("neg-locations"), anyBan)
	o.sectionFlag(fs, "show-node-attributes", "A", statusview.SecAttributes, "show node attributes")
	fs.BoolVarP(&o.hideHeaders, "hide-headers", "D", false, "hide the summary")
	fs.BoolVarP(&o.show.Detail, "show-detail", "R", false, "show node IDs and individual clone instances")
	fs.BoolVar(&o.show.Descriptions, "show-description", false, "show the descriptions of resources")
	fs.BoolVarP(&o.show.Brief, "brief", "b", false, "show resources in a brief format")
	fs.BoolVarP(&o.simple, "simple-status", "s", false, "show the status as one line, for Nagios")
	fs.StringVarP(&o.intervalText, "interval", "i", defaultInterval.String(),
		"`time` between updates of the display when the cluster does not change")
	fs.BoolVarP(&o.once, "one-shot", "1", false, "show the state once and exit")
	fs.BoolVarP(&o.daemonize, "daemonize", "d", false, "run in the background (needs --output-to or --external-agent)")
	fs.StringVarP(&o.pidFile, "pid-file", "p", "/tmp/ClusterMon.pid", "with --daemonize, write the process ID to this `file`")
	fs.StringVarP(&o.agent, "external-agent", "E", "", "`program` to run for each operation result and fencing event")
	fs.StringVarP(&o.recipient, "external-recipient", "e", "",
		"`text` to pass to the external agent in CRM_notify_recipient")
	fs.BoolVarP(&o.watchFencing, "watch-fencing", "W", false, "accepted for compatibility; the external agent always gets fencing events")
	fs.StringVarP(&o.asHTML, "as-html", "h", "", "write the state to an HTML `file`; deprecated")
	fs.BoolVarP(&o.legacyXML, "as-xml", "X", false, "write the legacy XML format; deprecated")
	fs.BoolVarP(&o.noCurses, "disable-ncurses", "N", false, "disable the interactive screen; deprecated")
	fs.BoolP("web-cgi", "w", false, "write HTML with CGI headers; deprecated")
	fs.CountP("verbose", "V", "accepted for compatibility")
	fs.BoolVarP(&o.show.Quiet, "quiet", "Q", false, "show less output")
	fs.BoolVarP(&o.pending, "pending", "j", false, "accepted for compatibility; pending operations are always shown")
	fs.StringVarP(&o.file, "xml-file", "x", "", "read the CIB from this `file` instead of the cluster")
	_ = fs.MarkHidden("pending")
}

// withCIBFile returns a copy of sys whose environment makes the tool read the CIB from path.
func withCIBFile(sys *cli.IO, path string) *cli.IO {
	out := *sys
	out.Env = func(name string) string {
		switch name {
		case "CIB_file":
			return path
		case "CIB_shadow":
			return ""
		}
		return sys.Env(name)
	}
	return &out
}

const anyBan = "\x00"

// sectionFlag defines a boolean flag that enables a section.
func (o *options) sectionFlag(fs *pflag.FlagSet, name, short string, s statusview.Section, usage string) {
	f := fs.VarPF(&sectionSwitch{o, s}, name, short, usage)
	f.NoOptDefVal = "true"
}

type sectionSwitch struct {
	o *options
	s statusview.Section
}

func (f *sectionSwitch) String() string { return "false" }
func (f *sectionSwitch) Type() string   { return "bool" }
func (f *sectionSwitch) Set(v string) error {
	if v == "true" {
		f.o.enabledByFlags |= f.s
	}
	return nil
}

// A sectionListFlag implements --include or --exclude. It records each use of the option in
// command-line order.
type sectionListFlag struct {
	o       *options
	exclude bool
}

func (c *sectionListFlag) String() string { return "" }
func (c *sectionListFlag) Type() string   { return "string" }
func (c *sectionListFlag) Set(v string) error {
	c.o.changes = append(c.o.changes, sectionChange{v, c.exclude})
	return nil
}

// complete validates the flags and derives the remaining options from them.
func (o *options) complete(fs *pflag.FlagSet) error {
	if on, _ := fs.GetBool("web-cgi"); on || strings.HasSuffix(o.tool, ".cgi") {
		o.as, o.cgi, o.once = "html", true, true
	}
	if o.asHTML != "" {
		o.as, o.to = "html", o.asHTML
	}
	if o.legacyXML {
		o.as = "xml"
	}
	switch o.as {
	case "xml":
		o.legacyXML = o.legacyXML || o.style.Legacy
		o.once = o.once || o.to == "" || o.to == "-"
	case "json":
		o.once = o.once || o.to == "" || o.to == "-"
		if o.simple {
			return exit.Errorf(exit.Usage, "%s: --simple-status has no JSON output; use quorate check instead", o.tool)
		}
	case "", "console", "text", "html", "none":
	default:
		return exit.Errorf(exit.Usage, "%s: Invalid output format: %s", o.tool, o.as)
	}
	if o.simple {
		o.once = true
	}
	d, ok := value.Duration(o.intervalText)
	if !ok {
		return exit.Errorf(exit.Usage, "%s: Invalid value for -i: %s", o.tool, o.intervalText)
	}
	o.interval = cmp.Or(d, defaultInterval)
	if o.agent != "" {
		if err := o.findAgent(); err != nil {
			return err
		}
	}
	return o.selectSections(fs.Changed("neg-locations"))
}

// selectSections determines which sections are shown.
func (o *options) selectSections(bans bool) error {
	def := statusview.SecDefault
	if o.isStructured() {
		def = statusview.SecAll
	}
	s := def
	for _, c := range o.changes {
		if c.exclude {
			if err := s.Exclude(c.list); err != nil {
				return exit.Errorf(exit.Usage, "%s: %v", o.tool, err)
			}
			continue
		}
		prefix, err := s.Include(c.list, def)
		if err != nil {
			return exit.Errorf(exit.Usage, "%s: %v", o.tool, err)
		}
		o.show.BanPrefix = prefix
	}
	if !o.isStructured() && !o.isIncluded("options") && !o.isIncluded("summary") {
		s &^= statusview.SecOptions // as in Pacemaker, --include=all does not add the cluster options to text output
	}
	s |= o.enabledByFlags
	if o.show.Timing {
		s |= statusview.SecOperations
	}
	if bans {
		s |= statusview.SecBans
		if o.bans != anyBan {
			o.show.BanPrefix = o.bans
		}
	}
	if o.hideHeaders {
		s &^= statusview.SecSummary
	}
	if !o.isStructured() {
		switch o.fencing {
		case "0":
			s &^= statusview.SecFencing
		case "1":
		case "2":
			s |= statusview.SecFencing
		case "3":
			s |= statusview.SecFencing
			o.show.FullFencing = true
		default:
			return exit.Errorf(exit.Usage, "%s: Fence history must be 0-3", o.tool)
		}
	}
	o.show.FullFencing = o.show.FullFencing || o.isStructured()
	o.show.Sections = s
	return nil
}

// isStructured reports whether the output is meant for programs.
func (o *options) isStructured() bool { return o.as == "xml" || o.as == "json" }

// writeResult writes a result as XML or as JSON.
func (o *options) writeResult(w io.Writer, res output.Result) error {
	if o.as == "json" {
		return output.Status.Write(w, res)
	}
	return res.Write(w)
}

// isIncluded reports whether --include named a section explicitly.
func (o *options) isIncluded(name string) bool {
	return slices.ContainsFunc(o.changes, func(c sectionChange) bool {
		return !c.exclude && slices.Contains(strings.Split(c.list, ","), name)
	})
}

// run shows the status once or continuously.
func (o *options) run(ctx context.Context, io *cli.IO) error {
	if o.daemonize && io.Env(backgroundVariable) == "" {
		return o.startInBackground(io)
	}
	if o.once {
		return o.oneShot(ctx, io)
	}
	if o.agent != "" {
		stop, err := o.startNotifier(ctx, io)
		if err != nil {
			return o.fail(io, err)
		}
		defer stop()
	}
	if o.isInteractive(io) {
		return o.runScreen(ctx, io)
	}
	return o.followStatus(ctx, io, func(v *statusview.View, err error) error {
		if o.daemonize && (err != nil || o.to == "") {
			return nil // a background process cannot show output or errors, so just keep running
		}
		return o.emit(io, v, err)
	})
}

// isInteractive reports whether to use the interactive screen.
func (o *options) isInteractive(io *cli.IO) bool {
	if o.noCurses || o.daemonize || o.as != "" && o.as != "console" || o.to != "" || o.cgi {
		return false
	}
	f, ok := io.Stdout.(*os.File)
	return ok && term.IsTerminal(int(f.Fd())) && io.Env("TERM") != "" && io.Env("TERM") != "dumb"
}

func (o *options) oneShot(ctx context.Context, io *cli.IO) error {
	src, err := open(io)
	if err != nil {
		return o.emit(io, nil, err)
	}
	defer src.close()
	v, err := src.view(ctx, o.show)
	if humanReadable := !o.simple && !o.isStructured() && o.as != "html"; humanReadable {
		if text := src.whyNotInCluster(ctx, io, v, err); text != "" {
			defer io.Errorf("hint: %s\n", text)
		}
	}
	return o.emit(io, v, err)
}

// emit writes the status once, or the error, in the selected output format.
func (o *options) emit(io *cli.IO, v *statusview.View, err error) error {
	if err != nil {
		return o.fail(io, err)
	}
	w, done, err := o.destination(io)
	if err != nil {
		return err
	}
	switch {
	case o.simple:
		err = writeSimpleStatus(w, v)
	case o.legacyXML:
		err = writeLegacyXML(w, v.XML())
	case o.isStructured():
		err = o.writeResult(w, output.Result{Request: o.request, Body: v.XML()})
	case o.as == "none":
	case o.as == "html":
		if o.cgi {
			fmt.Fprint(w, "Content-Type: text/html\n\n")
		}
		v.HTML(w, o.title, o.stylesheet)
	default:
		v.Text(w)
	}
	return errors.Join(err, done())
}

// fail reports an error from fetching the status.
func (o *options) fail(stdio *cli.IO, err error) error {
	code, lines := describeError(o.tool, o.simple, err)
	switch {
	case o.legacyXML:
		if werr := writeLegacyXML(stdio.Stdout, nil); werr != nil {
			return werr
		}
		stdio.Errorf("%s\n", code)
	case o.isStructured():
		if werr := o.writeResult(stdio.Stdout, output.Result{Request: o.request, Code: code, Errors: lines}); werr != nil {
			return werr
		}
		return exit.Silent(code)
	}
	if o.simple {
		code = exit.InvalidParam // exit code 2 means "critical" to Nagios
	}
	return &exit.ErrorCode{Code: code, Msg: strings.Join(lines, "\n"), Err: err}
}

// destination returns the writer for the output, and a function to call when the output is complete.
func (o *options) destination(stdio *cli.IO) (io.Writer, func() error, error) {
	if o.to == "" || o.to == "-" {
		return stdio.Stdout, func() error { return nil }, nil
	}
	f := &atomicFileWriter{path: o.to}
	return f, f.commit, nil
}
