// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cli/remote"
)

// An action is done to one node.
type action func(ctx context.Context, node string) error

// A Step is something that is done on several nodes at once.
type Step struct {
	what  string
	nodes []string
	do    action
	undo  action // nil for nothing; it also runs where do has failed
	final bool   // from here on a failure undoes nothing
}

// String says what the step does, and where.
func (s Step) String() string { return strings.Join(s.nodes, ", ") + ": " + s.what }

func (s Step) each(ctx context.Context, a action) error {
	if a == nil {
		return nil
	}
	return remote.Each(s.nodes, func(_ int, node string) error { return a(ctx, node) })
}

// A Plan is a list of steps; an empty one means that all is as asked for.
type Plan []Step

// Run carries out the steps, and calls begin before each.
func (p Plan) Run(ctx context.Context, begin func(Step)) error {
	for i, s := range p {
		begin(s)
		if err := s.each(ctx, s.do); err != nil {
			// An interrupted plan is undone too; each command has a limit of its own.
			return errors.Join(fmt.Errorf("%s: %w", s.what, err), p[:i+1].undo(context.WithoutCancel(ctx)))
		}
	}
	return nil
}

// undo takes the steps back, and returns an error that says what state that leaves.
func (p Plan) undo(ctx context.Context) error {
	if slices.ContainsFunc(p, func(s Step) bool { return s.final }) {
		return errors.New("the steps before this one stay done")
	}
	var wrong []error
	for _, s := range slices.Backward(p) {
		if err := s.each(ctx, s.undo); err != nil {
			wrong = append(wrong, fmt.Errorf("undo %q by hand: %w", s.what, err))
		}
	}
	if wrong == nil {
		return errors.New("all steps were undone; mend the cause and run the command again")
	}
	return errors.Join(wrong...)
}
