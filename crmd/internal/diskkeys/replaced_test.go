// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package diskkeys

import "testing"

// A node has only one key on a disk. If two devices with different keys share the disk, the last unfencing decides.
func TestNodeIsUnfencedAgainIfTheDeviceThatRegisteredItsKeyIsDeleted(t *testing.T) {
	deleted, kept := Use{"position-3", []string{"data"}}, Use{"hash-of-a", []string{"data"}}
	both := []Use{kept, deleted}
	r := Record{}
	for _, u := range both {
		r.Begin(u)
		r.Complete(u, both)
	}
	if r.NeedsUnfencing(both) {
		t.Errorf("with both devices, the record %v needs an unfencing", r)
	}
	if !r.NeedsUnfencing([]Use{kept}) || r.Check(kept) == nil {
		t.Errorf("without the device that ran last, the record %v is trusted", r)
	}
}
