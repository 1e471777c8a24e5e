// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"strings"
	"testing"
)

func TestLogIsQuotedOnOneBoundedLine(t *testing.T) {
	for text, want := range map[string]string{
		"":                        "",
		"\n \n":                   "",
		"a\nb\nc\nd\n":            "'b', 'c', 'd'",
		"red \x1b[31m\xff\n":      `'red \x1b[31m\xff'`,
		strings.Repeat("é", 5000): "'" + strings.Repeat("é", maxJournalLine/2) + "...'",
	} {
		if got := quoteLog(text); got != want {
			t.Errorf("quoteLog(%.20q) = %q, want %q", text, got, want)
		}
	}
}
