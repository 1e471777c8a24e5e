// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

// This test checks that Load reports damage if binary garbage has overwritten part of the
// first log record, while the later records are intact. The garbage may contain a zero byte,
// which normally indicates an interrupted write rather than damage. Load must still recognize
// the garbage, because other control characters precede the zero byte.
func TestLoadReportsBinaryDataInLogRecord(t *testing.T) {
	for name, garbage := range map[string]string{"control": "\x91\xfe\x01\x7f\xc3", "data with a zero byte": "\x91\x07\x00\x7f\xc3"} {
		t.Run(name, func(t *testing.T) {
			s := open(t, t.TempDir())
			for _, root := range growingVersions(4) {
				add(t, s, root)
			}
			log := filepath.Join(s.dir, partName(1))
			data, err := os.ReadFile(log)
			if err != nil {
				t.Fatal(err)
			}
			copy(data[bytes.Index(data, []byte("<diff")):], garbage)
			if err := os.WriteFile(log, data, 0o600); err != nil {
				t.Fatal(err)
			}
			if root, notes := open(t, s.dir).Load(); len(notes) == 0 {
				t.Errorf("epoch %d was loaded instead of 4, without a report", epoch(t, root))
			}
		})
	}
}
