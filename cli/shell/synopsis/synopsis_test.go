// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package synopsis

import (
	"fmt"
	"strings"
	"testing"
)

func TestCheckReportsFirstInvalidArgument(t *testing.T) {
	for _, c := range [][3]string{
		{"", "", "0 [] true"},
		{"", "a", "0 [] false"},
		{"ID {show NAME|set NAME VALUE}", "a sow b", "1 [show set] false"},
		{"ID {show NAME|set NAME VALUE}", "a set b", "3 [VALUE] false"},
		{"ID {show NAME|set NAME VALUE}", "a show b c", "3 [] false"},
		{"[force|--confirm TIME]…", "--confirm 5m force", "3 [force --confirm] true"},
		{"ID… [NODE]", "a b", "2 [ID NODE] true"},
		{"[A:]B[:C]", "", "0 [[A:]B[:C]] false"},
	} {
		if got := fmt.Sprint(Check(c[0], strings.Fields(c[1]))); got != c[2] {
			t.Errorf("%q: %s", c, got)
		}
	}
}
