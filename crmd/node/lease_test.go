// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a stored lease is loaded only if the boot ID is known and has not changed.
func TestSavedWatchdogLeaseIsIgnoredAfterAReboot(t *testing.T) {
	lease := step.Lease{From: time.Second, Until: time.Minute}
	for _, tt := range []struct {
		writer, reader string
		want           step.Lease
	}{{"a", "a", lease}, {"a", "b", step.Lease{}}, {"", "", step.Lease{}}} {
		path := filepath.Join(t.TempDir(), "lease")
		(&leaseFile{path: path, boot: tt.writer, log: slog.New(slog.DiscardHandler)}).store(lease)
		if got := (&leaseFile{path: path, boot: tt.reader}).load(); got != tt.want {
			t.Errorf("boot %q read %v from boot %q, want %v", tt.reader, got, tt.writer, tt.want)
		}
	}
}
