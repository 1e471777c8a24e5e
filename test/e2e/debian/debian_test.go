// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package debian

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

var part = tier.PartFlag()

func TestMain(m *testing.M) {
	lab.Reap()
	os.Exit(m.Run())
}

func TestScripts(t *testing.T) {
	tier.RequireFull(t)
	if why := lab.Missing(); why != "" {
		t.Fatal(why)
	}
	image := t.TempDir()
	cmd := exec.CommandContext(t.Context(), "sh", "testdata/image.sh", image)
	cmd.Env = append(os.Environ(), "E2E_DEBIAN="+tier.Software("debian-packages"))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	l, err := lab.Start(t.Context(), lab.Options{Nodes: 3, Image: image})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Down(); err != nil {
			t.Error(err)
		}
	})
	scripts, _ := filepath.Glob("testdata/*.txtar")
	for i, file := range scripts {
		if !part.Includes(i) {
			continue
		}
		// Use one subtest per script, because testscript would otherwise run the scripts in parallel.
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txtar"), func(t *testing.T) {
			testscript.Run(t, testscript.Params{
				Files: []string{file}, Cmds: nodescript.Commands(t, l), ContinueOnError: os.Getenv("E2E_CONTINUE") != "",
			})
		})
	}
}
