// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that the latest document can be restored from a backup and the change log if cib.xml is damaged. In
// the test, a process logs changes and exits without rewriting cib.xml. The next process rewrites cib.xml when it
// stores its first change. That change must also be in the log, because a gap in the log would make all later records
// useless.
func TestChangeLogHasNoGapAfterACrash(t *testing.T) {
	for name, crashes := range map[string]bool{"control": false, "crash": true} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			storeEpochs := func(epochs ...int) *Store {
				s, err := Open(dir, 0)
				must(err)
				s.Load()
				for _, epoch := range epochs {
					root, err := document.Parse(fmt.Appendf(nil,
						`<cib admin_epoch="0" epoch="%d" num_updates="0"><configuration/><status/></cib>`, epoch))
					must(err)
					must(s.Add(root))
				}
				return s
			}
			if s := storeEpochs(1, 2); !crashes {
				must(s.Settle())
			}
			storeEpochs(3, 4)
			must(os.WriteFile(filepath.Join(dir, "cib.xml"), []byte("<cib"), 0o600))

			s, err := Open(dir, 0)
			must(err)
			root, notes := s.Load()
			if got := document.Get(root, "epoch"); got != "4" {
				t.Errorf("the recovered document has epoch %s, want 4: %v", got, notes)
			}
		})
	}
}
