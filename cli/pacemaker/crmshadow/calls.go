// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmshadow

import (
	"context"

	"github.com/quorate/quorate/cli"
)

// An Action is something that [Do] can do with a shadow copy.
type Action int

// These are the actions.
const (
	Diff        Action = iota // print how the active copy differs from the cluster, and fail if it does
	Create                    // copy the cluster's configuration
	CreateEmpty               // create a copy with an empty configuration
	Reset                     // overwrite a copy with the cluster's configuration
	Delete                    // delete a copy
)

var actionVerbs = map[Action]string{Diff: "diff", Create: "create", CreateEmpty: "create-empty", Reset: "reset", Delete: "delete"}

// Options holds the arguments of [Do].
type Options struct {
	Action Action
	Name   string // the name of the copy; [Diff] ignores it
	Force  bool   // allow an action that overwrites or deletes a copy
}

// Do acts on a shadow copy for another front end, such as the crm shell. It prints the result and any error as
// crm_shadow does, but it masks secrets and never starts a shell.
func Do(ctx context.Context, io *cli.IO, o Options) error {
	c := newInvocation(io, nil)
	c.verb, c.name, c.force, c.batch = actionVerbs[o.Action], o.Name, o.Force, true
	c.masksSecrets = true
	return c.out.Run(io, func() error { return c.run(ctx) })
}
