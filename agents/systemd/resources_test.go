// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"testing"

	"github.com/quorate/quorate/agents"
)

func TestDisownedUnitIsNoResourceDespiteItsDropIn(t *testing.T) {
	properties := map[string]any{
		"Names":       []string{"db.service"},
		"DropInPaths": []string{"/run/systemd/system/db.service.d/" + dropInName},
	}
	var s resourceSet
	s.Store("db.service", true)
	for _, step := range []struct {
		when      string
		neighbors agents.Neighbors
		want      bool
	}{
		{"after another resource was deleted", agents.Neighbors{DisownedUnits: []string{"web"}}, true},
		{"after the resource was deleted", agents.Neighbors{DisownedUnits: []string{"db"}}, false},
		{"after it was added again", agents.Neighbors{DisownedUnits: []string{"db"}, Units: []string{"db.service"}}, true},
	} {
		s.markDisowned(step.neighbors)
		if got := s.contains(properties); got != step.want {
			t.Errorf("%s, contains returns %v, want %v", step.when, got, step.want)
		}
	}
}
