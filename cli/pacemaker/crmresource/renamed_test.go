// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"strings"
	"testing"
)

// This test checks that adding a parameter does not overwrite an unrelated nvpair. The test creates an nvpair that
// already has the ID that the tool would generate for the new parameter. Such a collision can occur after someone
// changes the name of an nvpair but keeps its ID.
func TestNewParameterDoesNotReuseExistingID(t *testing.T) {
	b := newFixture(t)
	b.must("-r db -p fake -v first -i db-instance_attributes-state")
	b.must("-r db -p state -v second")
	for name, want := range map[string]string{"fake": "first", "state": "second"} {
		if got := strings.TrimSpace(b.must("-r db -g " + name)); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
}
