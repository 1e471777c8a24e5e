// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/internal/clock"
)

func openLoneNode(t *testing.T, dir, run string) *Engine {
	t.Helper()
	e, err := Open(Config{
		Bus: cibtest.NewNet().Bus(1, "node1"), Dir: dir, RunDir: run, Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Close() })
	return e
}

// stopWithUnsavedChange simulates a daemon that is killed while it has unsaved data. The function starts a daemon
// and makes the CIB directory unusable. The daemon then fails to store a new resource named "unsaved" and a
// discarded document. To capture the state that a kill would leave behind, the function copies the run directory
// while the daemon is still running. Finally, the function repairs the CIB directory. It returns the paths of the
// CIB directory and of the copied run directory.
func stopWithUnsavedChange(t *testing.T) (dir, killed string) {
	t.Helper()
	dir, run, killed := filepath.Join(t.TempDir(), "cib"), t.TempDir(), t.TempDir()
	e := openLoneNode(t, dir, run)
	if err := create(t.Context(), e, "stored"); err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
	if err := errors.Join(os.Rename(dir, dir+".away"), os.WriteFile(dir, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	e.discards.put(e.current.Load().root)
	// The flag HeldOnly makes this local write behave like a write from another node: the replica applies it even
	// though the local disk has failed.
	if _, err := e.Do(t.Context(), cib.Request{
		Op: cib.OpCreate, Section: "resources", HeldOnly: true,
		Data: []byte(`<primitive id="unsaved" class="ocf" provider="pacemaker" type="Dummy"/>`),
	}); err != nil {
		t.Fatal(err)
	}
	time.Sleep(3 * storageCheckInterval) // The daemon retries several times.
	synctest.Wait()
	if err := errors.Join(os.CopyFS(killed, os.DirFS(run)), e.Close(), os.Remove(dir), os.Rename(dir+".away", dir)); err != nil {
		t.Fatal(err)
	}
	return dir, killed
}

// In this test, the daemon fails to write a change to disk, and is then killed and restarted. The change must survive.
// The restarted daemon cannot count on getting the change from the other replicas, because they might have stopped in
// the meantime.
func TestUnsavedChangeSurvivesWhenDaemonIsKilled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, run := stopWithUnsavedChange(t)
		e := openLoneNode(t, dir, run)
		if got := text(t, e); !strings.Contains(got, `id="unsaved"`) {
			t.Fatalf("the next process has\n%s", got)
		}
		time.Sleep(storageCheckInterval)
		synctest.Wait()
		if list, err := disk.ListDiscarded(dir); err != nil || len(list) != 1 {
			t.Errorf("the discarded documents are %v, %v; want one", list, err)
		}
		if _, err := os.Stat(e.rescueDir()); err == nil {
			t.Error("the temporary copy remains although the disk works")
		}
	})
}

func TestEmptyingCIBDirectoryDiscardsUnsavedChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, run := stopWithUnsavedChange(t)
		if got := text(t, openLoneNode(t, t.TempDir(), run)); strings.Contains(got, "<primitive") {
			t.Errorf("a node with an emptied directory has\n%s", got)
		}
	})
}

// This test checks what a daemon loads if the CIB directory is empty and the run directory holds a temporary copy
// of the CIB. If only the daemon was killed, the new daemon must load the copy. If the whole cluster stack was
// stopped, the new daemon must ignore the copy, because the node might be about to join another cluster.
//
// In this test, cib.xml is already missing before the stack stops. That must make no difference, because the
// daemon cannot tell whether an administrator removed the file to reset the CIB.
func TestTemporaryCIBCopyIsIgnoredAfterTheStackIsStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, run := t.TempDir(), t.TempDir()
		// Make every save fail, by creating a regular file where the daemon expects the directory "discarded".
		if err := os.WriteFile(filepath.Join(dir, "discarded"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		e := openLoneNode(t, dir, run)
		if err := create(t.Context(), e, "old"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(storageCheckInterval)
		synctest.Wait()
		e.discards.put(e.current.Load().root)
		if err := os.Remove(filepath.Join(dir, "cib.xml")); err != nil {
			t.Fatal(err)
		}
		if err := create(t.Context(), e, "unsaved"); err == nil {
			t.Fatal("the write was stored")
		}
		synctest.Wait()
		killed := t.TempDir()
		if err := errors.Join(os.CopyFS(killed, os.DirFS(run)), e.Close()); err != nil {
			t.Fatal(err)
		}
		if got := text(t, openLoneNode(t, t.TempDir(), killed)); !strings.Contains(got, `id="unsaved"`) {
			t.Errorf("after a kill of the daemon, the node has\n%s", got)
		}
		if got := text(t, openLoneNode(t, t.TempDir(), run)); strings.Contains(got, "<primitive") {
			t.Errorf("after a stop of the stack, the node has\n%s", got)
		}
	})
}

func TestUnsavedChangesAreRecoveredIfCIBFileIsDamaged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, run := stopWithUnsavedChange(t)
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "cib.xml"), []byte("<cib"), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := text(t, openLoneNode(t, dir, run)); !strings.Contains(got, `id="unsaved"`) {
			t.Errorf("a node that cannot read its files has\n%s", got)
		}
	})
}

// The temporary copy of the CIB must be removed once the CIB directory is up to date. Otherwise the daemon could load
// the outdated copy later, after the directory was damaged or restored from a backup.
func TestTemporaryCopyIsRemovedOnceCIBIsStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, run := stopWithUnsavedChange(t)
		leftover := t.TempDir()
		if err := os.CopyFS(leftover, os.DirFS(run)); err != nil {
			t.Fatal(err)
		}
		for _, run := range []string{run, leftover} {
			e := openLoneNode(t, dir, run)
			if err := e.Close(); err != nil {
				t.Fatal(err)
			}
			if _, err := os.Stat(e.rescueDir()); err == nil {
				t.Errorf("%s remains although the disk has caught up", e.rescueDir())
			}
		}
	})
}
