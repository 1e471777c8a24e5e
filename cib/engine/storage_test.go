// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/clock"
)

// This test checks that an unwritable CIB directory blocks configuration changes but not status changes. The node
// must report the problem in a node attribute, and must recover by itself once the directory is writable again.
func TestUnwritableDiskBlocksOnlyConfigurationChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, log := filepath.Join(t.TempDir(), "cib"), &logBuffer{}
		e := start(t, cibtest.NewNet().Bus(1, "node1"), dir, log)
		ctx := t.Context()
		if err := create(ctx, e, "a"); err != nil {
			t.Fatal(err)
		}
		must := func(req cib.Request) {
			t.Helper()
			if _, err := e.Do(ctx, req); err != nil {
				t.Errorf("%s %s%s: %v", req.Op, req.Section, req.XPath, err)
			}
		}
		must(cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: []byte(
			`<node_state id="1" uname="node1"><lrm id="1"><lrm_resources><lrm_resource id="gone"/></lrm_resources></lrm></node_state>`)})
		synctest.Wait() // A disk write that is still running could recreate the directory.
		if err := errors.Join(os.RemoveAll(dir), os.WriteFile(dir, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		err := create(ctx, e, "b")
		if cib.OutcomeOf(err) != cib.OutcomeLater || !strings.Contains(err.Error(), "refused") || strings.Contains(text(t, e), `"b"`) {
			t.Errorf("a change that cannot be stored: %v", err)
		}
		if !strings.Contains(log.String(), "cannot write the CIB to disk") {
			t.Errorf("a change was refused, and the log does not say why:\n%s", log)
		}
		// Some status updates from the controllers do not name the status section. They use an XPath expression or
		// modify the root element instead. Such updates must also succeed while the directory is unwritable.
		must(cib.Request{Op: cib.OpDelete, XPath: "//node_state[@id='1']/lrm/lrm_resources/lrm_resource[@id='gone']"})
		must(cib.Request{Op: cib.OpModify, Data: []byte(`<cib dc-uuid="1"/>`)})
		reported := func() string {
			t.Helper()
			time.Sleep(storageCheckInterval + 2*time.Second)
			synctest.Wait()
			list, err := e.Attrs(ctx, cib.AttrStorage, "node1")
			if err != nil || len(list) != 1 {
				t.Fatalf("%v, %v\n%s", list, err, log)
			}
			return list[0].Value
		}
		if got := reported(); got != "failed" {
			t.Errorf("the others see %q", got)
		}
		if err := os.Remove(dir); err != nil {
			t.Fatal(err)
		}
		if got := reported(); got != "" {
			t.Errorf("after it came back the others see %q", got)
		}
		if root, err := disk.Read(filepath.Join(dir, "cib.xml")); err != nil || document.ByID(root, "", "a") == nil {
			t.Errorf("the new directory lacks the document: %v", err)
		}
		if err := create(ctx, e, "b"); err != nil {
			t.Errorf("after the disk came back: %v", err)
		}
		for _, want := range []string{"cannot write the CIB to disk", "writing the CIB to disk works again"} {
			if n := strings.Count(log.String(), want); n != 1 {
				t.Errorf("the log says %d times %q", n, want)
			}
		}
	})
}

// A document that the daemon could not store must survive a restart of the daemon.
func TestUnsavedDocumentSurvivesDaemonRestart(t *testing.T) {
	dir, run := t.TempDir(), t.TempDir()
	e := openLoneNode(t, dir, run)
	if err := create(t.Context(), e, "a"); err != nil {
		t.Fatal(err)
	}
	_ = e.Close() // saveAndRequestRestart is not safe while the disk writer runs
	if err := e.saveAndRequestRestart(); err != nil {
		t.Fatal(err)
	}
	select {
	case <-e.Restart():
	default:
		t.Error("no restart is asked for")
	}
	if err := os.Remove(filepath.Join(dir, "cib.xml")); err != nil {
		t.Fatal(err)
	}
	if got := text(t, openLoneNode(t, dir, run)); !strings.Contains(got, `id="a"`) {
		t.Errorf("the next process has\n%s", got)
	}
}

// This test checks that logged changes eventually reach cib.xml, and that cib.xml is up to date after a clean
// shutdown. The file matters because administrators and other programs read it.
func TestCIBFileCatchesUpWithLoggedChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		e := start(t, cibtest.NewNet().Bus(1, "node1"), dir, nil)
		has := func(id string) bool {
			t.Helper()
			root, err := disk.Read(filepath.Join(dir, "cib.xml"))
			if err != nil {
				t.Fatal(err)
			}
			return document.ByID(root, "", id) != nil
		}
		for _, id := range []string{"a", "b"} {
			if err := create(t.Context(), e, id); err != nil {
				t.Fatal(err)
			}
		}
		if has("b") {
			t.Error("the whole file was written for one change")
		}
		time.Sleep(settlePause + time.Millisecond)
		synctest.Wait()
		if !has("b") {
			t.Error("cib.xml was not rewritten after the delay")
		}
		began := time.Now()
		for i := 0; !has("r1"); i++ { // a steady stream of changes must not postpone the rewrite forever
			if err := create(t.Context(), e, "r"+strconv.Itoa(i)); err != nil {
				t.Fatal(err)
			}
			time.Sleep(settlePause / 2)
			synctest.Wait()
		}
		if d := time.Since(began); d < 5*time.Second || d > settleLatest+settlePause {
			t.Errorf("after %v", d)
		}
		if err := errors.Join(create(t.Context(), e, "last"), e.Close()); err != nil {
			t.Fatal(err)
		}
		if !has("last") {
			t.Error("the file lacks a change after the stop")
		}
	})
}

func TestHungDiskCausesWriteErrorAndWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := start(t, cibtest.NewNet().Bus(1, "node1"), t.TempDir(), nil)
		if err := create(t.Context(), e, "a"); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		wake := e.saves.more
		e.saves.more = nil // the disk writer no longer learns of new versions
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		if err := create(ctx, e, "b"); cib.OutcomeOf(err) != cib.OutcomeMade {
			t.Errorf("the write ended with %v", err)
		}
		reported := func() string {
			time.Sleep(storageCheckInterval + 2*time.Second)
			synctest.Wait()
			list, err := e.Attrs(t.Context(), cib.AttrStorage, "node1")
			if err != nil || len(list) != 1 {
				t.Fatalf("%v, %v", list, err)
			}
			return list[0].Value
		}
		if got := reported(); got != "hangs" {
			t.Errorf("the others see %q", got)
		}
		e.saves.more = wake
		e.size.Add(0) // avoids a data race: the disk writer loads e.size before it reads e.saves.more
		wake <- struct{}{}
		if got := reported(); got != "" {
			t.Errorf("after the disk has answered the others see %q", got)
		}
	})
}

func TestDiscardedDocumentSurvivesDaemonRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := Config{Dir: t.TempDir(), RunDir: t.TempDir(), Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler)}
		open := func() *Engine {
			cfg.Bus = cibtest.NewNet().Bus(1, "node1")
			e, err := Open(cfg)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = e.Close() })
			return e
		}
		e := open()
		if err := create(t.Context(), e, "a"); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		e.discards.put(e.current.Load().root)
		if err := errors.Join(e.saveAndRequestRestart(), e.Close()); err != nil {
			t.Fatal(err)
		}
		cfg.Dir = t.TempDir()
		if err := create(t.Context(), open(), "b"); err != nil {
			t.Fatal(err)
		}
		if list, err := disk.ListDiscarded(cfg.Dir); err != nil || len(list) != 1 {
			t.Errorf("saved: %v, %v", list, err)
		}
	})
}
