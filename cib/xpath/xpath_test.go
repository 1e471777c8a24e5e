// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package xpath

import (
	"errors"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/testkit"
)

const sample = `<cib epoch="7"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="o-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<resources>
<group id="g"><primitive id="ip" class="ocf" type="IPaddr2"/><primitive id="web" class="systemd" type="nginx"/></group>
<clone id="c"><primitive id="d" class="ocf" type="Dummy"/></clone>
</resources><!--note--></configuration><status>text</status></cib>`

func parse(t testing.TB, text string) *etree.Element {
	t.Helper()
	root, err := document.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func TestSelectReturnsMatchingNodes(t *testing.T) {
	root := parse(t, sample)
	for expr, want := range map[string][]string{
		`/cib`:                          {"cib"},
		`/`:                             {"/"},
		`//primitive`:                   {"ip", "web", "d"},
		`//primitive[@class='ocf']`:     {"ip", "d"},
		`//group[@id="g"]`:              {"g"},
		`//clone/primitive[@id="d"]/..`: {"c"},
		`//resources/descendant::primitive[@id="ip"]`:          {"ip"},
		`//nvpair[@name='stonith-enabled']`:                    {"o-s"},
		`//*[starts-with(@id,'cib-')]`:                         {"cib-bootstrap-options"},
		`//primitive[2]`:                                       {"web"},
		`//group/primitive[last()]`:                            {"web"},
		`//primitive[@id='web']/preceding-sibling::*`:          {"ip"},
		`//primitive[@id='ip']/following-sibling::*`:           {"web"},
		`//primitive | //group`:                                {"g", "ip", "web", "d"},
		`//primitive[@id='ip'] | //primitive`:                  {"ip", "web", "d"},
		`//primitive/@type`:                                    {"@type=IPaddr2", "@type=nginx", "@type=Dummy"},
		`//status/text()`:                                      {"text"},
		`//comment()`:                                          {"note"},
		`//*[@id='web']/ancestor::group`:                       {"g"},
		`//tags`:                                               nil,
		`//primitive[not(@id='d') and @class]`:                 {"ip", "web"},
		`/cib/configuration/resources/*[count(primitive) = 2]`: {"g"},
	} {
		matches, err := Select(root, expr)
		if err != nil {
			t.Errorf("%s: %v", expr, err)
			continue
		}
		var got []string
		for _, m := range matches {
			switch {
			case m.Element == nil:
				got = append(got, "/")
			case m.Attr != "":
				got = append(got, "@"+m.Attr+"="+m.Value)
			case m.Text:
				got = append(got, m.Value)
			case document.ID(m.Element) != "":
				got = append(got, document.ID(m.Element))
			default:
				got = append(got, m.Element.Tag)
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: %s", expr, diff)
		}
	}
}

func TestInvalidExpressionsAreRejected(t *testing.T) {
	root := parse(t, sample)
	for _, expr := range []string{
		``, `//`, `//[`, `//primitive[`, `1+1`, `'text'`, `count(//primitive)`, `//primitive[@id=']`, `foo(`, `//a[unknown()]`,
		strings.Repeat("/a", MaxExpression),
	} {
		if got, err := Select(root, expr); !errors.Is(err, ErrSyntax) {
			t.Errorf("%.40q: %v, %v", expr, got, err)
		}
	}
}

func TestExpensiveExpressionIsStopped(t *testing.T) {
	root := document.New("a")
	for range 200 {
		document.Add(document.Add(root, "b"), "c")
	}
	_, err := selectBounded(root, `//*[//*[//*[@x]]]`, 100_000)
	if !errors.Is(err, ErrBound) {
		t.Errorf("error %v, want ErrBound", err)
	}
}

func TestOnlyAllowedFunctionsAreAccepted(t *testing.T) {
	root := parse(t, sample)
	for _, expr := range []string{
		`//*[translate(@id,'IP','ip')='ip' and (not(../x) or (@a div (2) = 1))]`, `//*[text() and normalize-space ( . ) = "replace(x)"]`,
		`//primitive[position() = last()][string-length(concat(@id, substring-before(@type, 'y'))) > number(2)]`, `child::node()`,
		`//*[matches (@id, 'x')]`, `//*[lower-case(@id)='x']`, `//*[ends-with(@id, 'p')]`,
	} {
		if _, err := Select(root, expr); err != nil {
			t.Errorf("%s: %v", expr, err)
		}
	}
	for _, expr := range []string{
		`//*[upper-case(@id)='X']`, `//*[fn:tokenize(@id, ',')='x']`,
	} {
		if _, err := Select(root, expr); !errors.Is(err, ErrSyntax) || !strings.Contains(err.Error(), "not a function of XPath 1.0") {
			t.Errorf("%s: %v", expr, err)
		}
	}
}

// An expression must be stopped if its functions process too much text, even if it visits only a few nodes.
func TestExpensiveStringFunctionsAreStopped(t *testing.T) {
	root := parse(t, sample)
	document.Set(root, "long", strings.Repeat("long ", 200_000))
	for range 10_000 {
		document.Add(root, "x")
	}
	nested := func(n int, call, inner, rest string) string {
		return "//*[" + strings.Repeat(call+"(", n) + inner + strings.Repeat(rest+")", n) + "='x']"
	}
	literal := "'" + strings.Repeat("ab", 1000) + "'"
	for what, expr := range map[string]string{
		"of the document": nested(150, "translate", "/cib/@long", ",'l','k'"),
		"many times":      `//*[contains(/cib/@long, 'x')]`,
		"joined":          `//*[concat(/cib/@long` + strings.Repeat(`,/cib/@long`, 600) + `)='x']`,
		"of its own":      nested(100, "normalize-space", literal, ""),
		"in letters":      `//*[translate(` + literal + `,` + literal + `,` + literal + `)='x']`,
	} {
		var err error
		if n := testkit.Allocated(func() { _, err = Select(root, expr) }); !errors.Is(err, ErrBound) || n > 2<<30 {
			t.Errorf("%s: %v, %d MiB allocated", what, err, n>>20)
		}
	}
	// Realistic expressions stay far below the limits.
	many := `//*[starts-with(@id,'resource-') ` + strings.Repeat(`or starts-with(@id,'resource-') `, 50) + `]`
	for _, expr := range []string{many, `//*[contains(translate(@id,'ABCDEFGHIJKLMNOPQRSTUVWXYZ','abcdefghijklmnopqrstuvwxyz'),'ip')]`} {
		if _, err := Select(root, expr); err != nil {
			t.Errorf("%s: %v", expr, err)
		}
	}
}

func FuzzSelect(f *testing.F) {
	for _, s := range []string{`//primitive[@class='ocf']/..`, `//*[starts-with(@id,'cib-')]`, `//a | //b[1]/@c`, `count(//x) > 1`} {
		f.Add(s)
	}
	f.Add(`//*[replace(string-join(*/@id, ','), '(i)p', "$1") = 'i']`)
	root := parse(f, sample)
	f.Fuzz(func(t *testing.T, expr string) {
		matches, err := selectBounded(root, expr, 100_000)
		if err != nil && !errors.Is(err, ErrSyntax) && !errors.Is(err, ErrBound) {
			t.Fatalf("unexpected error %v", err)
		}
		for _, m := range matches {
			if m.Element != nil && m.Element != root && m.Element.Parent() == nil {
				t.Fatal("match outside of the document")
			}
		}
	})
}
