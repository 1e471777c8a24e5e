// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"bytes"
	"testing"

	"github.com/quorate/quorate/cib"
)

// This test checks that a new shadow copy contains all acknowledged writes, even if this node's CIB is outdated.
// Committing a shadow copy replaces the whole configuration, so it would undo any write that is missing from the copy.
func TestShadowCopyContainsAcknowledgedWrites(t *testing.T) {
	d := &startingDaemon{
		Store:    storeWith(t, `<configuration><resources><primitive id="db" class="lsb" type="x"/></resources></configuration>`),
		outdated: storeWith(t, ""),
	}
	shadow := "CIB_shadow_dir=" + t.TempDir() + " crm_shadow --batch --force "
	for _, line := range []string{shadow + "--create trial", shadow + "--commit trial"} {
		if out, code := runOn(t, d, line, ""); code != 0 {
			t.Fatalf("%s: exit code %d: %s", line, code, out)
		}
	}
	res, err := d.Store.Do(t.Context(), cib.Request{Op: cib.OpQuery})
	if err != nil || !bytes.Contains(res.Output, []byte(`"db"`)) {
		t.Errorf("the resource was lost (error: %v):\n%s", err, res.Output)
	}
}
