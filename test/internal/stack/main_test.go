// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"os"
	"runtime/debug"
	"testing"
)

// TestMain makes the garbage collector run less often. A simulation allocates memory at a high rate but retains
// little of it. With the default setting, the tests would therefore spend a large share of their time on garbage
// collection.
func TestMain(m *testing.M) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(800)
	}
	m.Run()
}
