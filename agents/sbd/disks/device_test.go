// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disks

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging/qdevice/disk"
)

func TestSlotsDoNotOverwriteQuorumData(t *testing.T) {
	const size = disk.Blocks * disk.BlockSize
	path, before := filepath.Join(t.TempDir(), "disk"), make([]byte, 2<<20)
	copy(before, bytes.Repeat([]byte(quorumMagic), size/len(quorumMagic)))
	timeouts := sbd.DefaultTimeouts()
	timeouts.Allocate = 0
	if err := errors.Join(os.WriteFile(path, before, 0o600), Create(path, timeouts, true), Allocate(t.Context(), clock.Runtime(), path, "one")); err != nil {
		t.Fatal(err)
	}
	after, _ := os.ReadFile(path)
	if table, err := sbd.Parse(after[size:], fileSector); table.Find("one") != 0 || !bytes.Equal(after[:size], before[:size]) {
		t.Errorf("the mailboxes are not stored after the quorum data: %v", err)
	}
}
