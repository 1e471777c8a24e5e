// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package xpath

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/testkit"
)

// groups returns a document with n groups. Group i has the primitives web-i and db-i.
func groups(n int) *etree.Element {
	root := etree.NewElement("resources")
	for i := range n {
		group := document.Add(root, "group")
		document.Set(group, "id", fmt.Sprint("group-", i))
		document.Set(document.Add(group, "primitive"), "id", fmt.Sprint("web-", i))
		document.Set(document.Add(group, "primitive"), "id", fmt.Sprint("db-", i))
	}
	return root
}

func TestReplaceAndStringJoinWorkOnALargeDocument(t *testing.T) {
	root := groups(2500)
	for expr, want := range map[string]string{
		`//*[replace(@id, '-', '_') = 'web_7']`:                                   "web-7",
		`//*[replace (@id, "^(\w+)-(\d+)$", '$2,$1)') = '7,db)']`:                 "db-7",
		`//*[replace(replace(@id, 'web', 'w'), '-', '') = 'w7']`:                  "web-7",
		`//*[replace(concat(name(), substring(@id, 6)), 'p', '') = 'grou-7']`:     "group-7",
		`//group[string-join(primitive/@id, ', ') = 'web-7, db-7']`:               "group-7",
		`//group[replace(string-join(*/@id, ' '), '-', '') = 'web7 db7']`:         "group-7",
		`//group[string-join(*[contains(@id, 'db')]/@id, "'") = 'db-7']`:          "group-7",
		`/*/group[8][replace(string(7 * 2), '1', '') = '4']/*[last()]`:            "db-7",
		`//*[replace(@id, 'x', 'yes') = 'db-7' or replace(@id, 'z', 'no') = 'x']`: "db-7",
	} {
		found, err := selectElements(root, expr)
		if err != nil || len(found) != 1 || document.ID(found[0]) != want {
			t.Errorf("%s selects %d elements (error: %v), want only %s", expr, len(found), err, want)
		}
	}
}

func TestMatchesWorksOnALargeDocument(t *testing.T) {
	root := groups(5000)
	for expr, want := range map[string]int{
		`//*[matches(@id, '^web-7$')]`:                            1,
		`//*[matches(@id, '^(web|db)-[0-9]{1,2}$')]`:              200,
		`//*[matches(name(), '^gr.*p$')]`:                         5000,
		`//*[matches(replace(@id, '-', ''), '(?i)^WEB7$')]`:       1,
		`//group[matches(string-join(*/@id, ' '), '^web-7 .*7')]`: 1,
	} {
		if found, err := selectElements(root, expr); err != nil || len(found) != want {
			t.Errorf("%s selects %d elements (error: %v), want %d", expr, len(found), err, want)
		}
	}
}

// The time of a match is the product of the sizes of the text and the compiled pattern.
func TestMatchesIsChargedForItsPattern(t *testing.T) {
	root := groups(1)
	long, pattern := strings.Repeat("a", 100_000), strings.Repeat("a?", 5000)+"b"
	document.Set(root, "long", long)
	document.Set(root, "pattern", pattern)
	document.Add(root, long)
	repeated := "'" + strings.Repeat("(?:a?){1000}", 5) + "b'"
	for name, tc := range map[string]struct {
		expr string
		want error
	}{
		"pattern in the document": {`/*[matches(@long, string(@pattern))]`, ErrSyntax},
		"counted repetition":      {`/*[matches(@long, ` + repeated + `)]`, ErrBound},
		"long name":               {`/*/*[matches(name(), ` + repeated + `)]`, ErrBound},
		"huge compiled pattern":   {`/*[matches('', '` + strings.Repeat("a{1000}", 500) + `')]`, ErrBound},
	} {
		began := time.Now()
		if _, err := Select(root, tc.expr); !errors.Is(err, tc.want) {
			t.Errorf("%s: error %v after %v, want %v", name, err, time.Since(began), tc.want)
		}
	}
}

func TestArgumentsOfUnknownSizeAreRefused(t *testing.T) {
	for expr, want := range map[string]string{
		`//*[matches(@id, concat('^', @id))]`:     "as quoted text",
		`//*[matches(@id)]`:                       "takes 2 arguments",
		`//*[matches(@id, '(')]`:                  "the pattern of matches()",
		`//*[replace(@id, @id, 'x')]`:             "as quoted text",
		`//*[replace(@id, 'x', @id)]`:             "as quoted text",
		`//*[replace(@id, 'x', 'a' or 'b')]`:      "as quoted text",
		`//*[string-join(//@id, string(/*/@id))]`: "as quoted text",
		`//*[replace(@id, 'x')]`:                  "takes 3 arguments",
		`//*[replace(@id, 'x', 'y]`:               "takes 3 arguments",
		`//*[replace(replace(@id), 'x', 'y')]`:    "takes 3 arguments",
		`//*[string-join()]`:                      "takes 2 arguments",
		`//*[replace(@id, '(', '')]`:              "the pattern of replace()",
	} {
		if _, err := Select(groups(1), expr); !errors.Is(err, ErrSyntax) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want a syntax error with %q", expr, err, want)
		}
	}
}

// Without their costs, these expressions would run for minutes or allocate gigabytes.
func TestGrowingStringsAndSlowSearchesAreStopped(t *testing.T) {
	root := groups(1000)
	document.Set(root, "long", strings.Repeat("a", 500_000))
	document.Set(root, "short", strings.Repeat("a", 1000))
	for range 500 {
		document.Add(document.Add(root, "text"), "part").SetText(strings.Repeat("a", 200))
	}
	document.Add(root, strings.Repeat("a", 100_000))
	literal := "'" + strings.Repeat("a", 2000) + "'"
	// Each match of this pattern reads the rest of the string.
	const slow = `'a.*b|a'`
	for name, expr := range map[string]string{
		"long replacement":   `/*[replace(@long, 'a', ` + literal + `)]`,
		"nested replacement": `/*[` + strings.Repeat("replace(", 12) + `'a'` + strings.Repeat(`, 'a', 'aaaaaaaa')`, 12) + `]`,
		"long separator":     `//*[string-join(//@id, ` + literal + `)]`,
		"long value":         `/*[replace(@long, ` + slow + `, '')]`,
		"long name":          `/*/*[replace(name(), ` + slow + `, '')]`,
		"text of many nodes": `/*[replace(., ` + slow + `, '')]`,
		"concatenation":      `/*[replace(concat(@short` + strings.Repeat(",@short", 200) + `), ` + slow + `, '')]`,
		"joined values":      `/*[replace(string-join(//part, ''), ` + slow + `, '')]`,
		"grown value":        `/*[replace(replace(@short, 'a', '` + strings.Repeat("a", 200) + `'), ` + slow + `, '')]`,
		"literals only":      `replace(replace(` + literal + `, 'a', ` + literal + `), ` + slow + `, '')`,
		"computed number":    `//*[replace(number('1e300'), '(0*){200}1|0', '')]`,
		"large pattern":      `/*[replace(@long, '(a?){1000}b', '')]`,
	} {
		var err error
		if n := testkit.Allocated(func() { _, err = Select(root, expr) }); !errors.Is(err, ErrBound) || n > 1<<30 {
			t.Errorf("%s: %v, %d MiB allocated", name, err, n>>20)
		}
	}
}
