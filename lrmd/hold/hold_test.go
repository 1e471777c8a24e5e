// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hold

import (
	"errors"
	"testing"
)

func TestGateAdmitsOnlyNewerPermitsOfItsSeal(t *testing.T) {
	var g Gate
	expect := func(p Permit, want error, position Position) {
		t.Helper()
		if err := g.Admit("web", p); !errors.Is(err, want) || g.Update("web", nil).Position != position {
			t.Errorf("Admit(%v) = %v at position %d, want %v at position %d", p, err, g.Update("web", nil).Position, want, position)
		}
	}
	expect(Permit{"", 1}, ErrExpired, 0)
	g.Seal("a")
	expect(Permit{"a", 0}, ErrExpired, 0)
	expect(Permit{"a", 3}, nil, 3)
	expect(Permit{"a", 3}, ErrExpired, 3)
	expect(Permit{"a", 2}, ErrExpired, 3)
	g.Seal("b")
	expect(Permit{"a", 4}, ErrExpired, 0)
	expect(Permit{"b", 1}, nil, 1)
}
