// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package release

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/trial"
)

// The rollback must revert the unconfirmed commit, and keep the resource "slow", which was added later.
func TestUnconfirmedCommitOfEachReleaseCanBeRolledBack(t *testing.T) {
	eachRelease(t, func(t *testing.T, dir string) {
		if !hasBackup(t) {
			return
		}
		root, err := disk.ReadLatest(dir)
		if err != nil {
			t.Fatal(err)
		}
		diff, err := trial.TakeBack(root)
		if err != nil {
			t.Fatal(err)
		}
		if root, err = patch.Apply(root, diff); err != nil {
			t.Fatal(err)
		}
		text := string(document.Format(root))
		if _, isPending := trial.Pending(root); isPending || strings.Contains(text, unconfirmedProperty) || !strings.Contains(text, `id="slow"`) {
			t.Errorf("want the resource slow, but neither %s nor a rollback record, got:\n%s", unconfirmedProperty, text)
		}
	})
}
