// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stonith

import (
	"context"
	"errors"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/admin/fence"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
)

// editCIB lets a callback edit a copy of the CIB, and then writes the
// resulting changes to the cluster.
func (o *options) editCIB(ctx context.Context, io *cli.IO, edit func(root *etree.Element) error) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	store, err := cibsource.Open(io)
	if err != nil {
		return cibsource.Failed("stonith_admin: Could not connect to the CIB", err)
	}
	defer func() { _ = store.Close() }()
	var refusal error
	err = cibio.Edit(ctx, store, "stonith_admin", func(root *etree.Element) error {
		if document.Section(root, "resources") == nil {
			refusal = exit.Errorf(exit.InsufficientPriv,
				"stonith_admin: this user is not allowed to read the resources section of the CIB")
		} else {
			refusal = o.toolError(edit(root))
		}
		return refusal
	})
	if err != nil && refusal == nil {
		return cibsource.Failed("stonith_admin: Could not change the CIB", err)
	}
	return err
}

// register adds a device, or replaces one that this tool registered earlier.
func (o *options) register(io *cli.IO, root *etree.Element) error {
	if o.agent == "" {
		return exit.Errorf(exit.Usage, "stonith_admin: Please specify an agent to register using -a,--agent [value]")
	}
	params, err := o.parameters(io)
	if err != nil {
		return err
	}
	return fence.Device{ID: o.arg, Agent: o.agent, Params: params}.Register(root)
}

// toolError converts the refusal of an edit into the tool's message and exit code.
func (o *options) toolError(err error) error {
	switch {
	case errors.Is(err, fence.ErrConfigured):
		return exit.Errorf(exit.Exists,
			"stonith_admin: %s was not registered by stonith_admin: change or delete it with crm configure", o.arg)
	case errors.Is(err, fence.ErrBadLevel) && o.verb == "register-level":
		return exit.Errorf(exit.Usage,
			"stonith_admin: a fencing level needs an --index from 1 to %d and at least one --device", fence.LastLevel)
	case errors.Is(err, fence.ErrBadLevel):
		return exit.Errorf(exit.Usage, "stonith_admin: --index must be from 1 to %d, or 0 for all levels", fence.LastLevel)
	}
	return err
}
