// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package envfile

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/paths"
)

func nodeWith(t *testing.T, files map[string]string) paths.Tree {
	t.Helper()
	node := paths.Tree{Root: t.TempDir()}
	for name, text := range files {
		if err := os.MkdirAll(filepath.Dir(node.Abs(name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(node.Abs(name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return node
}

func TestLoadOverridesAllButQuoratesOwnSettings(t *testing.T) {
	node := nodeWith(t, map[string]string{
		"/etc/default/quorate":     "SBD_DEVICE=/dev/ours\n",
		"/etc/sysconfig/pacemaker": "A=sysconfig\nB=sysconfig\n",
		"/etc/default/pacemaker":   "export PATH=$PATH:/opt/bin\nB=default\n",
		"/etc/default/sbd":         "SBD_DEVICE=/dev/theirs\nSBD_OPTS='-n x'\n",
	})
	got := Load(node, []string{"PATH=/bin", "SBD_DEVICE=/dev/ours"}, slog.New(slog.DiscardHandler)).List()
	want := []string{"A=sysconfig", "B=default", "PATH=/bin:/opt/bin", "SBD_DEVICE=/dev/ours", "SBD_OPTS=-n x"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestUnusableSettingsDrawWarnings(t *testing.T) {
	node := nodeWith(t, map[string]string{
		"/etc/default/pacemaker": "PCMK_fail_fast=yes\nPCMK_debug=no\nPCMK_remote_port=1\nA=$(hostname)\n",
		"/etc/default/sbd":       strings.Repeat("#", maxFile+1),
	})
	var out strings.Builder
	log := slog.New(slog.NewTextHandler(&out, nil))
	Load(node, nil, log).WarnOfUnusedSettings(log, "PCMK_remote_port")
	for _, want := range []string{"line 4: A is ignored", "larger than 256 KiB", "variable=PCMK_fail_fast"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("no warning contains %q", want)
		}
	}
	if n := strings.Count(out.String(), "\n"); n != 3 {
		t.Errorf("got %d warnings, want 3:\n%s", n, &out)
	}
}

func TestEmptyValueInOwnFileOverrides(t *testing.T) {
	node := nodeWith(t, map[string]string{"/etc/default/pacemaker": "https_proxy=old\n", "/etc/default/quorate": "https_proxy=\n"})
	if got := Load(node, []string{"https_proxy="}, slog.New(slog.DiscardHandler)).Get("https_proxy"); got != "" {
		t.Errorf("got https_proxy=%s", got)
	}
}

func TestFileInPlaceOfTheSysconfigLinkDrawsAWarning(t *testing.T) {
	node := nodeWith(t, map[string]string{ownFile: "A=1\n", ownLink: "A=2\n"})
	warnings := func() string {
		var out strings.Builder
		Load(node, nil, slog.New(slog.NewTextHandler(&out, nil)))
		return out.String()
	}
	if got := warnings(); !strings.Contains(got, "file="+ownLink) {
		t.Errorf("no warning names %s: %q", ownLink, got)
	}
	if err := os.Remove(node.Abs(ownLink)); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("../default/quorate", node.Abs(ownLink)); err != nil {
		t.Fatal(err)
	}
	if got := warnings(); got != "" {
		t.Errorf("the link draws a warning: %s", got)
	}
}
