// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package argv

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/cli/exit"
)

// These are the keys of the annotations that mark flags and commands.
const (
	optionalKey   = "argv-optional"
	abbreviateKey = "argv-abbreviate"
	scriptKey     = "argv-script"
)

func mark(f *pflag.Flag, key string) {
	if f.Annotations == nil {
		f.Annotations = map[string][]string{}
	}
	f.Annotations[key] = nil
}

func isMarked(f *pflag.Flag, key string) bool {
	_, ok := f.Annotations[key]
	return ok
}

// OptionalValue makes the value of an option optional. The option gets the value "absent" if the command line has
// none. The value may be attached to the option, or may be the next word. The next word does not count as the value if
// it is empty, begins with a hyphen or has the form name=value.
func OptionalValue(f *pflag.Flag, absent string) {
	f.NoOptDefVal = absent
	mark(f, optionalKey)
}

// Alias declares a hidden second spelling of the option "target". The argument "short" may be empty.
func Alias(fs *pflag.FlagSet, target, name, short string) {
	original := fs.Lookup(target)
	f := fs.VarPF(original.Value, name, short, "")
	f.NoOptDefVal, f.Hidden = original.NoOptDefVal, true
}

// AllowAbbreviations lets the user shorten the long options that have been declared so far, as getopt_long does.
// The exceptions are the options that Pacemaker's tool lacks. They must be spelled in full, so that they do not make an
// abbreviation ambiguous that is valid for Pacemaker's tool.
func AllowAbbreviations(fs *pflag.FlagSet, exceptions ...string) {
	fs.VisitAll(func(f *pflag.Flag) {
		if !slices.Contains(exceptions, f.Name) {
			mark(f, abbreviateKey)
		}
	})
}

// ExitLikeScript makes a command exit with 1 after a usage error, as Pacemaker's oldest shell scripts do.
func ExitLikeScript(cmd *cobra.Command) { cmd.Annotations = map[string]string{scriptKey: "true"} }

// UsageCode returns the exit code of a command after a usage error.
func UsageCode(cmd *cobra.Command) exit.Code {
	if cmd.Annotations[scriptKey] != "" {
		return exit.Error
	}
	return exit.Usage
}
