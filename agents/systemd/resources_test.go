// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"testing"

	"github.com/quorate/quorate/agents"
)

func TestDropInFileMarksUnitAsClusterResource(t *testing.T) {
	properties := map[string]any{
		"Names":       []string{"db.service", "alias.service"},
		"DropInPaths": []string{"/run/systemd/system/db.service.d/" + dropInName},
	}
	for _, tc := range []struct {
		name, typ string
		neighbors agents.Neighbors
		want      bool
	}{
		{"stopped", "app", agents.Neighbors{}, true},
		{"configured", "app", agents.Neighbors{Units: []string{"db"}, IsComplete: true}, true},
		{"configured under its alias", "app", agents.Neighbors{Units: []string{"alias"}, IsComplete: true}, true},
		{"not configured", "app", agents.Neighbors{Units: []string{"app"}, IsComplete: true}, false},
		{"own unit of an orphan", "db", agents.Neighbors{IsComplete: true}, true},
		{"deleted", "app", agents.Neighbors{DisownedUnits: []string{"db"}}, false},
		{"deleted under its alias", "app", agents.Neighbors{DisownedUnits: []string{"alias"}}, false},
		{"own unit", "db", agents.Neighbors{DisownedUnits: []string{"db"}}, true},
		{"added again", "app", agents.Neighbors{DisownedUnits: []string{"db"}, Units: []string{"db.service"}}, true},
		{"added as an init script", "app", agents.Neighbors{DisownedUnits: []string{"db"}, Units: []string{"db.sh"}}, true},
	} {
		c := New(Config{})
		ctx := c.withNeighbors(t.Context(), agents.Request{Type: tc.typ, Action: "stop", Neighbors: func() agents.Neighbors { return tc.neighbors }})
		if got := c.resources.contains(ctx, properties); got != tc.want {
			t.Errorf("%s: contains returns %v, want %v", tc.name, got, tc.want)
		}
	}
}
