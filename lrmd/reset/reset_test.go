// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestResetIsRefusedWithCustomRootDirectory(t *testing.T) {
	allow, trigger := filepath.Join(t.TempDir(), "sysrq"), filepath.Join(t.TempDir(), "trigger")
	for _, f := range []string{allow, trigger} {
		if err := os.WriteFile(f, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := sysrq("/srv/node1", allow, trigger, "b"); !errors.Is(err, ErrRelocated) {
		t.Errorf("got %v", err)
	}
	if b, _ := os.ReadFile(trigger); len(b) != 0 {
		t.Errorf("the trigger file contains %q", b)
	}
	if err := sysrq("", allow, trigger, "b"); err != nil {
		t.Error(err)
	}
	if b, _ := os.ReadFile(trigger); string(b) != "b" {
		t.Errorf("the trigger file contains %q", b)
	}
	if err := sysrq("/", allow, filepath.Join(t.TempDir(), "none", "trigger"), "b"); err == nil {
		t.Error("a failed reset returned no error")
	}
}
