// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output

import (
	"bufio"
	"errors"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

// FormatFlag declares --output-as, with the current value of as for its default. The shorthand may be empty. The formats
// appear in the help; the caller checks the value.
func FormatFlag(fs *pflag.FlagSet, as *string, shorthand string, formats ...Format) {
	var names []string
	for _, f := range formats {
		names = append(names, string(f))
	}
	fs.StringVarP(as, "output-as", shorthand, *as, "Output `format`: "+strings.Join(names, ", "))
}

// FileFlag declares --output-to.
func FileFlag(fs *pflag.FlagSet, to *string) {
	fs.StringVar(to, "output-to", "", "Write the output to this `file` instead of standard output (-)")
}

// Add declares all output options of a command, and must follow the setting of its RunE. When RunE runs, as is "text" or "xml",
// or "none" if the tool sets [Style.HandlesNone], and standard output leads to the file that --output-to names.
func Add(cmd *cobra.Command, sys *cli.IO, args []string, as *string) *Style {
	formats := []Format{Text, XML, None}
	*as = string(Text)
	FormatFlag(cmd.Flags(), as, "", formats...)
	FileFlag(cmd.Flags(), new(string))
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, operands []string) error {
		format, err := ParseFormat(*as, formats...)
		if err != nil {
			return exit.Errorf(exit.Error, "%s: %w", cmd.Name(), err)
		}
		*as = string(format)
		return redirect(cmd, sys, func() error { return run(cmd, operands) })
	}
	return ApplyStyles(cmd, sys, args)
}

// redirect calls run while standard output leads to the file that --output-to names. It resets the option, so that the
// file is opened only once.
func redirect(cmd *cobra.Command, sys *cli.IO, run func() error) error {
	to := cmd.Flags().Lookup("output-to").Value
	path := to.String()
	if path == "" || path == "-" {
		return run()
	}
	_ = to.Set("-") // Setting a string cannot fail.
	f, err := os.Create(path)
	if err != nil {
		return exit.Errorf(exit.CantCreat, "%s: %w", cmd.Name(), err)
	}
	stdout, buffer := sys.Stdout, bufio.NewWriter(f)
	sys.Stdout = buffer
	err = run()
	sys.Stdout = stdout
	if werr := errors.Join(buffer.Flush(), f.Close()); werr != nil {
		return exit.Errorf(exit.IOErr, "%s: %w", cmd.Name(), werr)
	}
	return err
}
