// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"bytes"
	"errors"
	"strings"

	"github.com/beevik/etree"
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/output"
)

// addOutputFlags adds the output options to cibadmin. As in Pacemaker 3, XML output wraps the normal
// text output in the standard result envelope.
func (f *adminFlags) addOutputFlags(cmd *cobra.Command, io *cli.IO, args []string) {
	var as string
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, operands []string) error {
		if output.Format(as) != output.XML {
			return run(cmd, operands)
		}
		var captured bytes.Buffer
		stdout := io.Stdout
		f.quiet, io.Stdout = true, &captured
		err := run(cmd, operands)
		io.Stdout = stdout
		res := output.Result{Request: io.CommandLine("cibadmin", args), Code: exit.Of(err)}
		switch {
		case captured.Len() == 0:
		case f.isDigest():
			res.Body = []*etree.Element{document.New("md5-sum", "digest", strings.TrimSpace(captured.String()))}
		default:
			e := document.New("output")
			e.AddChild(etree.NewCData(captured.String()))
			res.Body = []*etree.Element{e}
		}
		if err != nil {
			res.Errors = []string{err.Error()}
		}
		return errors.Join(res.Write(stdout), withoutMessage(err))
	}
	output.Add(cmd, io, args, &as)
}
