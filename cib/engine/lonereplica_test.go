// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/internal/clock"
)

// startAlone starts the only replica of a new one-node cluster. The ring ID is the same on every call.
func startAlone(t testing.TB, runDir string) *Engine {
	t.Helper()
	e, err := Open(Config{Bus: cibtest.NewNet().Bus(1, "node1"), RunDir: runDir, Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Close() })
	return e
}

func recordResult(t testing.TB, e *Engine, resource, call int) {
	t.Helper()
	data := fmt.Appendf(nil, `<status><node_state id="1" uname="node1"><lrm id="1"><lrm_resources><lrm_resource id="r%d">`+
		`<lrm_rsc_op id="last" call-id="%d" text=%q/></lrm_resource></lrm_resources></lrm></node_state></status>`,
		resource, call, strings.Repeat("x", 500))
	if _, err := e.Do(t.Context(), cib.Request{Op: cib.OpModify, Section: "status", Data: data}); err != nil {
		t.Fatal(err)
	}
}

func TestStatusSectionSurvivesACrashOfTheOnlyCIBDaemon(t *testing.T) {
	for name, c := range map[string]struct {
		writes, want int
		cut          int // bytes to cut from the last change, as if the daemon was killed while writing it
		removeAt     int // remove the snapshot file before the write with this number
	}{
		"a few changes":         {writes: 5, want: 5},
		"many changes":          {writes: 2000, want: 2000},
		"killed during a write": {writes: 5, cut: 10, want: 4},
		"the file was removed":  {writes: 5, removeAt: 4, want: 5},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				before, after := t.TempDir(), t.TempDir()
				e, file := startAlone(t, before), filepath.Join(before, snapshotName)
				for call := 1; call <= c.writes; call++ {
					if call == c.removeAt {
						_ = os.Remove(file)
					}
					recordResult(t, e, call%3, call)
				}
				left, err := os.ReadFile(file) // what a crash at this moment would leave
				if err != nil || len(left) > 512<<10 {
					t.Fatalf("the file has %d bytes: %v", len(left), err)
				}
				if err := os.WriteFile(filepath.Join(after, snapshotName), left[:len(left)-c.cut], 0o600); err != nil {
					t.Fatal(err)
				}
				next := startAlone(t, after)
				synctest.Wait()
				if got := text(t, next); !strings.Contains(got, fmt.Sprintf(`call-id="%d"`, c.want)) {
					t.Errorf("call %d is missing from\n%s", c.want, got)
				}
			})
		})
	}
}

func BenchmarkLoneReplicaStatusWrite(b *testing.B) {
	for _, resources := range []int{10, 2000} {
		b.Run(fmt.Sprint(resources), func(b *testing.B) {
			e := startAlone(b, b.TempDir())
			for i := range resources {
				recordResult(b, e, i, 0)
			}
			for i := 1; b.Loop(); i++ {
				recordResult(b, e, i%resources, i)
			}
		})
	}
}
