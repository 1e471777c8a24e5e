// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pattern

import "testing"

func TestPatternFindsTheLongestMatch(t *testing.T) {
	for _, c := range []struct{ expr, text, want string }{
		{`db|db-main`, "db-main", "db-main"},
		{`\<db|\<db-main\>`, "old-db-main", "db-main"},
		{`\<db\>`, "mydb", ""},
		{`\<db\>`, "db2", ""},
		{"\\`db\\'", "db", "db"},
		{"\\`db", "old-db", ""},
		{`db-\w+`, "db-main", "db-main"},
		{`db2**`, "db22", "db22"},
		{`a\\<`, `a\<`, `a\<`},
		{`db[0-9]{,2}`, "db123", "db12"},
		{`db\{,2}`, "db{,2}", "db{,2}"},
		{`db[^{,]`, "db0", "db0"},
		{`[]{,][[:alpha:]{,]x{,1}`, "00x]ax", "]ax"},
		{`\[a{,1}]`, "[]", "[]"},
		{`DB`, "db", ""},
	} {
		re, err := Compile(c.expr)
		if err != nil {
			t.Errorf("%s: %v", c.expr, err)
		} else if got := re.FindString(c.text); got != c.want {
			t.Errorf("%s finds %q in %q, want %q", c.expr, got, c.text, c.want)
		}
	}
}

func TestCaseFoldedPatternIgnoresCase(t *testing.T) {
	re, err := CompileFold(`\<node3\>`)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"NODE3": true, "node3.example": true, "node30": false} {
		if got := re.MatchString(name); got != want {
			t.Errorf("match of %s is %t, want %t", name, got, want)
		}
	}
}

func TestCompileRejectsInvalidExpression(t *testing.T) {
	if _, err := Compile(`\<db(`); err == nil {
		t.Error("an unclosed group was accepted")
	}
}
