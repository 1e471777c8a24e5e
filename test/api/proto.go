// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"context"
	"errors"
	"os/exec"
	"strings"
)

// bufFoundChanges is the exit status with which buf reports findings, as opposed to a failure of its own.
const bufFoundChanges = 100

// protoChanges returns the incompatible changes between the .proto files in two directories, one line for each. The
// rules are those of buf.yaml in treeDir.
func protoChanges(ctx context.Context, buf, releaseDir, treeDir string) ([]string, error) {
	out, err := output(ctx, treeDir, buf, "breaking", "--against", releaseDir)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == bufFoundChanges && len(out) > 0 {
		return strings.Split(strings.TrimSpace(string(out)), "\n"), nil
	}
	return nil, err
}
