// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cli

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestHelpShowsSwitchesByTheirBareNames(t *testing.T) {
	flags := pflag.NewFlagSet("tool", pflag.ContinueOnError)
	flags.SortFlags = false
	flags.BoolP("wait", "w", false, "wait for the cluster")
	flags.String("node", "", "act on this `name`")
	const want = "  -w, --wait        wait for the cluster\n      --node name   act on this name\n"
	if got := optionList(flags); got != want {
		t.Errorf("the options are listed as\n%swant\n%s", got, want)
	}
}

// Some tools mark a missing optional value with a NUL character, which makes grep treat the help as a binary file.
func TestHelpHasNoNULCharacter(t *testing.T) {
	flags := pflag.NewFlagSet("tool", pflag.ContinueOnError)
	flags.String("promotion", "", "usage")
	flags.Lookup("promotion").NoOptDefVal = "\x00"
	if got := optionList(flags); strings.Contains(got, "\x00") {
		t.Errorf("the options are listed as %q", got)
	}
}
