// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package faults

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// This test checks the table in messaging-faults.md. Every test in the table must exist, and every
// fault test in this package must be in the table.
func TestFaultTableInDocsMatchesTests(t *testing.T) {
	table, err := os.ReadFile("../../docs/design/messaging-faults.md")
	if err != nil {
		t.Fatal(err)
	}
	exist, here := map[string]bool{}, map[string]bool{}
	files, err := filepath.Glob("*_test.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, pattern := range []string{"judge/*_test.go", "../e2e/*_test.go", "../sim/*_test.go", "../../messaging/engine/*_test.go"} {
		more, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, more...)
	}
	body := regexp.MustCompile(`(?m)^func (Test\w+)\(`)
	for _, f := range files {
		src, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range body.FindAllStringSubmatch(string(src), -1) {
			exist[m[1]] = true
			if filepath.Dir(f) == "." {
				here[m[1]] = true
			}
		}
	}
	for _, m := range regexp.MustCompile("`(Test\\w+)`").FindAllStringSubmatch(string(table), -1) {
		if !exist[m[1]] {
			t.Errorf("%s does not exist", m[1])
		}
	}
	for name := range here {
		if name == "TestMain" || name == t.Name() {
			continue
		}
		if !strings.Contains(string(table), "`"+name+"`") {
			t.Errorf("%s is not in the table", name)
		}
	}
}
