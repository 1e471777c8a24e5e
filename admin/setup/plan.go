// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/ssh"
)

// An action is an operation on one node.
type action func(ctx context.Context, node string) error

// A Step is an action that runs on several nodes in parallel.
type Step struct {
	what  string
	nodes []string
	do    action
	undo  action // reverts the action, or is nil; it also runs on nodes where the action failed
	final bool   // the point of no return: failures in this or later steps are not rolled back
}

// String says what the step does, and where.
func (s Step) String() string { return strings.Join(s.nodes, ", ") + ": " + s.what }

func (s Step) each(ctx context.Context, a action) error {
	if a == nil {
		return nil
	}
	return ssh.Each(s.nodes, func(_ int, node string) error { return a(ctx, node) })
}

// A Plan is a list of steps. An empty plan means that nothing needs to change.
type Plan []Step

// Run runs the steps in order, and calls the begin callback before each step. If a step fails,
// Run undoes the plan.
func (p Plan) Run(ctx context.Context, begin func(Step)) error {
	for i, s := range p {
		begin(s)
		if err := s.each(ctx, s.do); err != nil {
			// Undo the plan even if the user pressed Ctrl-C. The undo cannot hang, because each
			// command has its own timeout.
			return errors.Join(fmt.Errorf("%s: %w", s.what, err), p[:i+1].undo(context.WithoutCancel(ctx)))
		}
	}
	return nil
}

// undo reverts the plan's steps in reverse order. It always returns an error, even if it succeeds. The error
// message states whether all steps were undone.
func (p Plan) undo(ctx context.Context) error {
	if slices.ContainsFunc(p, func(s Step) bool { return s.final }) {
		return errors.New("the earlier steps were not undone")
	}
	var wrong []error
	for _, s := range slices.Backward(p) {
		if err := s.each(ctx, s.undo); err != nil {
			wrong = append(wrong, fmt.Errorf("could not undo the step %q; undo it manually: %w", s.what, err))
		}
	}
	if wrong == nil {
		return errors.New("all steps were undone; fix the cause and run the command again")
	}
	return errors.Join(wrong...)
}
