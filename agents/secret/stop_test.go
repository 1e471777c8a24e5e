// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package secret

import (
	"maps"
	"testing"
)

func TestStopReceivesAvailableSecretsIfOneIsMissing(t *testing.T) {
	dir := t.TempDir()
	if err := Folder(dir).Set(Key{Resource: "db", Param: "user"}, "owner"); err != nil {
		t.Fatal(err)
	}
	got, refused := ForAction(dir, "db", "stop", map[string]string{"user": placeholder, "password": placeholder})
	if want := map[string]string{"user": "owner", "password": placeholder}; refused != nil || !maps.Equal(got, want) {
		t.Errorf("got %v and the failure %v, want %v", got, refused, want)
	}
}
