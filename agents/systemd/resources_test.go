// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"testing"

	"github.com/quorate/quorate/agents"
)

func TestExecutorDecidesWhetherUnitWithDropInIsResource(t *testing.T) {
	properties := map[string]any{
		"Names":       []string{"db.service", "alias.service"},
		"DropInPaths": []string{"/run/systemd/system/db.service.d/" + dropInName},
	}
	for _, tc := range []struct {
		name, typ, action string
		neighbors         agents.Neighbors
		want              bool
	}{
		{"listed", "app", "stop", agents.Neighbors{Units: []string{"db"}, IsComplete: true}, true},
		{"listed by its alias", "app", "stop", agents.Neighbors{Units: []string{"alias"}, IsComplete: true}, true},
		{"init script", "app", "stop", agents.Neighbors{Units: []string{"db.sh"}, IsComplete: true}, true},
		{"not listed", "app", "stop", agents.Neighbors{IsComplete: true}, false},
		{"own unit", "db", "stop", agents.Neighbors{IsComplete: true}, true},
		{"incomplete list", "app", "stop", agents.Neighbors{}, true},
		{"not probed yet", "app", "monitor", agents.Neighbors{IsComplete: true}, true},
		{"deleted", "app", "monitor", agents.Neighbors{DisownedUnits: []string{"db"}}, false},
		{"added again", "app", "monitor", agents.Neighbors{DisownedUnits: []string{"db"}, Units: []string{"db.service"}}, true},
	} {
		c := New(Config{})
		ctx := c.withNeighbors(t.Context(), agents.Request{Type: tc.typ, Action: tc.action, Neighbors: tc.neighbors})
		if got := c.resources.contains(ctx, properties); got != tc.want {
			t.Errorf("%s: contains returns %v, want %v", tc.name, got, tc.want)
		}
	}
}
