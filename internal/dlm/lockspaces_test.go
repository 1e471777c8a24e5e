// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dlm

import (
	"os"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/paths"
)

func TestLockspacesOmitsThoseOfContainerHost(t *testing.T) {
	node := paths.Tree{Root: t.TempDir()}
	for _, step := range []struct {
		create string
		want   []string
	}{
		{"/sys/kernel", nil},
		{"/sys/kernel/dlm", nil},
		{"/sys/kernel/dlm/web", []string{"web"}},
		{"/run/systemd/container", nil},
		{"/run/dlm_controld", []string{"web"}},
	} {
		if err := os.MkdirAll(node.Abs(step.create), 0o755); err != nil {
			t.Fatal(err)
		}
		if got := Lockspaces(node); !slices.Equal(got, step.want) {
			t.Errorf("with %s: got %q, want %q", step.create, got, step.want)
		}
	}
}
