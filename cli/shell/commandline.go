// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cli/exit"
)

// crmshVersion is the release of crmsh whose commands the shell accepts. Programs compare the output of --version
// with crmsh's releases to decide which commands to use.
const crmshVersion = "4.4.1"

// readArguments converts the arguments that follow the options to the words of a command.
func (sh *shell) readArguments(args []string) ([]string, error) {
	if !sh.reportFindings(words.InspectArguments(args)) {
		return nil, exit.Silent(exit.Error)
	}
	var list []string
	var altered []int
	var err error
	if sh.prefs.Get("add-quotes") == "yes" {
		list, altered, err = words.FromArguments(args)
	} else {
		list, err = words.Split(strings.Join(args, " "))
	}
	if err != nil {
		return nil, fmt.Errorf("syntax: %w", err)
	}
	for _, i := range altered { // the warning omits the argument, which may be a password
		sh.io.Errorf("WARNING: argument %d of the command loses its quotation marks or backslashes; "+
			"to keep them, put a backslash before each\n", i+1)
	}
	return list, nil
}
