// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"os"
	"testing"
	"time"
)

func TestExecutorWaitsForLateSBDDiskAtStartup(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.stop()
		disk, away := m.disk(), m.tree.Abs("/away")
		m.must(os.Rename(disk, away))
		login := time.AfterFunc(110*time.Second, func() { _ = os.Rename(away, disk) })
		defer login.Stop()
		m.must(m.start())
	})
}
