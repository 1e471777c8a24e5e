// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/admin/grammar"
)

// This test checks that a commit does not silently drop an edit that appears to change nothing. The user sets an
// option in a configure session, and the session's copy of the CIB already has that value. The cluster has a
// different value, which can happen if the copy was read without quorum. The commit must then fail, even if it is
// forced.
func TestCommitDoesNotSilentlyDropAnApparentNoOp(t *testing.T) {
	const (
		theirs   = "set o.stonith-enabled no"
		restated = "set o.stonith-enabled false"
	)
	for name, c := range map[string]struct {
		own, theirs, commit, want string
		fails                     bool
	}{
		"set":                  {restated, theirs, "commit", "stonith-enabled=no", true},
		"forced":               {restated, theirs, "commit force", "stonith-enabled=no", true},
		"leaving the level":    {restated, theirs, "up", "stonith-enabled=no", true},
		"with another change":  {"property o: stonith-enabled=false batch-limit=9", theirs, "commit", "stonith-enabled=no", true},
		"before another edit":  {restated, theirs, "property o: batch-limit=9;commit force", "stonith-enabled=no", true},
		"loaded":               {"load update FILE", theirs, "commit force", "stonith-enabled=no", true},
		"another value is set": {"property o: batch-limit=9", theirs, "commit", "stonith-enabled=no batch-limit=9", false},
		"an unrelated change":  {restated, "property o: batch-limit=9", "commit", "stonith-enabled=false batch-limit=9", false},
		"already committed":    {restated + ";commit", theirs, "property o: batch-limit=9;commit", "stonith-enabled=no batch-limit=9", false},
	} {
		t.Run(name, func(t *testing.T) {
			sh, out, _ := newTestShell(t)
			file := filepath.Join(t.TempDir(), "saved")
			if err := writeFile(file, "property o: stonith-enabled=false\n"); err != nil {
				t.Fatal(err)
			}
			for line := range strings.SplitSeq("configure;"+strings.Replace(c.own, "FILE", file, 1), ";") {
				sh.runLine(t.Context(), line)
			}
			other := &shell{io: sh.io, find: sh.find, levels: []*level{topLevel()}}
			other.runLine(t.Context(), "configure "+c.theirs)
			for line := range strings.SplitSeq(c.commit, ";") {
				sh.runLine(t.Context(), line)
			}
			other.runLine(t.Context(), "configure")
			conf := other.session.conf
			if got := conf.Text(conf.Objects(), grammar.Style{OneLine: true}); sh.failed != c.fails || other.failed || !strings.Contains(got, c.want) {
				t.Errorf("the commit failed: %t; want %s in\n%s%s", sh.failed, c.want, got, out)
			}
		})
	}
}
