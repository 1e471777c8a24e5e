// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sbdtool

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/internal/clock"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Error(err)
	}
}

func diskWithSlot(t *testing.T) sbd.Settings {
	t.Helper()
	path := filepath.Join(t.TempDir(), "disk")
	must(t, os.WriteFile(path, make([]byte, 1<<20), 0o600), disks.Create(path, sbd.DefaultTimeouts(), false),
		disks.Allocate(t.Context(), clock.Runtime(), path, "one"))
	return sbd.Settings{Devices: []string{path}, Node: "one"}
}

// This test checks that a node that reboots in less than msgwait is reset only once. A sender writes a poison pill
// to the node's slot. On each simulated boot, the node calls awaitFencing and then clears the slot, as the sbd
// daemon does at startup. The sender must complete the fencing before the slot is cleared, or it would write the
// pill again.
func TestNodeIsResetOnlyOnceAfterFastReboot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, sent := diskWithSlot(t), make(chan error, 1)
		go func() { sent <- disks.Send(t.Context(), clock.Runtime(), s, "one", sbd.Reset) }()
		boots := 0
		for ; len(sent) == 0; boots++ {
			<-time.After(7 * time.Second)
			awaitFencing(t.Context(), s)
			_ = disks.Send(t.Context(), clock.Runtime(), s, "one", sbd.Clear)
		}
		if err := <-sent; err != nil || boots != 1 {
			t.Errorf("the node was reset %d times; error: %v", boots, err)
		}
	})
}

func TestSBDStartIsDelayedOnlyWhenNecessary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := func(name string, s sbd.Settings, want time.Duration) {
			began := time.Now()
			awaitFencing(t.Context(), s)
			if got := time.Since(began); got != want {
				t.Errorf("%s: waited for %v, want %v", name, got, want)
			}
		}
		s := diskWithSlot(t)
		disk := s.Devices[0]
		check("no pill", s, 0)
		check("one disk is missing", sbd.Settings{Devices: []string{disk + "2", disk}, Node: "one"}, 0)
		check("all disks are missing", sbd.Settings{Devices: []string{disk + "2"}, Node: "one"}, diskTimeout)
		must(t, disks.Send(t.Context(), clock.Runtime(), s, "one", sbd.Reset))
		check("another node's pill", sbd.Settings{Devices: s.Devices, Node: "two"}, 0)
		check("SBD_DELAY_START=yes", sbd.Settings{Devices: s.Devices, Node: "one", Delay: -1}, 0)
		check("SBD_DELAY_START=5", sbd.Settings{Devices: s.Devices, Node: "one", Delay: 5 * time.Second}, 7*time.Second)
		must(t, os.Rename(disk, disk+"2"))
		time.AfterFunc(19500*time.Millisecond, func() { must(t, os.Rename(disk+"2", disk)) })
		check("pill on a late disk", s, 32*time.Second)
	})
}
