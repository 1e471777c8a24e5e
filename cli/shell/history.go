// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/cli/pacemaker/report"
	"github.com/quorate/quorate/cli/shell/timeline"
	"github.com/quorate/quorate/internal/nearest"
)

// historyLookback is the length of the period that the history of a live cluster covers by default.
const historyLookback = 12 * time.Hour

// A historyState holds the settings and data of the shell's "history" level. The settings
// persist until the shell exits.
type historyState struct {
	session  string // the name under which the settings were last saved or loaded, or ""
	source   string // the path of a report, or "" for the live cluster
	nodes    []string
	from, to time.Time // the time range; zero values select the default
	excluded []*regexp.Regexp
	loaded   *timeline.Timeline // nil until it is needed
}

// A historyView is the timeline as seen by one command, limited to the selected time range.
type historyView struct {
	*timeline.Timeline
	x  *historyState
	sh *shell
}

func (x *historyState) level() *level {
	if x.source == "" {
		x.loaded = nil // reload, because the live cluster may have changed since the level was last used
	}
	return &level{name: "history", short: "examine past events and decisions", commands: []command{
		{
			name:  "source",
			usage: "{live|REPORT}",
			short: "choose the source of the history: the live cluster, or a report (archive or directory)",
			run:   x.setSource,
		},
		{
			name:    "limit",
			aliases: []string{"timeframe"},
			usage:   "[FROM [TO]]",
			short:   "set the time range, using times such as 14:30 or 2H",
			run:     x.setLimit,
		},
		{
			name:  "setnodes",
			usage: "[NODE…]",
			short: "select the nodes to collect data from",
			run: func(_ context.Context, _ *shell, args []string) error {
				x.nodes, x.loaded = args, nil
				return nil
			},
		},
		{name: "exclude", usage: "[REGEX|clear]", short: "hide log lines that match a pattern", run: x.exclude},
		{
			name:  "refresh",
			short: "reload the history from the cluster or the report",
			run:   func(ctx context.Context, sh *shell, _ []string) error { return x.load(ctx, sh) },
		},
		{
			name:  "session",
			usage: sessionUsage,
			short: "save the source, the time range and the excluded patterns under a name, or load them",
			run:   x.manageSession,
		},
		{name: "info", short: "summarize the loaded history", run: x.withTimeline(historyView.info)},
		{
			name:  "events",
			short: "summarize the changes, scheduler decisions and action results of all nodes",
			run:   x.withTimeline(historyView.events),
		},
		{name: "resource", usage: "RESOURCE…", short: "show the events of resources", run: x.withTimeline(historyView.about)},
		{name: "node", usage: "NODE…", short: "show the events of nodes", run: x.withTimeline(historyView.aboutNodes)},
		{name: "log", usage: "[NODE…]", short: "show the merged logs of the nodes", run: x.withTimeline(historyView.log)},
		{name: "transitions", short: "list the transitions that contained actions", run: x.withTimeline(historyView.transitions)},
		{name: "peinputs", short: "list all saved scheduler inputs", run: x.withTimeline(historyView.inputs)},
		{
			name:      "transition",
			aliases:   []string{"latest"},
			usage:     transitionUsage,
			ownParser: true,
			short:     "show a transition's causes, decisions and results",
			run:       x.withTimeline(historyView.transition),
		},
		{
			name:  "why",
			usage: "RESOURCE[@NODE] [TRANSITION]",
			short: "explain the last decision about a resource",
			run:   x.withTimeline(historyView.why),
		},
		{
			name:  "show",
			usage: "TRANSITION [status]",
			short: "show the configuration or the status at the time of a transition",
			run:   x.withTimeline(historyView.show),
		},
		{
			name:  "diff",
			usage: "TRANSITION {TRANSITION|live} [status]",
			short: "compare the configuration or the status between two transitions",
			run:   x.withTimeline(historyView.compare),
		},
	}}
}

// withTimeline returns a handler that loads the timeline, if necessary, and then calls run.
func (x *historyState) withTimeline(run func(historyView, context.Context, []string) error) func(context.Context, *shell, []string) error {
	return func(ctx context.Context, sh *shell, args []string) error {
		if x.loaded == nil {
			if err := x.load(ctx, sh); err != nil {
				return err
			}
		}
		return run(historyView{x.loaded.Within(x.from, x.to), x, sh}, ctx, args)
	}
}

func (x *historyState) load(ctx context.Context, sh *shell) error {
	tmp, err := os.MkdirTemp("", "crm-history-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(tmp) }()
	dir := filepath.Join(tmp, "report")
	switch info, missing := os.Stat(x.source); {
	case x.source == "":
		err = x.collect(ctx, sh, dir)
	case missing == nil && info.IsDir():
		dir = x.source
	default:
		err = unpackReport(ctx, x.source, dir)
	}
	if err != nil {
		return err
	}
	t, err := timeline.Read(cancelableFS{ctx, os.DirFS(dir)})
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		return fmt.Errorf("history: read %s: %w", dir, err)
	}
	if len(t.Nodes) == 0 && x.source != "" {
		return fmt.Errorf("history: %s contains neither logs nor scheduler inputs; use 'crm report' to create a report", x.source)
	}
	for _, err := range t.Unreadable {
		sh.warn("skipped: %v", err)
	}
	x.loaded = t
	return nil
}

