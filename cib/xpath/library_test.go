// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package xpath

import (
	"strconv"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// These results differ from XPath 1.0, but are those of release 70c3bf3. Replicas of different releases must agree on what
// a write selects, so read ADR 34 if an update of the library makes this test fail.
func TestResultsMatchThoseOfTheEarlierRelease(t *testing.T) {
	root := parse(t, `<cib><a><op name="m" score="-INFINITY"/></a><a><op name="m" score="1"/></a></cib>`)
	for expr, want := range map[string]int{
		`//op[@name='m'][1]`: 1, `//op['m'=@name]`: 0, `//op[@score<0]`: 1, `//op[not(string(@missing))]`: 0,
	} {
		if found, err := Select(root, expr); err != nil || len(found) != want {
			t.Errorf("%s: %d matches and error %v, want %d matches", expr, len(found), err, want)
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
