// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package secret

import (
	"strconv"
	"testing"
)

// This test checks that a secret is readable at every moment of an update. Otherwise a monitor could fail, and the
// cluster would stop the resource.
func TestSecretStaysReadableDuringUpdate(t *testing.T) {
	dir, key := t.TempDir(), Key{Resource: "db", Param: "password"}
	if err := Folder(dir).Set(key, "first"); err != nil {
		t.Fatal(err)
	}
	for i := range 20 {
		done := make(chan error, 1)
		go func() { done <- Folder(dir).Set(key, strconv.Itoa(i)) }()
		var failed error
		for len(done) == 0 && failed == nil {
			_, failed = resolveAvailable(dir, "db", map[string]string{"password": Placeholder})
		}
		if err := <-done; err != nil || failed != nil {
			t.Fatalf("writing: %v; reading: %v", err, failed)
		}
	}
}
