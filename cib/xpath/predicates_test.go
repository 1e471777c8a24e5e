// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package xpath

import (
	"strconv"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestOnlyPredicatesThatAreOneConditionAreMarked(t *testing.T) {
	// A percent sign shows where the operator belongs.
	for _, marked := range []string{
		`//a[not(@b)%]`, `//a[ starts-with (@id, ']') %][1]`, `//a[not(b[contains(@c, "(")%])%]`, `//a[b[not(@c)%]]`,
		`//a[last()]`, `//a[count(b)]`, `//a[not(@b) + count(c)]`, `//a[string(@b) = 'c']`, `//a[not(b)[1]]`,
		`//a[@b = '[not(c)]']`, `//a[(not(b))]`, `//a[text()]`, `//a[not(@b)`, `]`, `'`,
	} {
		expr, want := strings.ReplaceAll(marked, "%", ""), strings.ReplaceAll(marked, "%", " or false()")
		if got := markConditions(expr); got != want {
			t.Errorf("markConditions(%q) = %q, want %q", expr, got, want)
		}
	}
}

func TestCommonExpressionsTakeLinearTime(t *testing.T) {
	const siblings = 5000
	root := parse(t, "<cib/>")
	for i := range siblings {
		document.Add(root, "x", "id", "r"+strconv.Itoa(i))
	}
	for _, expr := range []string{
		`//x`, `//x/@id`, `//*[@id]`, `//x[not(@a)]`, `/cib/x[starts-with(@id,'r')]`, `//x[@id and not(@a)]`, `//x[@id][contains(@id,'r')]`,
	} {
		if found, err := selectBounded(root, expr, 50*siblings); err != nil || len(found) != siblings {
			t.Errorf("%s: %d matches, error %v", expr, len(found), err)
		}
	}
}
