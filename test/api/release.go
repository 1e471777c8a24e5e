// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
)

// extractRelease copies the files of a commit from the repository in tree to the empty directory dest.
func extractRelease(ctx context.Context, tree, commit, dest string) error {
	git := func(args ...string) ([]byte, error) {
		// The setting lets git read a clone that another user owns.
		return output(ctx, tree, append([]string{"git", "-c", "safe.directory=" + tree}, args...)...)
	}
	shallow, err := git("rev-parse", "--is-shallow-repository")
	if err != nil {
		return fmt.Errorf("release %s is read from the Git history, so run this check in a clone of the project: %w", commit, err)
	}
	if _, err := git("cat-file", "-e", commit+"^{commit}"); err != nil {
		if strings.TrimSpace(string(shallow)) == "true" {
			return fmt.Errorf(`this shallow clone does not contain release %s: run "git fetch --unshallow" and try again`, commit)
		}
		return fmt.Errorf("the Git history does not contain release %s: fetch it, or correct Latest in test/release/release.go", commit)
	}
	archive := filepath.Join(dest, "release.tar")
	if _, err := git("archive", "--output", archive, commit); err != nil {
		return err
	}
	_, err = output(ctx, dest, "tar", "-xf", archive)
	return err
}
