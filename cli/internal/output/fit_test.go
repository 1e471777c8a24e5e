// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that the XML output matches the schemas that are installed on the machine. An attribute must be
// omitted if those schemas do not define it.
func TestOutputMatchesInstalledSchemas(t *testing.T) {
	const full = `<resources><clone id="c" maintenance="false"><resource id="r" orphaned="false" removed="false" description="d"/></clone></resources>`
	for files, want := range map[string]string{
		"":                   full,
		"resources-2.24.rng": `<resources><clone id="c"><resource id="r" orphaned="false"/></clone></resources>`,
		"resources-2.29.rng": `<resources><clone id="c" maintenance="false"><resource id="r" orphaned="false" description="d"/></clone></resources>`,
	} {
		dir := t.TempDir()
		if files != "" {
			for _, name := range []string{files, "status-2.0.rng", "api-result.rng"} {
				if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
					t.Fatal(err)
				}
			}
		}
		root, err := document.Parse([]byte(full))
		if err != nil {
			t.Fatal(err)
		}
		fit(root, newestSchemaVersion(dir))
		if got := string(document.Compact(root)); got != want {
			t.Errorf("with %q: %s, want %s", files, got, want)
		}
	}
}
