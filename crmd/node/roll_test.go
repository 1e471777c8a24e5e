// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/internal/terms"
)

func TestMemoryIsValidOnlyInItsBoot(t *testing.T) {
	saved := roll.Memory{Trusted: true, Away: roll.Away{"1": nil, "2": {{Resource: "web"}}}}
	f := memoryFile{path: filepath.Join(t.TempDir(), "roll-call"), boot: "first", log: slog.New(slog.DiscardHandler)}
	if err := f.store(saved); err != nil {
		t.Fatal(err)
	}
	// A controller that cannot tell the boot does not update the file, so the next one must not find it.
	for i, want := range []roll.Memory{saved, {}, {}} {
		f.boot = []string{"first", "", "first"}[i]
		got, err := f.load()
		if d := cmp.Diff(want, got); d != "" || err != nil {
			t.Errorf("load %d: %v\n%s", i, err, d)
		}
	}
}

func TestMemoryFailsOnlyIfAnOldCopyRemains(t *testing.T) {
	dir := t.TempDir()
	f := memoryFile{path: filepath.Join(dir, "missing", "roll-call"), boot: "first", log: slog.New(slog.DiscardHandler)}
	if err := f.store(roll.Memory{}); err != nil {
		t.Errorf("got %v although nothing is stored", err)
	}
	if err := os.MkdirAll(filepath.Join(f.path, "obstacle"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := f.store(roll.Memory{}); err == nil {
		t.Error("got no error although the file can be neither replaced nor deleted")
	}
}

func TestTermsAreStoredPrivately(t *testing.T) {
	f := termsFile{path: filepath.Join(t.TempDir(), "crmd", "fencing-terms"), log: slog.New(slog.DiscardHandler)}
	want := terms.File{Heard: map[string]terms.Terms{"b": {Watchdog: time.Second}}, Told: map[string]terms.Terms{"b": {SBD: true}}}
	if err := f.store(want); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, f.load()); d != "" {
		t.Error(d)
	}
	if info, err := os.Stat(f.path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("got the file %v and the error %v, want mode 0600", info, err)
	}
}
