// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package advice

import (
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
)

// This test compares the hints that Check returns with the expected hints in testdata. If a test case defines no
// nodes, the test adds the nodes db1.example.com and db2.example.com. A test case can prevent that with the
// argument "alone".
func TestCheckReturnsHintsForLikelyMistakes(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			in := d.Input
			for _, section := range []string{"crm_config", "nodes", "resources", "constraints"} {
				if !strings.Contains(in, "<"+section) {
					in += "<" + section + "/>"
				}
			}
			if !d.HasArg("alone") {
				in = strings.Replace(in, "<nodes/>", `<nodes><node id="1" uname="db1.example.com"/><node id="2" uname="db2.example.com"/></nodes>`, 1)
			}
			root, lines, err := document.ParseLines([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>` +
				in + `</configuration><status/></cib>`))
			if err != nil {
				t.Fatalf("%s: %v", d.Pos, err)
			}
			if faults := schema.Validate(root, lines); len(faults) > 0 {
				t.Fatalf("%s: not valid: %v", d.Pos, faults)
			}
			var b strings.Builder
			for _, h := range Check(root, lines, time.Unix(1_800_000_000, 0)) {
				b.WriteString(h.String())
				if h.Chosen {
					b.WriteString(" (chosen)")
				}
				b.WriteString("\n")
			}
			return b.String()
		})
	})
}
