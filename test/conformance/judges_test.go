// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conformance

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// This test runs the optional corpora of crmsh inputs and heartbeat files, and fails if fewer cases pass than before.
// Each corpus has a program named "judge" that checks the results, including the wording of errors. The crmsh corpus
// needs Debian's resource-agents.
func TestShellAndConverterPassTheirCorpora(t *testing.T) {
	tier.RequireFull(t)
	program := filepath.Join(tier.Programs(t), "quorate")
	tools := t.TempDir()
	for _, name := range []string{"crm", "cibadmin"} {
		if err := os.Symlink(program, filepath.Join(tools, name)); err != nil {
			t.Fatal(err)
		}
	}
	total := regexp.MustCompile(`(?m)^all:? +(\d+) of`)
	for _, tc := range []struct {
		corpus, subject string
		want            int
	}{
		// One of the failing cases, show/bug-lf-2106, expects an SNMP community in clear text, which Quorate masks.
		{"crmsh", tools, 956},
		{"heartbeat", program + " convert", 105},
	} {
		t.Run(tc.corpus, func(t *testing.T) {
			judge := filepath.Join(tier.Corpus(t, tc.corpus), "judge")
			out, err := exec.CommandContext(t.Context(), judge, tc.subject).CombinedOutput() // The judge exits with an error if any case fails.
			match := total.FindSubmatch(out)
			if match == nil {
				t.Fatalf("the judge printed no total: %v\n%s", err, out)
			}
			if got, _ := strconv.Atoi(string(match[1])); got < tc.want {
				t.Errorf("%d cases pass, want at least %d:\n%s", got, tc.want, out)
			}
		})
	}
}
