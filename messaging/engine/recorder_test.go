// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/recorder"
	"github.com/quorate/quorate/messaging/recorder/tape"
	"github.com/quorate/quorate/messaging/totem"
)

func readDump(t *testing.T, path string) *recorder.Recording {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	rec, err := recorder.Read(f)
	if err != nil {
		t.Fatal(err)
	}
	return rec
}

// This test checks that flight recordings can be replayed. Node 3 fails while the nodes are recording, and the
// test then replays the recordings of nodes 1 and 2.
func TestRecordingCanBeReplayed(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 3)
		l.Tune = func(c *engine.Config) {
			c.Recorder, c.DumpDir = 64<<10, filepath.Join(dir, fmt.Sprint(c.Self))
			if err := os.MkdirAll(c.DumpDir, 0o700); err != nil {
				t.Fatal(err)
			}
		}
		l.StartAll()
		defer l.StopAll()
		l.Await(1, true, 1, 2, 3)
		g, err := l.Nodes[2].Bus.Join(t.Context(), "g")
		if err != nil {
			t.Fatal(err)
		}
		for i := range 300 {
			if err := g.Multicast(t.Context(), fmt.Appendf(nil, "message %d", i)); err != nil {
				t.Fatal(err)
			}
		}
		l.Kill(3)
		l.Await(1, true, 1, 2)
		<-time.After(10 * time.Second)
		for id := messaging.NodeID(1); id <= 2; id++ {
			path, err := l.Nodes[id].Bus.Dump(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			rec := readDump(t, path)
			suspected, sent := false, 0
			player := tape.Player{Show: func(p tape.Played) {
				switch ev := p.Event.(type) {
				case *totem.SuspectDown:
					suspected = suspected || ev.Nodes[0] == 3
				case *totem.Submit:
					sent++
				}
			}}
			rep, err := player.Replay(rec)
			if err != nil {
				t.Errorf("node %d: %v", id, err)
				continue
			}
			if rec.Header.Node != uint32(id) || rec.Header.Why != "asked for" || !rep.Cores.Votes.Result().Quorate ||
				rep.Cores.Links.Up(3) || len(rep.Cores.Groups.Groups()["g"]) != 1 {
				t.Errorf("node %d: header %+v", id, rec.Header)
			}
			if !suspected || id == 2 && sent < 300 {
				t.Errorf("node %d: the recording contains the node failure: %v, %d messages", id, suspected, sent)
			}
			if st, err := os.Stat(path); err != nil || st.Mode().Perm() != 0o600 {
				t.Errorf("others may read %v, %v", st, err)
			}
		}
	})
}

func TestOnlyNewestRecordingsAreKept(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 1)
		l.Tune = func(c *engine.Config) { c.DumpDir = dir }
		l.StartAll()
		defer l.StopAll()
		l.Await(1, true, 1)
		last := ""
		for range 12 {
			<-time.After(time.Second)
			if err := l.Nodes[1].Bus.SetCmap(t.Context(), messaging.CmapEntry{
				Key: "runtime.blackbox.dump_flight_data", Type: "str", Value: "yes",
			}); err != nil {
				t.Fatal(err)
			}
			now, err := os.Readlink(filepath.Join(dir, "fdata"))
			if err != nil || now == last {
				t.Fatalf("fdata points at %q, %v", now, err)
			}
			last = now
		}
		files, err := filepath.Glob(filepath.Join(dir, "fdata-*"))
		if err != nil || len(files) != 8 || filepath.Base(files[7]) != last {
			t.Errorf("%d recordings are kept, the last is %s: %v", len(files), last, files)
		}
	})
}

func TestDumpFailsIfRecorderIsDisabled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 1)
		l.Tune = func(c *engine.Config) { c.Recorder = -1; c.DumpDir = t.TempDir() }
		l.StartAll()
		defer l.StopAll()
		l.Await(1, true, 1)
		if _, err := l.Nodes[1].Bus.Dump(t.Context()); !errors.Is(err, messaging.ErrInvalid) {
			t.Errorf("got %v", err)
		}
	})
}

// brokenRing is a RingStore that cannot save ring numbers.
type brokenRing struct{}

var errDisk = errors.New("disk is gone")

func (b *brokenRing) Load() (uint64, error) { return 0, nil }

func (b *brokenRing) Save(uint64) error { return errDisk }

// This test checks that an engine writes a flight recording when it stops because of an error.
func TestRecordingIsWrittenAfterFatalError(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 1)
		l.Tune = func(c *engine.Config) { c.DumpDir, c.Ring = dir, &brokenRing{} }
		e, err := engine.New(l.Config(1))
		if err != nil {
			t.Fatal(err)
		}
		if err := e.Run(context.Background()); !errors.Is(err, errDisk) {
			t.Fatalf("got %v", err)
		}
	})
	if rec := readDump(t, filepath.Join(dir, "fdata")); !strings.Contains(rec.Header.Why, errDisk.Error()) {
		t.Errorf("why: %q", rec.Header.Why)
	}
}
