// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cli

import (
	"fmt"

	"github.com/spf13/cobra"
)

// refuseOperands returns the check for a command whose usage line names no operands.
//
// Pacemaker's tools ignore operands, and some resource agents pass one by accident, for example through an unquoted
// variable. A refusal would make such an agent's operation fail, so an agent that the executor runs gets only a warning.
func refuseOperands(io *IO) cobra.PositionalArgs {
	return func(cmd *cobra.Command, words []string) error {
		for _, word := range words {
			switch {
			case word == "": // A script has passed a quoted variable that is not set.
			case io.Env("OCF_RA_VERSION_MAJOR") != "":
				io.Errorf("%s: warning: ignoring %q, which is not an option or the value of one\n", cmd.Name(), word)
			default:
				return cmd.FlagErrorFunc()(cmd, StrayWord(word))
			}
		}
		return nil
	}
}

// StrayWord returns the error for a word that has no meaning on a tool's command line.
func StrayWord(word string) error {
	return fmt.Errorf("%q is not an option or the value of one; see --help", word)
}
