// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"runtime"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit"
)

// A frozen executor would stop feeding the watchdog. On a small machine, the executor uses only one processor.
func TestJournalctlOnHungFileSystemDoesNotFreezeProcess(t *testing.T) {
	testkit.InOwnProcess(t, func(t *testing.T) {
		runtime.GOMAXPROCS(1)
		program, _ := testkit.HungProgram(t)
		began := time.Now()
		readJournal(t.Context(), program, "web.service", began)
		if took := time.Since(began); took > 20*journalTimeout {
			t.Errorf("the call returned after %v", took)
		}
	})
}
