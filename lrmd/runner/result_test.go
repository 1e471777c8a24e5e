// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd/conformance"
)

// TestClientsReceiveCompleteAgentResult fails if a field of the agent's result does not reach the
// clients that watch the executor.
func TestClientsReceiveCompleteAgentResult(t *testing.T) {
	kept := map[string]bool{"Stuck": true, "Survivors": true} // used only inside the executor
	none := resultOf(agents.Result{})
	var r agents.Result
	for field, value := range reflect.ValueOf(&r).Elem().Fields() {
		r = agents.Result{}
		conformance.Fill(value)
		if same := cmp.Equal(none, resultOf(r)); same != kept[field.Name] {
			t.Errorf("%s: carried %v", field.Name, !same)
		}
	}
}
