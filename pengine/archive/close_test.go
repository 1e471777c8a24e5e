// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package archive

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/internal/clock"
)

func TestCloseDoesNotWaitForStalledDisk(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		a, err := New(dir, clock.Runtime(), slog.New(slog.NewTextHandler(&log, nil)))
		if err != nil {
			t.Fatal(err)
		}
		recovered := make(chan struct{})
		a.free = func(string) (free, size uint64, err error) {
			<-recovered
			return 1 << 40, 1 << 40, nil
		}
		a.Save(Item{Series: Input, Most: 1, CIB: cib(1)})
		if err := a.Close(); err != nil || !strings.Contains(log.String(), "not saved") {
			t.Errorf("Close returned %v and logged %q", err, log.String())
		}
		close(recovered)
		<-a.done
	})
}
