// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output

import (
	"bufio"
	"errors"
	"os"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

// ToFile adds the --output-to option to a command. The command's RunE must already be set.
func ToFile(cmd *cobra.Command, sys *cli.IO) {
	to := cmd.Flags().String("output-to", "", "Write the output to this `file` instead of standard output (-)")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *to == "" || *to == "-" {
			return run(cmd, args)
		}
		f, err := os.Create(*to)
		if err != nil {
			return exit.Errorf(exit.CantCreat, "%s: %w", cmd.Name(), err)
		}
		stdout, buffer := sys.Stdout, bufio.NewWriter(f)
		sys.Stdout = buffer
		err = run(cmd, args)
		sys.Stdout = stdout
		if werr := errors.Join(buffer.Flush(), f.Close()); werr != nil {
			return exit.Errorf(exit.IOErr, "%s: %w", cmd.Name(), werr)
		}
		return err
	}
}
