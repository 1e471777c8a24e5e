// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package xpath

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

func TestResultsAreThoseOfXPath1(t *testing.T) {
	root := parse(t, `<cib id="0"><a id="a1"><a id="a2"><op id="1" name="m" score="-INFINITY"/></a><op id="2" name="m" score="1"/>`+
		`<op id="3" name="m"/></a></cib>`)
	for expr, want := range map[string]string{
		`//op[@name='m'][1]`:                 "1 2",
		`//op['m'=@name]`:                    "1 2 3",
		`//op[@score<0]`:                     "",
		`//op[not(string(@score))]`:          "3",
		`//op[not(@score)][1]`:               "3",
		`(//a/op)[1]`:                        "1",
		`(//a/op) [last()]`:                  "3",
		`/descendant::a[@id='a2']//op`:       "1",
		`/descendant::op[@name][@score]`:     "1 2",
		`//a/node()[1]`:                      "a2 1",
		`//op[@name=')[' or @id='[not(1)]']`: "",
	} {
		found, err := selectElements(root, expr)
		var ids []string
		for _, e := range found {
			ids = append(ids, document.ID(e))
		}
		if got := strings.Join(ids, " "); err != nil || got != want {
			t.Errorf("%s selects %q with error %v, want %q", expr, got, err, want)
		}
	}
	if _, err := Select(root, `//descendant::op[@name][2]`); !errors.Is(err, ErrSyntax) {
		t.Errorf("an expression that the library miscounts is not refused: %v", err)
	}
}

func TestPathToSelectsOnlyItsElement(t *testing.T) {
	root := parse(t, `<cib><s/><s><x id="a"/><x id="a"/><x/><y id="it's"/><y id="b"><z/></y></s></cib>`)
	all, _ := Trails(root, "//*")
	for _, trail := range all {
		if found, err := selectElements(root, PathTo(trail)); err != nil || len(found) != 1 || found[0] != trail.End() {
			t.Errorf("%s selects %d elements with error %v", PathTo(trail), len(found), err)
		}
	}
}

func TestOnlyNamesAndAttributeTestsArePlain(t *testing.T) {
	for expr, want := range map[string]bool{
		`/cib[@epoch='1' and @a!="(2)"]//*[op/@id]|//x[not(@y)]`: true,
		`//op[1]`: false, `//op['m'=@name]`: false, `//op[@score<0]`: false, `//op[@n=1]`: false, `//op/..`: false, `//op[last()]`: false,
	} {
		if IsPlain(expr) != want {
			t.Errorf("IsPlain(%s) is not %t", expr, want)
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

// selectElements returns the elements that an expression selects, ignoring other kinds of nodes.
func selectElements(root *etree.Element, expr string) ([]*etree.Element, error) {
	matches, err := Select(root, expr)
	if err != nil {
		return nil, err
	}
	var found []*etree.Element
	for _, m := range matches {
		if m.Attr == "" && !m.Text && m.Element != nil {
			found = append(found, m.Element)
		}
	}
	return found, nil
}
