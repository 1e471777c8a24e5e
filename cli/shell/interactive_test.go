// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"os"
	"testing"

	"github.com/peterh/liner"
)

func TestHistoryFileKeepsNoSecrets(t *testing.T) {
	d := newFixture(t)
	for line, want := range map[string]bool{
		"primitive f stonith:x api_key=1": true, "set f.community x": true, "resource secret f set pin 1": true,
		"primitive f x\u00a0key=1": true, "primitive f x passwd_script=/bin/ask": false, "show": false,
	} {
		if got := d.sh.hasSecret(line); got != want {
			t.Errorf("hasSecret(%q) = %t", line, got)
		}
	}
	path := d.sh.userFile("XDG_CACHE_HOME", ".cache", "history")
	d.sh.loadHistory(&liner.State{})("status")
	d.must(writeFile(path, "status\nset f.api_key old\nshow\n"))
	d.sh.loadHistory(&liner.State{})
	if text, err := os.ReadFile(path); err != nil || string(text) != "status\nshow\n" {
		t.Errorf("the history is %q, %v", text, err)
	}
}
