// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/messaging/quorum"
)

func TestClusterRenameCountsAsQuorumDeviceChange(t *testing.T) {
	path := filepath.Join(t.TempDir(), "quorum_device")
	own, other := deviceFile{path, "own"}, deviceFile{path, "other"}
	if got, err := own.load(); err != nil || got != (quorum.DeviceTerms{}) {
		t.Fatalf("without a file: got %v, %v; want no terms and no error", got, err)
	}
	want := quorum.DeviceTerms{ID: 1<<63 + 1, Votes: 2}
	if err := own.save(want); err != nil {
		t.Fatal(err)
	}
	if got, err := own.load(); err != nil || got != want {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
	if got, err := other.load(); err != nil || got.ID == 0 || got.ID == want.ID || got.Votes != want.Votes {
		t.Errorf("for another cluster: got %v, %v; want another device with %d votes", got, err, want.Votes)
	}
	if err := os.WriteFile(path, []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := own.load(); err == nil || !strings.Contains(err.Error(), path) {
		t.Errorf("a damaged file gives the error %v, which does not name it", err)
	}
}
