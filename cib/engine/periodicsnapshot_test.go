// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/cib/replica"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
)

// startPair starts the two replicas of a new cluster. The ring ID is the same on every call.
func startPair(t *testing.T, runDirs [2]string) (pair [2]*Engine) {
	t.Helper()
	net := cibtest.NewNet()
	var buses [2]messaging.Bus
	for i := range buses {
		buses[i] = net.Bus(messaging.NodeID(i+1), fmt.Sprint("node", i+1))
	}
	for i, bus := range buses {
		e, err := Open(Config{Bus: bus, RunDir: runDirs[i], Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = e.Close() })
		pair[i] = e
	}
	return pair
}

func TestPeriodicSnapshotAppendsChangesThatSurviveACrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		before, after := [2]string{t.TempDir(), t.TempDir()}, [2]string{t.TempDir(), t.TempDir()}
		pair := startPair(t, before)
		saved := func(i int) []byte {
			<-time.After(8 * snapshotEvery)
			data, err := os.ReadFile(filepath.Join(before[i], snapshotName))
			if err != nil {
				t.Fatal(err)
			}
			return data
		}
		recordResult(t, pair[0], 1, 1)
		first := saved(1)
		recordResult(t, pair[0], 2, 2)
		if second := saved(1); len(second) == len(first) || !bytes.HasPrefix(second, first) {
			t.Error("the change was not appended to the snapshot file")
		}
		for i, dir := range after {
			if err := os.WriteFile(filepath.Join(dir, snapshotName), saved(i), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		for _, e := range startPair(t, after) {
			synctest.Wait()
			if got := text(t, e); !strings.Contains(got, `call-id="1"`) || !strings.Contains(got, `call-id="2"`) {
				t.Errorf("a result is missing from\n%s", got)
			}
		}
	})
}

// After a failed append, the periodic writer encodes the whole snapshot without holding the lock. The event loop can
// save a later snapshot in the meantime.
func TestCheckpointIsNotAppendedAfterMissingChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source, dir := startAlone(t, t.TempDir()), t.TempDir()
		var snapshots [3]*replica.Snapshot
		for i := range snapshots {
			recordResult(t, source, i, i)
			if err := source.runInLoop(t.Context(), func() { snapshots[i] = source.core.Snapshot() }); err != nil {
				t.Fatal(err)
			}
		}
		writer := &Engine{cfg: source.cfg}
		f := &writer.snapshot
		f.open(dir)
		writer.saveSnapshot(f.nextNumber(), snapshots[0])

		path, periodic := f.path, f.nextNumber()
		f.path = dir // a directory cannot be opened for writing
		if f.extend(periodic, snapshots[1]) {
			t.Fatal("the append did not fail")
		}
		f.path = path
		writer.runActions([]replica.Action{&replica.Checkpoint{Snapshot: snapshots[2]}})
		writer.saveSnapshot(periodic, snapshots[1])

		restarted := startAlone(t, dir)
		synctest.Wait()
		if got := strings.Count(text(t, restarted), "<lrm_rsc_op "); got != len(snapshots) {
			t.Errorf("%d of %d results survived the crash", got, len(snapshots))
		}
	})
}
