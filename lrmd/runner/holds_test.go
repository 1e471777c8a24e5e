// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"os"
	"path/filepath"
	"slices"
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