// collect stores a report of the live cluster in dir.
func (x *historyState) collect(ctx context.Context, sh *shell, dir string) error {
	from := x.from
	if from.IsZero() {
		from = time.Now().Add(-historyLookback)
	}
	if err := report.Snapshot(ctx, sh.io, dir, from, x.nodes); err != nil {
		return fmt.Errorf("history: %w", err)
	}
	return nil
}

func (x *historyState) setSource(ctx context.Context, sh *shell, args []string) error {
	x.source, x.loaded = args[0], nil
	if x.source == "live" {
		x.source = ""
		return nil
	}
	return x.load(ctx, sh)
}

func (x *historyState) setLimit(_ context.Context, _ *shell, args []string) error {
	var span [2]time.Time
	if len(args) > len(span) {
		return errors.New(`history.limit: expected limit [FROM [TO]]; quote times that contain spaces`)
	}
	for i, a := range args {
		var err error
		span[i], err = report.ParseTime(a, time.Now())
		if err != nil {
			return fmt.Errorf("history.limit: %w", err)
		}
	}
	if len(args) == 2 && span[1].Before(span[0]) {
		return fmt.Errorf("history.limit: %s is before %s", args[1], args[0])
	}
	x.from, x.to, x.loaded = span[0], span[1], nil
	return nil
}

func (x *historyState) exclude(_ context.Context, sh *shell, args []string) error {
	switch pattern := strings.Join(args, " "); pattern {
	case "":
		for _, re := range x.excluded {
			sh.io.Printf("%s\n", re)
		}
	case "clear":
		x.excluded = nil
	default:
		re, err := regexp.Compile(pattern)
		if err != nil {
			return fmt.Errorf("history.exclude: %w", err)
		}
		x.excluded = append(x.excluded, re)
	}
	return nil
}

func (r historyView) print(indent string, entries []timeline.Entry) {
	for _, e := range entries {
		e.At = e.At.Local()
		if line := e.String(); !slices.ContainsFunc(r.x.excluded, func(re *regexp.Regexp) bool { return re.MatchString(line) }) {
			r.sh.io.Printf("%s%s\n", indent, line)
		}
	}
}

func (r historyView) info(context.Context, []string) error {
	r.sh.io.Printf("Source: %s\nNodes: %s\n", cmp.Or(r.x.source, "live"), strings.Join(r.Nodes, " "))
	if n := len(r.Log); n > 0 {
		r.sh.io.Printf("Period: %s - %s\n", wallTime(r.Log[0].At), wallTime(r.Log[n-1].At))
	}
	r.sh.io.Printf("Events: %d\nTransitions: %d\n", len(timeline.Events(r.Log)), len(r.Transitions))
	return nil
}

func (r historyView) events(ctx context.Context, _ []string) error {
	if err := r.decideAll(ctx); err != nil {
		return err
	}
	r.print("", r.Summary())
	return nil
}

// decideAll finds the decisions of all transitions, on all processors. That takes long if the inputs have to be
// scheduled again. The transitions keep the results, including any errors.
func (r historyView) decideAll(ctx context.Context) error {
	var next atomic.Int64
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for ctx.Err() == nil {
				i := int(next.Add(1)) - 1
				if i >= len(r.Transitions) {
					return
				}
				_, _ = r.Transitions[i].Decisions()
			}
		})
	}
	workers.Wait()
	return ctx.Err()
}

func (r historyView) about(ctx context.Context, names []string) error {
	if len(names) == 0 {
		return errors.New("history: expected at least one name; use 'history events' to show everything")
	}
	if err := r.decideAll(ctx); err != nil {
		return err
	}
	for _, tr := range r.Transitions {
		if _, err := tr.Decisions(); err != nil {
			r.sh.warn("%v", err)
		}
	}
	found := timeline.About(r.Story(), r.Members(names))
	if len(found) == 0 {
		r.sh.info("no events for %s in this period", strings.Join(names, ", "))
	}
	r.print("", found)
	return nil
}

// aboutNodes shows the events of nodes. As in crmsh, a name can be a regular expression.
func (r historyView) aboutNodes(ctx context.Context, patterns []string) error {
	var names []string
	for _, pattern := range patterns {
		var found []string
		if re, err := regexp.Compile("^(" + pattern + ")$"); err == nil && !slices.Contains(r.Nodes, pattern) {
			found = slices.DeleteFunc(slices.Clone(r.Nodes), func(n string) bool { return !re.MatchString(n) })
		}
		if len(found) == 0 {
			found = []string{pattern} // events also mention nodes that have no log in the report
		}
		names = append(names, found...)
	}
	return r.about(ctx, names)
}

func (r historyView) log(_ context.Context, nodes []string) error {
	for _, n := range nodes {
		if !slices.Contains(r.Nodes, n) {
			return wordErrorf(n, "history.log: there is no log of a node %s%s", n, nearest.Hint(n, r.Nodes))
		}
	}
	r.print("", slices.DeleteFunc(r.Log, func(e timeline.Entry) bool { return len(nodes) > 0 && !slices.Contains(nodes, e.Node) }))
	return nil
}

func wallTime(t time.Time) string { return t.Local().Format(time.DateTime) }
