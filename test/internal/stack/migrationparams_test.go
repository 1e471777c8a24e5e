// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a parameter of the migrate_from operation is not mistaken for a configuration change. A VM
// whose migrate_from operation has its own parameter migrates, and an administrator then refreshes the VM. The
// configuration has not changed, so the VM must be neither reloaded nor restarted.
func TestMigrationParameterIsNotMistakenForConfigurationChange(t *testing.T) {
	const text = `cluster nodes=3
resource name=vm kind=vm prefer=node2 migrate_from=1s
move resource=vm to=node3
refresh resource=vm`
	for name, isTraced := range map[string]bool{"control": false, "the migration is traced": true} {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(text)
			if err != nil {
				t.Fatal(err)
			}
			var trace bytes.Buffer
			w := newWorld(s, &trace)
			if isTraced {
				set := document.Add(document.ByID(w.nodes[0].disk.stored, "op", "vm-migrate_from"), "instance_attributes", "id", "traced")
				document.Add(set, "nvpair", "id", "traced-on", "name", "trace_ra", "value", "1")
			}
			for w.begin(); w.failure == nil && !w.finished; {
				w.advance()
			}
			_, later, _ := strings.Cut(trace.String(), "STEP refresh")
			if action := regexp.MustCompile(`.*agent: (stop|reload-agent) of vm.*`).FindString(later); w.failure != nil || action != "" {
				t.Errorf("the healthy machine was disturbed: %q; failure: %v", action, w.failure)
			}
		})
	}
}
