// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/cib"
)

// This test sets a version number to a very high value. The daemon may refuse that. If it accepts the value, the CIB
// must remain writable. In particular, a controller must be able to write dc-uuid, or no node can become the DC.
func TestVeryHighVersionNumberLeavesCIBWritable(t *testing.T) {
	for _, attr := range []string{
		`admin_epoch="42"`, `admin_epoch="1800000000000000000"`, `admin_epoch="9999999999999999999"`,
		`epoch="9223372036854775807"`, `epoch="9999999999999999999"`,
	} {
		t.Run(attr, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newBlackoutCluster(t)
				do := func(req cib.Request) error {
					_, err := c.engines[0].Do(t.Context(), req)
					return err
				}
				backup := []byte(text(t, c.engines[0]))
				c.must(create(t.Context(), c.engines[0], "later"))
				if do(cib.Request{Op: cib.OpModify, Data: []byte("<cib " + attr + "/>")}) != nil {
					return
				}
				c.losePower()
				c.start(0, 1, 2)
				for name, req := range map[string]cib.Request{
					"elect a DC":       {Op: cib.OpModify, HeldOnly: true, Data: []byte(`<cib dc-uuid="2" have-quorum="1"/>`)},
					"add a resource":   {Op: cib.OpCreate, Section: "resources", Data: []byte(`<primitive id="new" class="lsb" type="x"/>`)},
					"restore a backup": {Op: cib.OpReplace, Force: true, Data: backup},
					"erase the CIB":    {Op: cib.OpErase, Force: true},
				} {
					if err := do(req); err != nil {
						t.Errorf("cannot %s: %s", name, strings.Join(strings.Fields(err.Error()), " "))
					}
				}
			})
		})
	}
}
