// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
	"github.com/quorate/quorate/test/release"
)

func TestMain(m *testing.M) {
	lab.Reap()
	code := m.Run()
	for _, v := range variants {
		if err := os.RemoveAll(v.dir); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
	}
	os.Exit(code)
}

// currentPrograms returns the directory of the programs under test. The test runs only in the full tier.
func currentPrograms(t *testing.T) string {
	t.Helper()
	return tier.Programs(t)
}

// A programVariant is an alternative build of the programs, such as an older release. A variant is built once,
// when a test first needs it.
type programVariant struct {
	build func(dir, current string) error
	once  sync.Once
	dir   string
	err   error
}

var variants []*programVariant

func newProgramVariant(build func(dir, current string) error) *programVariant {
	v := &programVariant{build: build}
	variants = append(variants, v)
	return v
}

// variantFromScript returns a variant that is built by a shell script. The script must write the programs to the
// directory $OUT. The variable $COMMIT holds the commit of the latest release, and $CURRENT is the directory of the
// current programs.
func variantFromScript(script string) *programVariant {
	return newProgramVariant(func(dir, current string) error {
		cmd := exec.Command("bash", "-c", script)
		cmd.Env = append(os.Environ(), "OUT="+dir, "CURRENT="+current, "COMMIT="+release.Latest)
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%w\n%s", err, out)
		}
		return nil
	})
}

// programs returns the directory of the programs. All tests share it, so they must not change it.
func (v *programVariant) programs(t *testing.T) string {
	t.Helper()
	current := currentPrograms(t)
	v.once.Do(func() {
		if v.dir, v.err = os.MkdirTemp("", "quorate-programs-"); v.err == nil {
			v.err = errors.Join(os.Chmod(v.dir, 0o755), v.build(v.dir, current))
		}
	})
	if v.err != nil {
		t.Fatal(v.err)
	}
	return v.dir
}

// releaseVariant returns an installation of a release. The tests expect all programs to be in one directory, so the quorate
// program is hard-linked into the directory that holds the daemons.
func releaseVariant(commit string) *programVariant {
	return newProgramVariant(func(image, _ string) error {
		if err := release.Install(context.Background(), "../../..", commit, image); err != nil {
			return err
		}
		return os.Link(filepath.Join(image, "usr/sbin/quorate"), filepath.Join(image, daemonDir, "quorate"))
	})
}

var latestRelease = releaseVariant(release.Latest)

const daemonDir = "usr/libexec/quorate"

// releasePrograms returns a directory with the programs of the latest release.
func releasePrograms(t *testing.T) string {
	t.Helper()
	return filepath.Join(latestRelease.programs(t), daemonDir)
}
