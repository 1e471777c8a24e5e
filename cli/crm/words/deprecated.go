// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package words forwards to package admin/words, so that programs written for earlier releases still compile.
//
// Deprecated: This package has moved to [github.com/quorate/quorate/admin/words].
package words

import (
	"io"
	"iter"

	"github.com/quorate/quorate/admin/words"
)

// These types have moved to the new package.
type (
	Command = words.Command
	Joiner  = words.Joiner
)

// These variables have moved to the new package.
var (
	ErrQuote  = words.ErrQuote
	ErrEscape = words.ErrEscape
)

// Commands calls [words.Commands], and omits the commands that have no text.
func Commands(r io.Reader) iter.Seq2[Command, error] {
	return func(yield func(Command, error) bool) {
		for cmd, err := range words.Commands(r) {
			if (cmd.Text != "" || err != nil) && !yield(cmd, err) {
				return
			}
		}
	}
}

// Join calls [words.Join].
func Join(list []string) string { return words.Join(list) }

// Mark calls [words.Mark].
func Mark(list []string, at int) string { return words.Mark(list, at) }

// Open calls [words.Open].
func Open(text string) bool { return words.Open(text) }

// Plain calls [words.Plain].
func Plain(s string) bool { return words.Plain(s) }

// Quote calls [words.Quote].
func Quote(s string) string { return words.Quote(s) }

// Split calls [words.Split].
func Split(line string) ([]string, error) { return words.Split(line) }
