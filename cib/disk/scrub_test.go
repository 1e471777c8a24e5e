// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// withPassword returns a document in which the resource db has the given password. The resource web keeps one in clear text.
func withPassword(t *testing.T, epoch int, id, password string) *etree.Element {
	t.Helper()
	root, err := document.Parse(fmt.Appendf(nil, `<cib admin_epoch="0" epoch="%d" num_updates="0"><configuration><resources>`+
		`<primitive id="db"><instance_attributes id="i"><nvpair id="%s" name="password" value="%s"/></instance_attributes></primitive>`+
		`<primitive id="web"><instance_attributes id="w"><nvpair id="wp" name="password" value="other-%[1]d"/></instance_attributes>`+
		`</primitive></resources></configuration><status/></cib>`, epoch, id, password))
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func filesContaining(t *testing.T, dir, text string) (names []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if data, _ := os.ReadFile(path); bytes.Contains(data, []byte(text)) {
			names = append(names, d.Name())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// stashAfterChanges stores five versions with clear passwords, and a sixth with a stashed one. It does not scrub the last.
func stashAfterChanges(t *testing.T) (*Store, string) {
	t.Helper()
	dir := t.TempDir()
	s := open(t, dir)
	for i, id := range []string{"old", "old", "p", "p", "p"} {
		add(t, s, withPassword(t, i+1, id, fmt.Sprint("hunter", i)))
		mustSucceed(t, s.Scrub())
		if i%2 == 0 {
			mustSucceed(t, s.Settle())
		}
	}
	_, err := s.Discard(withPassword(t, 3, "p", "hunter9"))
	mustSucceed(t, err)
	add(t, s, withPassword(t, 6, "p", "lrm://"))
	return s, dir
}

func TestScrubRemovesClearTextAndKeepsTheHistory(t *testing.T) {
	s, dir := stashAfterChanges(t)
	order := fmt.Sprint(s.listBackups())
	mustSucceed(t, s.Scrub())
	if left := filesContaining(t, dir, "hunter"); len(left) > 0 {
		t.Errorf("the clear text is still in %v", left)
	}
	if len(filesContaining(t, dir, "other-1")) != 2 {
		t.Errorf("the first password of another resource is in %v, want a backup and the log", filesContaining(t, dir, "other-1"))
	}
	if now := fmt.Sprint(s.listBackups()[1:]); now != order {
		t.Errorf("the backups were %s and are %s", order, now)
	}

	last := withPassword(t, 7, "p", "lrm://")
	add(t, s, last)
	checkLoads(t, copyDir(t, dir), last)
	changes := 0
	for _, err := range Changes(dir) {
		mustSucceed(t, err)
		changes++
	}
	if parts, _ := listParts(dir); changes != 6 || len(parts) != 1 {
		t.Errorf("the log has %d changes in %d files, want 6 in 1", changes, len(parts))
	}

	// The oldest backup and the log still lead to the latest version.
	for _, name := range []string{"cib.xml", "cib-1.raw", "cib-2.raw", "cib-3.raw"} {
		_ = os.Remove(filepath.Join(dir, name))
	}
	if got, notes := open(t, dir).Load(); !document.Equal(got, last) {
		t.Errorf("recovered %s, %v", document.Format(got), notes)
	}
}

func TestInterruptedScrubIsFinishedAfterARestart(t *testing.T) {
	s, dir := stashAfterChanges(t)
	oldest, err := os.ReadFile(s.backupPath(0))
	mustSucceed(t, err)
	mustSucceed(t, s.Scrub())
	// The power fails after the log has been rewritten, and before the oldest backup has.
	mustSucceed(t, replaceKeepingTime(s.backupPath(0), oldest))
	mustSucceed(t, os.Remove(filepath.Join(dir, scrubbedName)))

	s = open(t, dir)
	if got, notes := s.Load(); len(notes) > 0 || !document.Equal(got, withPassword(t, 6, "p", "lrm://")) {
		t.Fatalf("loaded %s, %v", document.Format(got), notes)
	}
	mustSucceed(t, s.Scrub())
	if left := filesContaining(t, dir, "hunter"); len(left) > 0 {
		t.Errorf("the clear text is still in %v", left)
	}
}

func TestSecretIsScrubbedEachTimeItIsStashed(t *testing.T) {
	s, dir := stashAfterChanges(t)
	for i, password := range []string{"lrm://", "hunter7", "lrm://"} {
		add(t, s, withPassword(t, 7+i, "p", password))
		mustSucceed(t, s.Scrub())
	}
	if left := filesContaining(t, dir, "hunter"); len(left) > 0 {
		t.Errorf("the clear text is still in %v", left)
	}
}
