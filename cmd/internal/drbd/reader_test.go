// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package drbd

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/internal/readings"
)

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o700)); err != nil {
		t.Fatal(err)
	}
}

// withStandIn returns a Reader for a driver of the given version, whose drbdsetup is the given script. The file /runs
// in the Reader's tree gets one line for each run of the script.
func withStandIn(t *testing.T, version, script string) *Reader {
	t.Helper()
	tree := paths.Tree{Root: t.TempDir()}
	if version != "" {
		write(t, tree.Abs(versionFile), version+"\n")
	}
	write(t, tree.Abs("/bin/drbdsetup"), "#!/bin/sh\necho \"$*\" >>"+tree.Abs("/runs")+"\n"+script+"\n")
	t.Setenv("PATH", tree.Abs("/bin")+":"+os.Getenv("PATH"))
	return &Reader{Paths: tree, Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler)}
}

func runs(r *Reader) string {
	text, _ := os.ReadFile(r.Paths.Abs("/runs"))
	return string(text)
}

func TestRecordedOutputOfDRBD8IsParsed(t *testing.T) {
	r := withStandIn(t, "8.4.11", "cat testdata/events-8.4.txt")
	got := r.Read(t.Context())
	want := readings.DRBDResource{
		Name: "r0", Role: "Primary",
		Devices: []readings.DRBDDevice{{DiskState: "UpToDate", Quorum: true, Size: 32728, Read: 3656, Written: 40, LogWrites: 9}},
		Connections: []readings.DRBDConnection{{
			PeerRole:    "Secondary",
			PeerDevices: []readings.DRBDPeerDevice{{DiskState: "Inconsistent", Sent: 3696, PercentInSync: 11.29}},
		}},
	}
	if got.Failed || len(got.Resources) != 2 {
		t.Fatalf("got %+v, want two resources", got)
	}
	if d := cmp.Diff(want, got.Resources[0]); d != "" {
		t.Error(d)
	}
}

func TestProgramIsNotRunWithoutDriver(t *testing.T) {
	r := withStandIn(t, "", "true")
	if got := r.Read(t.Context()); got != nil || runs(r) != "" {
		t.Errorf("got %+v after the runs %q", got, runs(r))
	}
}

func TestBadOutputIsReportedAsFailure(t *testing.T) {
	for _, c := range [][2]string{
		{"9.2.0", "echo '[]'; exit 20"},
		{"9.2.0", "echo '[{'"},
		{"8.4.11", "head -3 testdata/events-8.4.txt"},
		{"9.2.0", "exec yes"},
	} {
		if got := withStandIn(t, c[0], c[1]).Read(t.Context()); !got.Failed || len(got.Resources) > 0 {
			t.Errorf("%q: got %+v", c, got)
		}
	}
}

func TestHungProgramIsKilledAndResultIsReused(t *testing.T) {
	r := withStandIn(t, "9.2.0", "exec sleep 1000")
	for range 2 {
		if !r.Read(t.Context()).Failed {
			t.Error("a hung program was not reported")
		}
	}
	<-r.running
	if got := runs(r); got != "status --json\n" {
		t.Errorf("the program ran as %q, want one run", got)
	}
}

func TestNoProgramStartsWhileAnUnkillableOneRemains(t *testing.T) {
	r := withStandIn(t, "9.2.0", "echo '[]'")
	r.running = make(chan struct{})
	if got := r.Read(t.Context()); !got.Failed || runs(r) != "" {
		t.Errorf("got %+v after the runs %q", got, runs(r))
	}
}

func FuzzParseEvents(f *testing.F) {
	f.Add("exists peer-device volume:1\nexists resource\nexists peer-device\nexists connection\nexists peer-device size:NaN\nexists -")
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := parseEvents([]byte(text)); err == nil && !strings.Contains(text, "-") {
			t.Error("an output without its last line was accepted")
		}
	})
}
