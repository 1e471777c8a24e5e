// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package archive

import (
	"bytes"
	"compress/bzip2"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/clock"
)

func open(t *testing.T, dir string) *Archive {
	t.Helper()
	a, err := New(dir, clock.Runtime(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func cib(epoch int) []byte {
	return []byte(`<cib epoch="` + strconv.Itoa(epoch) + `" num_updates="7"><configuration n="` + strconv.Itoa(epoch) + `"/></cib>`)
}

func TestInputNumberingContinuesAfterRestart(t *testing.T) {
	dir := t.TempDir()
	for i := range 3 {
		a := open(t, dir)
		path := a.Save(Item{Series: Input, Most: 4000, CIB: cib(i), At: time.Unix(1_800_000_000, 0)})
		if err := a.Close(); err != nil {
			t.Fatal(err)
		}
		if want := filepath.Join(dir, "pe-input-"+strconv.Itoa(i)+".bz2"); path != want {
			t.Errorf("input %d went to %s", i, path)
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(bzip2.NewReader(bytes.NewReader(text)))
		if err != nil || !bytes.Contains(got, []byte(`execution-date="1800000000"`)) || !bytes.Contains(got, []byte(`n="`+strconv.Itoa(i)+`"`)) {
			t.Errorf("%s reads %q, %v", path, got, err)
		}
	}
}

func TestIdenticalInputIsSavedOnce(t *testing.T) {
	a := open(t, t.TempDir())
	defer a.Close()
	save := func(cib, graph string) string {
		return filepath.Base(a.Save(Item{Series: Input, Most: 9, CIB: []byte(cib), Graph: []byte(graph)}))
	}
	for _, tc := range []struct{ cib, graph, want string }{
		{`<cib num_updates="1" have-quorum="1"><a/></cib>`, `<transition_graph transition_id="1"/>`, "pe-input-0.bz2"},
		{`<cib num_updates="2" have-quorum="1"><a/></cib>`, `<transition_graph transition_id="2"/>`, "pe-input-0.bz2"},
		{`<cib num_updates="2" have-quorum="0"><a/></cib>`, `<transition_graph transition_id="3"/>`, "pe-input-1.bz2"},
		{`<cib num_updates="2" have-quorum="0"><a/></cib>`, `<transition_graph transition_id="4"><synapse/></transition_graph>`, "pe-input-2.bz2"},
		{`<cib num_updates="2" have-quorum="0"><b/></cib>`, `<transition_graph transition_id="5"/>`, "pe-input-3.bz2"},
	} {
		if got := save(tc.cib, tc.graph); got != tc.want {
			t.Errorf("%s %s went to %s, want %s", tc.cib, tc.graph, got, tc.want)
		}
	}
}

func TestSeriesWrapsAroundAtMaximum(t *testing.T) {
	a := open(t, t.TempDir())
	var names []string
	for i := range 4 {
		names = append(names, filepath.Base(a.Save(Item{Series: Warn, Most: 3, CIB: cib(i)})))
	}
	if path := a.Save(Item{Series: Error, Most: 0, CIB: cib(9)}); path != "" {
		t.Errorf("an input of a disabled series was saved as %s", path)
	}
	if err := a.Close(); err != nil {
		t.Fatal(err)
	}
	if names[2] != "pe-warn-2.bz2" || names[3] != "pe-warn-0.bz2" {
		t.Errorf("names are %v", names)
	}
}

// This test checks that the archive limits the number of files even in a series that is configured as unlimited.
// Pacemaker would keep such inputs until the disk is full.
func TestArchiveLimitsFileCountEvenIfConfiguredAsUnlimited(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "pe-error.last"), []byte(strconv.Itoa(Most)), 0o600); err != nil {
		t.Fatal(err)
	}
	a := open(t, dir)
	defer a.Close()
	if got := filepath.Base(a.Save(Item{Series: Error, Most: -1, CIB: cib(1)})); got != "pe-error-0.bz2" {
		t.Errorf("got %s, want the series to wrap around", got)
	}
}

// This test checks that the archive drops some inputs if they arrive faster than they can be written. The archive
// must first drop idle inputs, for which the scheduler produced no actions.
func TestOverloadedArchiveFirstDropsInputsWithoutActions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := open(t, t.TempDir())
		over := make(chan struct{}) // blocks the first write until all inputs have arrived
		a.free = func(dir string) (uint64, uint64, error) { <-over; return freeSpace(dir) }
		kept := map[bool]int{}
		for i := range 100 {
			idle := i%2 == 0
			if a.Save(Item{Series: Input, Most: 4000, CIB: cib(i), Idle: idle}) != "" {
				kept[idle]++
			}
		}
		close(over)
		if kept[true] == 0 || kept[true] >= kept[false] || kept[true]+kept[false] > queueSize+1 {
			t.Errorf("kept %d idle inputs and %d others", kept[true], kept[false])
		}
		if err := a.Close(); err != nil {
			t.Fatal(err)
		}
	})
}

func TestOldInputsAreDeletedWhenDiskIsFull(t *testing.T) {
	dir := t.TempDir()
	for i := range minKeptInputs + 10 {
		name := filepath.Join(dir, "pe-input-"+strconv.Itoa(i)+".bz2")
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(name, time.Time{}, time.Unix(int64(1000+i), 0)); err != nil {
			t.Fatal(err)
		}
	}
	a := open(t, dir)
	defer a.Close()
	free := uint64(reservedSpace - 4)
	a.free = func(string) (uint64, uint64, error) { free++; return free, 1 << 40, nil }
	a.makeRoom()
	left, err := filepath.Glob(filepath.Join(dir, "*.bz2"))
	if err != nil || len(left) != minKeptInputs+8 {
		t.Errorf("%d inputs are left, %v", len(left), err)
	}
	free = 0
	a.makeRoom()
	left, _ = filepath.Glob(filepath.Join(dir, "*.bz2"))
	if len(left) != minKeptInputs {
		t.Errorf("%d inputs are left on a full disk", len(left))
	}
	if _, err := os.Stat(filepath.Join(dir, "pe-input-"+strconv.Itoa(minKeptInputs+9)+".bz2")); err != nil {
		t.Errorf("the newest input was deleted: %v", err)
	}
}

func TestPrivateInputsAreNotGroupReadable(t *testing.T) {
	dir := t.TempDir()
	modes := func() string {
		list, err := filepath.Glob(filepath.Join(dir, "pe-*.bz2"))
		if err != nil {
			t.Fatal(err)
		}
		text := ""
		for _, path := range list {
			fi, err := os.Stat(path)
			if err != nil {
				t.Fatal(err)
			}
			text += strconv.FormatUint(uint64(fi.Mode().Perm()), 8) + " "
		}
		return text
	}
	for i, step := range []struct {
		private bool
		most    int
		want    string
	}{{false, 9, "640 "}, {false, 9, "640 640 "}, {true, 0, "600 600 "}, {true, 9, "600 600 600 "}, {false, 9, "600 600 600 640 "}} {
		a := open(t, dir)
		a.Save(Item{Series: Input, Most: step.most, CIB: cib(i), Private: step.private})
		if err := a.Close(); err != nil {
			t.Fatal(err)
		}
		if got := modes(); got != step.want {
			t.Errorf("after input %d the modes are %s, want %s", i, got, step.want)
		}
	}
}
