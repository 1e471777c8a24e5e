// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cli/crm/timeline"
	"github.com/quorate/quorate/cli/report"
)

// An explorer is the history level. Its settings last as long as the shell.
type explorer struct {
	source   string // a report; "" is the live cluster
	nodes    []string
	from, to time.Time // zero for the default
	excluded []*regexp.Regexp
	loaded   *timeline.Timeline // nil until it is needed
}

// A retrospect is one command's view of the past.
type retrospect struct {
	*timeline.Timeline
	x  *explorer
	sh *shell
}

func (x *explorer) level() *level {
	if x.source == "" {
		x.loaded = nil // the cluster has gone on since the last visit
	}
	return &level{name: "history", short: "what happened, and why", commands: []command{
		{name: "source", usage: "{live|REPORT}", short: "look at the cluster, or at a report's archive or folder", run: x.setSource},
		{name: "limit", aliases: []string{"timeframe"}, usage: "[FROM [TO]]", short: "choose the period, such as 14:30 or 2H", run: x.setLimit},
		{name: "setnodes", usage: "[NODE…]", short: "choose the nodes that are asked", run: func(_ context.Context, _ *shell, args []string) error {
			x.nodes, x.loaded = args, nil
			return nil
		}},
		{name: "exclude", usage: "[REGEX|clear]", short: "leave out lines of the log", run: x.exclude},
		{name: "refresh", short: "read the source again", run: func(ctx context.Context, sh *shell, _ []string) error { return x.load(ctx, sh) }},
		{name: "info", short: "show what the source holds", run: x.looking(retrospect.info)},
		{name: "events", short: "show changes, decisions and results of all nodes", run: x.looking(func(r retrospect, _ context.Context, _ []string) error {
			r.print("", r.Story())
			return nil
		})},
		{name: "resource", usage: "RESOURCE…", short: "show the events of resources", run: x.looking(retrospect.about)},
		{name: "node", usage: "NODE…", short: "show the events of nodes", run: x.looking(retrospect.about)},
		{name: "log", usage: "[NODE…]", short: "show the logs as one", run: x.looking(retrospect.log)},
		{name: "transitions", short: "list the transitions that had something to do", run: x.looking(retrospect.transitions)},
		{name: "peinputs", short: "list all saved inputs of the policy engine", run: x.looking(retrospect.inputs)},
		{name: "transition", aliases: []string{"latest"}, usage: transitionUsage, short: "show a transition's causes, decisions and results", run: x.looking(retrospect.transition)},
		{name: "why", usage: "RESOURCE[@NODE] [TRANSITION]", short: "explain the last decision about a resource", run: x.looking(retrospect.why)},
		{name: "show", usage: "TRANSITION [status]", short: "show the configuration or the state at a transition", run: x.looking(retrospect.show)},
		{name: "diff", usage: "TRANSITION {TRANSITION|live} [status]", short: "compare two of them", run: x.looking(retrospect.compare)},
	}}
}

// looking makes a command that needs the timeline.
func (x *explorer) looking(run func(retrospect, context.Context, []string) error) func(context.Context, *shell, []string) error {
	return func(ctx context.Context, sh *shell, args []string) error {
		if x.loaded == nil {
			if err := x.load(ctx, sh); err != nil {
				return err
			}
		}
		return run(retrospect{x.loaded.Within(x.from, x.to), x, sh}, ctx, args)
	}
}

func (x *explorer) load(ctx context.Context, sh *shell) error {
	tmp, err := os.MkdirTemp("", "crm-history-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(tmp) }()
	dir := filepath.Join(tmp, "report")
	switch info, missing := os.Stat(x.source); {
	case x.source == "":
		from := recently
		if !x.from.IsZero() {
			from = fmt.Sprintf("@%d", x.from.Unix())
		}
		_, err = sh.printedBy(ctx, "crm_report", "--quick", "--no-search", "--as-directory", "--from", from, "--nodes", strings.Join(x.nodes, " "), dir)
	case missing == nil && info.IsDir():
		dir = x.source
	default:
		err = report.Extract(x.source, dir)
	}
	if err != nil {
		return err
	}
	t, err := timeline.Read(os.DirFS(dir))
	if err != nil {
		return fmt.Errorf("history: read %s: %w", dir, err)
	}
	if len(t.Nodes) == 0 && x.source != "" {
		return fmt.Errorf("history: %s has neither logs nor policy inputs; crm report makes a report", x.source)
	}
	for _, err := range t.Unreadable {
		sh.warn("left out: %v", err)
	}
	x.loaded = t
	return nil
}

// printedBy returns the standard output of a tool.
func (sh *shell) printedBy(ctx context.Context, tool string, args ...string) (string, error) {
	var out strings.Builder
	quiet := &shell{io: as(sh.io, tool), find: sh.find}
	quiet.io.Stdout = &out
	err := quiet.tool(ctx, tool, args...)
	return out.String(), err
}

func (x *explorer) setSource(ctx context.Context, sh *shell, args []string) error {
	if len(args) != 1 {
		return errors.New("history.source: expected live, or the archive or folder of a report")
	}
	if x.source, x.loaded = args[0], nil; x.source == "live" {
		x.source = ""
		return nil
	}
	return x.load(ctx, sh)
}

func (x *explorer) setLimit(_ context.Context, _ *shell, args []string) error {
	var span [2]time.Time
	if len(args) > len(span) {
		return errors.New(`history.limit: expected limit [FROM [TO]]; quote a time with a blank in it`)
	}
	for i, a := range args {
		var err error
		if span[i], err = report.ParseTime(a, time.Now()); err != nil {
			return fmt.Errorf("history.limit: %w", err)
		}
	}
	if len(args) == 2 && span[1].Before(span[0]) {
		return fmt.Errorf("history.limit: %s is before %s", args[1], args[0])
	}
	x.from, x.to, x.loaded = span[0], span[1], nil
	return nil
}

func (x *explorer) exclude(_ context.Context, sh *shell, args []string) error {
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

func (r retrospect) print(indent string, entries []timeline.Entry) {
	for _, e := range entries {
		e.At = e.At.Local()
		if line := e.String(); !slices.ContainsFunc(r.x.excluded, func(re *regexp.Regexp) bool { return re.MatchString(line) }) {
			r.sh.io.Printf("%s%s\n", indent, line)
		}
	}
}

func (r retrospect) info(context.Context, []string) error {
	r.sh.io.Printf("Source: %s\nNodes: %s\n", cmp.Or(r.x.source, "live"), strings.Join(r.Nodes, " "))
	if n := len(r.Log); n > 0 {
		r.sh.io.Printf("Period: %s - %s\n", wallTime(r.Log[0].At), wallTime(r.Log[n-1].At))
	}
	r.sh.io.Printf("Events: %d\nTransitions: %d\n", len(timeline.Events(r.Log)), len(r.Transitions))
	return nil
}

func (r retrospect) about(_ context.Context, names []string) error {
	if len(names) == 0 {
		return errors.New("history: expected names; history events shows everything")
	}
	found := timeline.About(r.Story(), r.Members(names))
	if len(found) == 0 {
		r.sh.info("no events of %s in this period", strings.Join(names, ", "))
	}
	r.print("", found)
	return nil
}

func (r retrospect) log(_ context.Context, nodes []string) error {
	r.print("", slices.DeleteFunc(r.Log, func(e timeline.Entry) bool { return len(nodes) > 0 && !slices.Contains(nodes, e.Node) }))
	return nil
}

func wallTime(t time.Time) string { return t.Local().Format(time.DateTime) }
