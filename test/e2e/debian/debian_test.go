// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package debian

import (
	"bytes"
	"fmt"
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

// downloadDirectory returns the directory in which image.sh keeps Debian's cluster packages. It returns "" in the quick
// tier, which does not download them.
func downloadDirectory() string {
	if tier.IsFull() {
		return tier.Software("debian-packages")
	}
	return ""
}

func TestScripts(t *testing.T) {
	if testing.Short() {
		t.Skip("lab tests do not run with -short")
	}
	if why := lab.Missing(); why != "" {
		t.Skip(why)
	}
	if _, err := exec.LookPath("apt-get"); err != nil {
		t.Skip(err)
	}
	image := t.TempDir()
	cmd := exec.CommandContext(t.Context(), "sh", "testdata/image.sh", image)
	cmd.Env = append(os.Environ(), "E2E_DEBIAN="+downloadDirectory())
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
			// The summary of a test run can report this reason for a skip, but not a reason in the script's log.
			if script, _ := os.ReadFile(file); bytes.HasPrefix(script, []byte("[!debian] skip")) {
				tier.RequireFull(t)
			}
			testscript.Run(t, testscript.Params{
				Files: []string{file}, Cmds: nodescript.Commands(t, l), ContinueOnError: os.Getenv("E2E_CONTINUE") != "",
				Condition: func(name string) (bool, error) {
					if name != "debian" {
						return false, fmt.Errorf("unknown condition %q", name)
					}
					return tier.IsFull(), nil
				},
			})
		})
	}
}
