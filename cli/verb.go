// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cli

import "github.com/spf13/pflag"

// A verbFlag is an option that selects the tool's command, such as --query or --delete.
type verbFlag struct {
	verb, arg *string
	name      string
	hasArg    bool
}

// AddVerb defines an option that selects the tool's command, such as --query. Parsing the option
// stores its name in *verb. If hasArg is true, the option's argument is stored in *arg. If the user
// gives several such options, the last one wins.
func AddVerb(fs *pflag.FlagSet, verb, arg *string, name, short string, hasArg bool, usage string) *pflag.Flag {
	f := fs.VarPF(&verbFlag{verb, arg, name, hasArg}, name, short, usage)
	if !hasArg {
		f.NoOptDefVal = "true"
	}
	return f
}

func (f *verbFlag) String() string { return "" }

// Type implements pflag.Value.
func (f *verbFlag) Type() string {
	if f.hasArg {
		return "string"
	}
	return "bool"
}

// Set implements pflag.Value.
func (f *verbFlag) Set(v string) error {
	if !f.hasArg && v == "false" {
		return nil
	}
	*f.verb = f.name
	if f.hasArg {
		*f.arg = v
	}
	return nil
}
