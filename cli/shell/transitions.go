// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/beevik/etree"
	"github.com/rogpeppe/go-internal/diff"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/pacemaker/simulate"
	"github.com/quorate/quorate/cli/shell/timeline"
)

const transitionUsage = "[TRANSITION] [scores] [utilization] | {log|tags} [TRANSITION] | {save|showdot} TRANSITION FILE"

func (r historyView) inputs(context.Context, []string) error {
	for _, tr := range r.Transitions {
		r.sh.io.Printf("%s  %s\n", wallTime(tr.At), tr)
	}
	return nil
}

func (r historyView) transitions(ctx context.Context, _ []string) error {
	if err := r.decideAll(ctx); err != nil {
		return err
	}
	for _, tr := range r.Transitions {
		if lines, err := tr.Decisions(); err != nil {
			r.sh.warn("%v", err)
		} else if len(lines) > 0 {
			r.sh.io.Printf("%s  %s\n  %s\n", wallTime(tr.At), tr, strings.Join(lines, "\n  "))
		}
	}
	return nil
}

// selectTransition returns the transition that the user named. If none is named, it returns the
// last transition that acted on the given resources.
func (r historyView) selectTransition(ctx context.Context, names []string, resources ...string) (*timeline.Transition, error) {
	if len(names) > 0 {
		return r.Find(strings.Join(names, " "))
	}
	// Latest cannot be interrupted, and it skips damaged inputs silently. So find the decisions that it needs here.
	for _, tr := range slices.Backward(r.Transitions) {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if lines, err := tr.Decisions(resources...); err != nil {
			r.sh.warn("%v", err)
		} else if len(lines) > 0 {
			break
		}
	}
	return r.Latest(resources...)
}

func (r historyView) transition(ctx context.Context, args []string) error {
	if len(args) > 0 && (args[0] == "save" || args[0] == "showdot") {
		return r.export(args)
	}
	var names []string
	for _, a := range args {
		switch a {
		case "scores", "utilization", "log", "tags", "nograph", "actions":
		default:
			if strings.Trim(a, "v") != "" { // crmsh takes v, vv and so on for the verbosity of the simulation
				names = append(names, a)
			}
		}
	}
	tr, err := r.selectTransition(ctx, names)
	if err != nil {
		return err
	}
	if slices.Contains(args, "log") {
		_, during := r.Around(tr)
		r.print("", during)
		return nil
	}
	if slices.Contains(args, "tags") {
		affected, err := tr.Affected()
		if err == nil {
			r.sh.io.Printf("%s\n", strings.Join(affected, " "))
		}
		return err
	}
	show := simulate.ReplayOptions{Scores: slices.Contains(args, "scores"), Utilization: slices.Contains(args, "utilization")}
	if err := r.printTransition(tr); err != nil || !show.Scores && !show.Utilization {
		return err
	}
	return r.replay(tr, show)
}

// printTransition shows the events that led to a transition, its decisions and its results.
func (r historyView) printTransition(tr *timeline.Transition) error {
	decisions, err := tr.Decisions()
	if err != nil {
		return err
	}
	if len(decisions) == 0 {
		decisions = []string{"no actions are needed"}
	}
	before, during := r.Around(tr)
	origin := ""
	if tr.Recomputed() {
		origin = " (decisions recomputed from the saved input)"
	}
	r.sh.io.Printf("Transition %s at %s%s\nPreceding events:\n", tr, wallTime(tr.At), origin)
	r.print("  ", timeline.Events(before))
	r.sh.io.Printf("Decided:\n  %s\nThen:\n", strings.Join(decisions, "\n  "))
	r.print("  ", timeline.Events(during))
	return nil
}

func (r historyView) export(args []string) error {
	if len(args) != 3 {
		return errors.New("history.transition: expected " + args[0] + " TRANSITION FILE")
	}
	tr, err := r.Find(args[1])
	if err != nil {
		return err
	}
	if args[0] == "showdot" {
		return r.replay(tr, simulate.ReplayOptions{DotFile: args[2]})
	}
	root, err := tr.Input()
	if err != nil {
		return err
	}
	return writeFile(args[2], string(document.Format(root)))
}

func (r historyView) why(ctx context.Context, args []string) error {
	if len(args) == 0 {
		return errors.New("history.why: expected a resource: why RESOURCE[@NODE] [TRANSITION]")
	}
	id, _, _ := strings.Cut(args[0], "@")
	tr, err := r.selectTransition(ctx, args[1:], r.Members([]string{id})...)
	if err != nil {
		return err
	}
	if err := r.printTransition(tr); err != nil {
		return err
	}
	r.sh.io.Printf("\n")
	return r.replay(tr, simulate.ReplayOptions{Why: args[0]})
}

// replay runs the scheduler on a transition's input and prints the result.
func (r historyView) replay(tr *timeline.Transition, show simulate.ReplayOptions) error {
	root, err := tr.Input()
	if err != nil {
		return err
	}
	return simulate.Replay(r.sh.io, root, show)
}

// cibAt returns the input of the named transition, or the current CIB if name is "live".
func (r historyView) cibAt(ctx context.Context, name string) (*etree.Element, error) {
	if name == "live" {
		return cibsource.Load(ctx, r.sh.io)
	}
	tr, err := r.Find(name)
	if err != nil {
		return nil, err
	}
	return tr.Input()
}

// textAt returns the configuration at the time of a transition. If wantStatus is true, it
// returns the cluster status instead.
func (r historyView) textAt(ctx context.Context, name string, wantStatus bool) (string, error) {
	root, err := r.cibAt(ctx, name)
	if err != nil {
		return "", err
	}
	if wantStatus {
		var text strings.Builder
		captured := *r.sh.io
		captured.Stdout = &text
		err := simulate.Replay(&captured, root, simulate.ReplayOptions{})
		return text.String(), err
	}
	conf := config.New(root, nil)
	list := slices.Clone(conf.Objects())
	config.Sort(list)
	return conf.Text(list, grammar.Style{Hide: r.sh.isHidden}), nil
}

func (r historyView) show(ctx context.Context, args []string) error {
	state := len(args) == 2 && args[1] == "status"
	if len(args) != 1 && !state {
		return errors.New("history.show: expected show TRANSITION [status]")
	}
	text, err := r.textAt(ctx, args[0], state)
	r.sh.io.Printf("%s", text)
	return err
}

func (r historyView) compare(ctx context.Context, args []string) error {
	state := len(args) == 3 && args[2] == "status"
	if len(args) != 2 && !state {
		return errors.New("history.diff: expected diff TRANSITION TRANSITION [status]")
	}
	a, errA := r.textAt(ctx, args[0], state)
	b, errB := r.textAt(ctx, args[1], state)
	if err := errors.Join(errA, errB); err != nil {
		return err
	}
	r.sh.io.Printf("%s", diff.Diff(args[0], []byte(a), args[1], []byte(b)))
	return nil
}
