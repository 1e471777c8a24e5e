// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"encoding/json"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/internal/atomicfile"
)

// The functions in this file keep one record per unit in a directory, so that the records survive a restart of this
// process. They do nothing if the name of the directory is "". I/O errors are ignored, because a full disk must not
// make an action fail. A record that could not be saved is lost when this process exits.

// loadRecord reads a unit's record into the value that record points to. It changes nothing if no record was saved.
func loadRecord(dir, name string, record any) {
	if dir != "" {
		text, _ := os.ReadFile(filepath.Join(dir, name)) //nolint:gosec // The name is that of a unit.
		_ = json.Unmarshal(text, record)
	}
}

func saveRecord(dir, name string, record any) {
	if dir == "" {
		return
	}
	if text, err := json.Marshal(record); err == nil && os.MkdirAll(dir, 0o700) == nil {
		_ = atomicfile.WriteUnsynced(filepath.Join(dir, name), text)
	}
}

func removeRecord(dir, name string) {
	if dir != "" {
		_ = os.Remove(filepath.Join(dir, name))
	}
}
