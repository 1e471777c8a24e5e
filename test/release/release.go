// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package release

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// First is the commit of the first release that was deployed.
const First = "8dd9f1e"

// second is the commit of the second release.
const second = "70c3bf3"

// Latest is the commit of the most recent release. It is the only release from which a running cluster can be upgraded.
const Latest = "ad9bb27"

// All returns the commits of all releases, oldest first.
func All() []string { return []string{First, second, Latest} }

// ErrHistory means that the Git history does not contain the release's commit, as in a shallow clone.
var ErrHistory = errors.New("release: the commit is not in the Git history (is this a shallow clone?)")

// Install builds a commit and installs the result under dest with `make install`. The argument "tree" is any directory
// in the Git repository.
func Install(ctx context.Context, tree, commit, dest string) error {
	if exec.CommandContext(ctx, "git", "-C", tree, "cat-file", "-e", commit+"^{commit}").Run() != nil {
		return fmt.Errorf("%w: %s", ErrHistory, commit)
	}
	source, err := os.MkdirTemp("", "quorate-release-")
	if err != nil {
		return fmt.Errorf("release: %w", err)
	}
	defer func() { _ = os.RemoveAll(source) }()
	packed := filepath.Join(source, "source.tar")
	for _, argv := range [][]string{
		{"git", "-C", tree, "archive", "--output", packed, commit},
		{"tar", "-C", source, "-xf", packed},
		{"make", "-s", "-C", source, "install", "DESTDIR=" + dest, "PREFIX=/usr"},
	} {
		if out, err := exec.CommandContext(ctx, argv[0], argv[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("release: %s failed for commit %s: %w\n%s", argv[0], commit, err, out)
		}
	}
	return nil
}
