// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heuristics

import (
	"context"
	"log/slog"
	"runtime"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit"
)

// A check whose program is on a hung file system must not freeze the process, which also runs the ring. On a small
// machine, that process uses only one processor. A frozen process would resume only after the program had run, and the
// check would then pass.
func TestCheckOnHungFileSystemDoesNotFreezeProcess(t *testing.T) {
	testkit.InOwnProcess(t, func(t *testing.T) {
		runtime.GOMAXPROCS(1)
		program, awaitAttempt := testkit.HungProgram(t)
		r := &Runner{Checks: []Check{{Name: "storage", Argv: []string{program}}}, Log: slog.New(slog.DiscardHandler)}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		passed := make(chan bool, 1)
		go func() { passed <- r.Run(ctx, time.Hour) }()
		awaitAttempt()
		select {
		case <-passed:
			t.Error("this goroutine could not run until the program had started")
		case <-time.After(time.Second):
		}
	})
}
