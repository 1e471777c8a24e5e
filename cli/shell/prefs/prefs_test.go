// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package prefs

import (
	"testing"
)

func TestSavingOptionsPreservesCrmshSettings(t *testing.T) {
	const old = "; mine\n[core]\nwait = true\nignore_missing_metadata = yes\ncheck_mode = odd\n[path]\neditor = no option\n"
	v := Values{"output": "plain"}
	v.Read(old)
	const want = "; mine\n[core]\nwait = yes\nignore_missing_metadata = yes\n[path]\neditor = no option\n[color]\nstyle = plain\n"
	if got := v.Write(old); got != want {
		t.Errorf("got\n%s", got)
	}
}
