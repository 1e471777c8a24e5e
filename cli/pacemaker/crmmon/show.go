// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmmon

import (
	"context"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/statusview"
)

// A Format is an output format of [Show].
type Format int

// These are the formats.
const (
	Text      Format = iota
	OneLine          // a single line for Nagios
	LegacyXML        // the XML that crm_mon printed before it had --output-as
	HTML
	JSON
)

// ShowOptions holds the options of [Show].
type ShowOptions struct {
	Format      Format
	View        statusview.Options // View.Sections lists the sections to show in addition to the default ones
	HideHeaders bool
	// Words holds options of crm_mon that a user has typed. They take precedence over the other fields.
	Words []string
}

// Show prints the cluster's status once. It is meant for other front ends, such as the crm shell. It prints any error,
// and returns the exit code.
func Show(ctx context.Context, io *cli.IO, s ShowOptions) int {
	o := new(options)
	cmd := o.command(io, s.Words)
	o.once, o.show, o.enabledByFlags, o.hideHeaders = true, s.View, s.View.Sections, s.HideHeaders
	o.simple, o.legacyXML = s.Format == OneLine, s.Format == LegacyXML
	o.as = map[Format]string{HTML: "html", JSON: "json"}[s.Format]
	// Cobra replaces a nil list of arguments with those of the process.
	return cli.Execute(ctx, io, cmd, append([]string{}, s.Words...))
}
