// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd/conformance"
	"github.com/quorate/quorate/lrmd/hold"
)

func TestHoldsOutlastTheirExecutorAndItsJournal(t *testing.T) {
	d := conformance.NewDouble()
	d.Answer("start", agents.Result{})
	cfg := config(t, d)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	// Release 8dd9f1e stored no holds.
	old := `{"boot":"b","kernel":"` + kernelBoot() + `"}` + "\n" +
		`{"call":1,"result":{"Op":{"Resource":"db","Action":"start"},"CallID":1}}` + "\n"
	file := filepath.Join(cfg.Dir, "journal")
	must(os.WriteFile(file, []byte(old), 0o600))
	first := open(t, cfg)
	_, err := first.Execute(t.Context(), conformance.Op("web", "start", 0))
	must(err)
	must(first.Release(t.Context()))
	must(first.Close())
	must(os.Remove(file))

	second := open(t, cfg)
	w, err := second.WatchHolds(t.Context())
	must(err)
	must(second.Seal(t.Context(), ""))
	ev, err := w.Next(t.Context())
	must(err)
	if want := []hold.Hold{{Resource: "db"}, {Resource: "web"}}; !slices.Equal(ev.Update.Holds, want) {
		t.Errorf("got the holds %v, want %v", ev.Update.Holds, want)
	}
}

// A name that is too long for a symbolic link has the same effect as a file system without free inodes.
func TestFoundHoldOutlastsItsExecutorIfItCannotBeStored(t *testing.T) {
	d, name := conformance.NewDouble(), strings.Repeat("r", 5000)
	d.Answer("monitor", agents.Result{Exit: agents.RunningPromoted})
	cfg := config(t, d)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	first := open(t, cfg)
	results, err := first.Watch(t.Context())
	must(err)
	_, err = first.Execute(t.Context(), conformance.Op(name, "monitor", 0))
	must(err)
	_, err = results.Next(t.Context())
	must(err)
	must(first.Close())

	second := open(t, cfg)
	w, err := second.WatchHolds(t.Context())
	must(err)
	must(second.Seal(t.Context(), ""))
	ev, err := w.Next(t.Context())
	must(err)
	if want := []hold.Hold{{Resource: name}, {Resource: name, Role: hold.Promoted}}; !slices.Equal(ev.Update.Holds, want) {
		t.Errorf("got %d holds, want the active and the promoted one", len(ev.Update.Holds))
	}
}
