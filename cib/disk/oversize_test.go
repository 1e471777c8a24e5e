// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// A file above the size limit would count as damaged at the next start, and an older backup would replace it.
func TestStoreRefusesFileThatItCouldNotRead(t *testing.T) {
	s, err := Open(t.TempDir(), 0)
	if err != nil {
		t.Fatal(err)
	}
	root := document.Empty("pacemaker-3.9")
	if err := s.Save(root); err != nil {
		t.Fatal(err)
	}
	document.Set(root, "update-client", strings.Repeat("x", maxFile))
	if err := s.Save(root); err == nil {
		t.Error("Save accepts a document that is too large to read")
	}
	if loaded, notes := s.Load(); loaded == nil || len(notes) > 0 {
		t.Errorf("the earlier document does not load cleanly: %v", notes)
	}
}
