// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nearest

import (
	"strings"
	"testing"
)

func TestCorrectionIsSuggestedForMisspelledWord(t *testing.T) {
	words := []string{"stonith-enabled", "stonith-action", "on", "off", strings.Repeat("a", maxLength)}
	for name, want := range map[string]string{
		"stonith-enbled": "stonith-enabled", "stonith-eanbled": "stonith-enabled", "sthonit-action": "stonith-action",
		"hana_site": "", "of": "off", "xyz": "", "": "", strings.Repeat("a", maxLength+1): "",
	} {
		if got := Word(name, words); got != want {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	}
}
