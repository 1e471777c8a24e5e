// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"os"
	"runtime/debug"
	"testing"
)

// TestMain makes the garbage collector run less often. A simulation allocates quickly and keeps little, so
// with the default setting it spends a large share of its time on collections.
func TestMain(m *testing.M) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(800)
	}
	m.Run()
}
