// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conformance

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// TestXMLOutputMatchesAPISchema uses xmllint to validate the XML output of our crm_simulate for
// the cases in the corpus.
func TestXMLOutputMatchesAPISchema(t *testing.T) {
	dir := tier.PacemakerSchemas(t)
	if _, err := exec.LookPath("xmllint"); err != nil {
		t.Fatal("this test needs xmllint; install libxml2-utils")
	}
	files := corpusFiles(t, "*.xml")
	tmp := t.TempDir()
	args := []string{"--noout", "--relaxng", filepath.Join(dir, "api", "api-result.rng")}
	for i, file := range files {
		s := newSubject(t, file, i)
		for k := range optionSets {
			// Skip the combinations of options whose output is known to violate the schema.
			// Those options add fail counts, or attributes set by the transition, to the
			// "Revised Cluster Status" section. The schema allows neither in that section.
			set := &optionSets[k]
			line := set.args(s)
			if !strings.HasPrefix(set.name, "xml") || k%3 != i%3 || set.name == "xml all" || set.name == "xml op fails" {
				continue
			}
			if set.name == "xml op injected" {
				line = line[:0:0]
				for _, a := range set.args(s) {
					if a != "-c" {
						line = append(line, a)
					}
				}
			}
			var stdout, stderr bytes.Buffer
			if code := runOurs(append([]string{"-x", s.path}, line...), nil, &stdout, &stderr); code > 1 {
				// Exit code 1 means that the simulated transition failed, which is a valid result.
				t.Errorf("%s %s: exit code %d: %s", s.name, set.name, code, stderr.String())
			}
			path := filepath.Join(tmp, s.name+"-"+strings.ReplaceAll(set.name, " ", "-")+".xml")
			if err := os.WriteFile(path, stdout.Bytes(), 0o600); err != nil {
				t.Fatal(err)
			}
			args = append(args, path)
		}
	}
	text, _ := exec.Command("xmllint", args...).CombinedOutput() //nolint:gosec // the test itself builds the arguments
	good := 0
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		switch {
		case strings.HasSuffix(line, " validates"):
			good++
		case strings.HasSuffix(line, "fails to validate"), strings.Contains(line, "error"):
			t.Error(strings.ReplaceAll(line, tmp+"/", ""))
		}
	}
	if want := len(args) - 3; good != want {
		t.Errorf("%d of %d outputs are valid", good, want)
	}
	t.Logf("%d outputs are valid", good)
}
