// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cli

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// completeFlag asks a tool to complete the word at the cursor of a shell:
//
//	TOOL --complete-word PREVIOUS WORD
//
// The tool prints one candidate per line. It prints nothing if the shell should complete file
// names.
const completeFlag = "--complete-word"

// complete prints the completions of word, given the word that precedes it.
func complete(io *IO, fs *pflag.FlagSet, previous, word string) {
	var list []string
	switch f := flagOf(fs, previous); {
	case f != nil && f.NoOptDefVal == "":
		list = flagValues(io, f)
	case strings.HasPrefix(word, "-"):
		fs.VisitAll(func(f *pflag.Flag) {
			if !f.Hidden {
				list = append(list, "--"+f.Name)
			}
		})
	}
	for _, w := range list {
		if strings.HasPrefix(w, word) {
			io.Printf("%s\n", w)
		}
	}
}

// flagOf returns the flag that a word names, or nil if the word is not a flag.
func flagOf(fs *pflag.FlagSet, word string) *pflag.Flag {
	if name, ok := strings.CutPrefix(word, "--"); ok {
		return fs.Lookup(name)
	}
	if len(word) > 1 && word[0] == '-' {
		return fs.ShorthandLookup(word[len(word)-1:]) // in a group of short options, the last one takes the value
	}
	return nil
}

// flagValues returns the possible values of a flag, or nil if they are not known.
func flagValues(io *IO, f *pflag.Flag) []string {
	value, _ := pflag.UnquoteUsage(f)
	for kind, names := range map[string][]string{
		"node":     {"node", "nodes", "uname", "host"},
		"resource": {"resource", "rsc", "resources"},
	} {
		if io.Objects != nil && (slices.Contains(names, value) || slices.Contains(names, f.Name)) {
			return io.Objects(kind)
		}
	}
	switch f.Name {
	case "output-as":
		return []string{"text", "xml"}
	case "lifetime":
		return []string{"forever", "reboot"}
	}
	return nil
}
