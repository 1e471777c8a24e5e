// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package rpm

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
	"github.com/quorate/quorate/test/internal/nodescript"
)

func TestMain(m *testing.M) {
	lab.Reap()
	os.Exit(m.Run())
}

func TestPackagesOnStandInDistribution(t *testing.T) {
	tier.RequireFull(t)
	if why := lab.Missing(); why != "" {
		tier.Missing(t, "%s", why)
	}
	tools := tier.Debian(t, "rpm-tools", "rpm", "dnf", "zypper", "createrepo-c", "firewalld", "secilc")
	stack := tier.Debian(t, "rpm-stack", "corosync", "pacemaker", "pacemaker-cli-utils")
	image := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "sh", "testdata/image.sh", image, tools, stack).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, tc := range []struct {
		pattern string
		nodes   int
	}{{"cluster.txtar", 3}, {"single-*.txtar", 1}} {
		scripts, _ := filepath.Glob("testdata/" + tc.pattern)
		for _, file := range scripts {
			t.Run(strings.TrimSuffix(filepath.Base(file), ".txtar"), func(t *testing.T) { runScript(t, file, image, tc.nodes) })
		}
	}
}

func runScript(t *testing.T, file, image string, nodes int) {
	t.Helper()
	l, err := lab.Start(t.Context(), lab.Options{Nodes: nodes, Image: image})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Down(); err != nil {
			t.Error(err)
		}
	})
	testscript.Run(t, testscript.Params{
		Files: []string{file}, Cmds: nodescript.Commands(t, l), ContinueOnError: os.Getenv("E2E_CONTINUE") != "",
	})
}
