// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan

import (
	"testing"

	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// The list of prerequisites changes when a distant constraint does. That must not hold back the resources that are
// related to a running action.
func TestPrerequisitesDoNotDistinguishActions(t *testing.T) {
	start := func(name, value string) *graph.Action {
		return &graph.Action{Operation: "start", Attributes: []graph.Attr{{Name: name, Value: value}}}
	}
	for name, want := range map[string]bool{status.PrerequisitesParam: true, "ip": false} {
		if got := haveSameParams(start(name, "a"), start(name, "a b")); got != want {
			t.Errorf("haveSameParams with different values of %s = %t, want %t", name, got, want)
		}
	}
}
