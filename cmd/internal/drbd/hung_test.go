// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package drbd

import (
	"errors"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit"
)

// A frozen executor would stop feeding the watchdog. On a small machine, the executor uses only one processor.
func TestProgramOnHungFileSystemDoesNotFreezeProcess(t *testing.T) {
	testkit.InOwnProcess(t, func(t *testing.T) {
		runtime.GOMAXPROCS(1)
		r := withStandIn(t, "9.2.0", "")
		program, _ := testkit.HungProgram(t)
		link := r.Paths.Abs("/bin/drbdsetup")
		if err := errors.Join(os.Remove(link), os.Symlink(program, link)); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if got, took := r.Read(t.Context()), time.Since(began); !got.Failed || took > 10*timeout {
			t.Errorf("got %+v after %v", got, took)
		}
	})
}
