// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"strings"
	"testing"
)

// A new parameter must not overwrite an unrelated nvpair that happens to have the new parameter's default ID. Such a
// collision occurs when an nvpair is renamed but keeps its ID.
func TestNewParameterDoesNotOverwriteNvpairOnIDCollision(t *testing.T) {
	b := newFixture(t)
	b.must("-r db -p fake -v first -i db-instance_attributes-state")
	b.must("-r db -p state -v second")
	for name, want := range map[string]string{"fake": "first", "state": "second"} {
		if got := strings.TrimSpace(b.must("-r db -g " + name)); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
}
