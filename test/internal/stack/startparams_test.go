// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a parameter of the start operation is not mistaken for a configuration change. The start
// operation of a service has its own parameter. In maintenance mode, the cluster stack is restarted on the node
// that runs the service. The configuration has not changed, so the service must keep running when maintenance mode
// ends.
func TestStartOperationParameterCausesNoRestart(t *testing.T) {
	const text = `cluster nodes=3
resource name=web prefer=node2 start=1s
maintenance for=60s
write after=5s`
	for name, isTraced := range map[string]bool{"control": false, "the start is traced": true} {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(text)
			if err != nil {
				t.Fatal(err)
			}
			var trace bytes.Buffer
			w := newWorld(s, &trace)
			if isTraced {
				set := document.Add(document.ByID(w.nodes[0].disk.stored, "op", "web-start"), "instance_attributes", "id", "traced")
				document.Add(set, "nvpair", "id", "traced-on", "name", "trace_ra", "value", "1")
			}
			w.begin()
			for restarted := false; w.failure == nil && !w.finished; w.advance() {
				if m := w.machine("node2"); !restarted && w.script.done() {
					restarted = true
					m.stopStack(func() { w.afterFault(restTime, m.restorePower) })
				}
			}
			_, later, _ := strings.Cut(trace.String(), "STEP write")
			if w.failure != nil || strings.Contains(later, "agent: stop of web begins") {
				t.Errorf("the healthy service was stopped; failure: %v", w.failure)
			}
		})
	}
}
