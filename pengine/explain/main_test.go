// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain_test

import (
	"runtime/debug"
	"testing"
)

// TestMain makes the garbage collector run less often, because the tests allocate quickly and retain little.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	m.Run()
}
