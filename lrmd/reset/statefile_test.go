// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"os"
	"testing"

	"github.com/quorate/quorate/lrmd"
)

// This test checks the executor's answer to a health report when the SBD watcher's state cannot be saved. The
// answer must be that the node has no SBD watcher. A watcher without saved state would not survive a restart of
// the executor, so the cluster must not rely on it. The answer must not be an error, because the controller starts
// no resources until it has received a valid answer.
func TestSBDFencingRequiresWritableStateFile(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.must(os.Mkdir(m.tree.Abs(stateFile), 0o700)) // Saving now fails, as it does if /run is full.
		if watcher, err := m.Vouch(lrmd.Standing{Sound: true}); watcher != "" || err != nil {
			t.Errorf("got watcher %q and error %v", watcher, err)
		}
		m.must(os.Remove(m.tree.Abs(stateFile)))
		if watcher, err := m.Vouch(lrmd.Standing{Sound: true}); watcher != "lrmd" || err != nil {
			t.Errorf("after the repair, got watcher %q and error %v", watcher, err)
		}
	})
}
