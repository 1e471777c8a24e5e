// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output

import (
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
)

const (
	// Build is the text that version strings show in place of Pacemaker's commit hash.
	Build = "quorate-" + cli.Release
	// Features lists the optional features of a Pacemaker build that Quorate has too.
	Features = "cibsecrets corosync-ge-2 lha monotonic remote systemd"
)

// DeclareStyles adds the style options to a command that has --output-as, and makes --version honor the XML and JSON
// formats. The caller must apply the styles itself. Most tools call [Add] instead.
func DeclareStyles(cmd *cobra.Command, io *cli.IO, args []string) *Style {
	s := &Style{}
	fs := cmd.Flags()
	fs.BoolVar(&s.Legacy, "xml-legacy", false, "")
	fs.BoolVar(&s.simpleLists, "xml-simple-list", false, "")
	fs.Bool("xml-substitute", false, "") // Our lists always have the names that this option selects.
	fs.BoolVar(&s.fancy, "text-fancy", false, "")
	for _, name := range []string{"xml-legacy", "xml-simple-list", "xml-substitute", "text-fancy"} {
		_ = fs.MarkHidden(name) // fails only for an unknown flag
	}
	if s.kind, s.hasJSON = kinds[cmd.Name()]; s.hasJSON {
		s.kind.declare(cmd, io, args)
	}
	cmd.PreRun = func(cmd *cobra.Command, _ []string) {
		if on, _ := fs.GetBool("version"); !on {
			return
		}
		res := version(io.CommandLine(cmd.Name(), args))
		switch {
		case selected(cmd) == XML:
			cmd.RunE = func(*cobra.Command, []string) error { return res.Write(io.Stdout) }
		case selected(cmd) == JSON && s.hasJSON:
			cmd.RunE = func(*cobra.Command, []string) error { return versionKind.Write(io.Stdout, res) }
		}
	}
	return s
}

// selected returns the value of --output-as.
func selected(cmd *cobra.Command) Format {
	return Format(cmd.Flags().Lookup("output-as").Value.String())
}

func version(request []string) Result {
	res := Result{Request: request}
	res.Body = append(res.Body, document.New("version", "program", "Pacemaker", "version", cli.PacemakerVersion,
		"author", "the Quorate authors", "build", Build, "features", Features))
	return res
}
