// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package iso8601

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/internal/iso8601"
)

// Tools returns the iso8601 tool.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "iso8601", Short: "show how dates and durations are interpreted", Run: Run}}
}

// options holds the parsed command line.
type options struct {
	timeFormat
	start                            string // "now" or "date", whichever of these options came last; "" if there is none
	date, duration, period, expected string
	given                            func(option string) bool
	out                              *output.Report
	zone                             *time.Location
	clock                            time.Time
}

// Run is the entry point of iso8601.
func Run(ctx context.Context, io *cli.IO, args []string) int {
	o := &options{
		out: output.NewReport("iso8601", args), clock: time.Now(),
		zone: time.Local, //nolint:gosmopolitan // the user enters dates in local time
	}
	cmd := &cobra.Command{
		Use: "iso8601", Short: "display and parse ISO 8601 dates, times, durations and intervals",
		RunE: func(*cobra.Command, []string) error { return o.out.Run(io, o.run) },
	}
	o.flags(cmd.Flags())
	o.given = cmd.Flags().Changed
	o.out.Declare(cmd, io)
	return cli.Execute(ctx, io, cmd, args)
}

func (o *options) flags(fs *pflag.FlagSet) {
	cli.AddVerb(fs, &o.start, nil, "now", "n", false, "Show the current time")
	cli.AddVerb(fs, &o.start, &o.date, "date", "d", true,
		"Parse this `date`, such as '2019-09-24 00:30:00+01:00', 2019-040 or 2019-W07-1")
	fs.StringVarP(&o.period, "period", "p", "", "Parse this `interval`, such as 2005-040/2005-043 or 2005-040/P3D")
	fs.StringVarP(&o.duration, "duration", "D", "", "Parse this `duration`, such as P1M; if a start date is given, also show the end date")
	fs.StringVarP(&o.expected, "expected", "E", "", "Fail unless the resulting date (with --duration, "+
		"the end date) matches this `text`")
	fs.BoolVarP(&o.seconds, "seconds", "s", false, "Show times as seconds since the beginning of year 1")
	fs.BoolVarP(&o.epoch, "epoch", "S", false, "Show times as seconds since 1970")
	fs.BoolVarP(&o.local, "local", "L", false, "Show times in their own time zone, not in UTC")
	fs.BoolVarP(&o.ordinal, "ordinal", "O", false, "Show dates as year and day of the year")
	fs.BoolVarP(&o.week, "week", "W", false, "Show dates as year, week and day of the week")
}

func (o *options) run() error {
	hasDate, hasDuration := o.start != "", o.given("duration")
	if !hasDate && !hasDuration && !o.given("period") {
		return exit.Errorf(exit.Usage, "nothing to show: specify --date, --duration, --period or --now")
	}
	var at time.Time
	var length iso8601.Duration
	var err error
	if hasDate {
		if at, err = o.showDate(); err != nil {
			return err
		}
	}
	if hasDuration {
		if length, err = iso8601.ParseDuration(o.duration); err != nil {
			return o.parseError("duration", o.duration, err)
		}
		o.show("Duration", "duration", formatDuration(length))
	}
	if o.given("period") {
		if err := o.showPeriod(); err != nil {
			return err
		}
	}
	if !hasDate {
		return nil
	}
	if hasDuration {
		at = length.AddTo(at)
		inZone := o.timeFormat
		inZone.local = true
		o.show("Duration ends at", "duration_ends", inZone.format(at))
	}
	if o.given("expected") && !strings.EqualFold(o.expected, o.format(at)) {
		return exit.Silent(exit.Error)
	}
	return nil
}

func (o *options) showDate() (time.Time, error) {
	if o.start == "now" || strings.EqualFold(o.date, "now") {
		o.show("Current date/time", "date", o.format(o.clock))
		return o.clock, nil
	}
	at, err := iso8601.ParseTime(o.date, o.zone, o.clock)
	if err != nil {
		return at, o.parseError("date/time", o.date, err)
	}
	o.show("Date", "date", o.format(at))
	return at, nil
}

func (o *options) showPeriod() error {
	start, end, err := iso8601.ParseInterval(o.period, o.zone, o.clock)
	if err != nil {
		return o.parseError("interval", o.period, err)
	}
	o.out.Printf("Period: %s to %s\n", o.format(start), o.format(end))
	e := document.New("period")
	document.Add(e, "start").SetText(o.format(start))
	document.Add(e, "end").SetText(o.format(end))
	o.out.Add(e)
	return nil
}

func (o *options) show(label, tag, text string) {
	o.out.Printf("%s: %s\n", label, text)
	e := document.New(tag)
	e.SetText(text)
	o.out.Add(e)
}

// parseError handles an invalid date or duration. It logs the detailed reason, and returns a short
// error such as "Invalid duration specified".
func (o *options) parseError(what, text string, reason error) error {
	o.out.Log("error", "%s", strings.TrimSuffix(reason.Error(), ": "+iso8601.ErrSyntax.Error()))
	return exit.Errorf(exit.InvalidParam, "Invalid %s specified: %s", what, text)
}
