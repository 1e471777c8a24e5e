// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/cib/disk"
)

// In this test, the nodes start with a cib.xml from another program. An element in that file uses a namespace prefix
// that is declared on the root. The log record for the deletion of that element must be readable, and so must the
// records of the changes before and after it.
func TestDeletingElementWithInheritedPrefixKeepsChangeLogReadable(t *testing.T) {
	for name, attr := range map[string]string{"control": "note", "inherited prefix": "site:note"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				file := `<cib xmlns:site="urn:example:site" validate-with="none" admin_epoch="0" epoch="5" num_updates="0">` +
					`<configuration><crm_config/><nodes/><resources><primitive id="legacy" class="lsb" type="x" ` + attr + `="x"/>` +
					`</resources><constraints/></configuration><status/></cib>`
				c := &blackoutCluster{t: t, net: cibtest.NewNet(), dirs: [3]string{t.TempDir(), t.TempDir(), t.TempDir()}}
				for _, dir := range c.dirs {
					c.must(os.WriteFile(filepath.Join(dir, "cib.xml"), []byte(file), 0o600))
				}
				c.start(0, 1, 2)
				time.Sleep(2 * settleLatest)
				c.must(create(t.Context(), c.engines[0], "before"))
				_, err := c.engines[0].Do(t.Context(), cib.Request{Op: cib.OpDelete, Section: "resources", Data: []byte(`<primitive id="legacy"/>`)})
				c.must(err)
				c.must(create(t.Context(), c.engines[0], "after"))
				c.losePower()

				store, err := disk.Open(c.dirs[0], 0)
				c.must(err)
				_, notes := store.Load()
				c.start(0, 1, 2)
				got := text(t, c.engines[0])
				if !strings.Contains(got, `id="before"`) || !strings.Contains(got, `id="after"`) || strings.Contains(got, `id="legacy"`) {
					t.Errorf("writes that were acknowledged with quorum are lost on all nodes: %v\n%s", notes, got)
				}
			})
		})
	}
}
