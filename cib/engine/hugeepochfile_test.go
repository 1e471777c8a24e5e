// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/internal/clock"
)

// One node starts with a hand-written cib.xml that has a very high version number, to override the other nodes. The
// daemon may refuse the file. Otherwise the CIB of the other nodes must remain writable.
func TestFileWithVeryHighVersionNumberLeavesCIBWritable(t *testing.T) {
	for _, version := range []string{
		`admin_epoch="42" epoch="5"`, `admin_epoch="9999999999999999999" epoch="5"`, `admin_epoch="1" epoch="9223372036854775807"`,
	} {
		t.Run(version, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newBlackoutCluster(t)
				c.must(c.engines[2].Close())
				dir := t.TempDir()
				file := `<cib validate-with="pacemaker-3.9" ` + version + ` num_updates="0"><configuration><crm_config/><nodes/>` +
					`<resources><primitive id="a" class="lsb" type="x"/></resources><constraints/></configuration><status/></cib>`
				c.must(os.WriteFile(filepath.Join(dir, "cib.xml"), []byte(file), 0o600))
				e, err := Open(Config{Bus: c.net.Bus(3, "node3"), Dir: dir, Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler)})
				if err != nil {
					t.Log("the file is refused:", err)
					return
				}
				defer e.Close()
				synctest.Wait()
				if _, err := c.engines[0].Do(t.Context(), cib.Request{Op: cib.OpModify, HeldOnly: true, Data: []byte(`<cib dc-uuid="2"/>`)}); err != nil {
					t.Error("cannot elect a DC:", err)
				}
				if err := create(t.Context(), c.engines[0], "new"); err != nil {
					t.Error("cannot add a resource:", err)
				}
			})
		})
	}
}
