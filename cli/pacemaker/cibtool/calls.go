// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"context"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/output"
)

// This file holds the entry points for other front ends, such as the crm shell. Each function prints what the
// corresponding tool prints, and returns the tool's error instead of printing it.

// An Attribute names a node attribute or a cluster option.
type Attribute struct {
	Scope attrs.Scope
	Node  string // empty for a cluster option
	Name  string
}

// newAttrFlags returns a crm_attribute command with the default options.
func newAttrFlags(verb string) attrFlags {
	return attrFlags{verb: verb, wait: "no", as: string(output.Text)}
}

func (a Attribute) run(ctx context.Context, io *cli.IO, verb, value string) error {
	f := newAttrFlags(verb)
	f.scope, f.utilization = sectionOf(attrs.Place{Scope: a.Scope}), a.Scope == attrs.ScopeUtilization
	f.node, f.name, f.update = a.Node, a.Name, value
	return f.run(ctx, io)
}

// ShowAttribute prints the value of an attribute as crm_attribute does.
func ShowAttribute(ctx context.Context, io *cli.IO, a Attribute) error {
	return a.run(ctx, io, "query", "")
}

// SetAttribute sets an attribute as crm_attribute does.
func SetAttribute(ctx context.Context, io *cli.IO, a Attribute, value string) error {
	return a.run(ctx, io, "update", value)
}

// DeleteAttribute deletes an attribute as crm_attribute does.
func DeleteAttribute(ctx context.Context, io *cli.IO, a Attribute) error {
	return a.run(ctx, io, "delete", "")
}

// Verify checks the configuration in use and prints every problem, as crm_verify does.
func Verify(ctx context.Context, io *cli.IO, o Options) error {
	f := verifyFlags{live: true, verbose: 1, schedule: o.Schedule}
	return f.run(ctx, io)
}
