// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/lrmd"
)

func TestMissingSBDAgentNamesTheIncludedOne(t *testing.T) {
	sh, _, _ := newTestShell(t)
	for typ, want := range map[string]bool{"external/sbd": true, "fence_sbd": true, "fence_nothing": false} {
		err := sh.noAgent(t.Context(), lrmd.Agent{Class: "stonith", Type: typ})
		if got := strings.Contains(err.Error(), "use stonith:fence_quorate_sbd"); got != want {
			t.Errorf("%s: %v", typ, err)
		}
	}
}
