// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"os"
	"runtime/debug"
	"testing"
)

// TestMain makes the garbage collector run less often. A simulation allocates memory quickly but retains little of
// it. With the default setting, a simulation would spend a large share of its time on garbage collection.
func TestMain(m *testing.M) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(800)
	}
	m.Run()
}
