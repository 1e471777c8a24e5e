// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package tier

import (
	_ "embed"
	"os/exec"
	"testing"
)

//go:embed source.sh
var sourceScript string

// DebianSource returns a directory with the upstream source of a package in a Debian release, such as "bookworm". The
// name identifies the directory. If the user has put the source there, nothing is downloaded. The test runs only in the
// full tier, and must not change the directory.
func DebianSource(tb testing.TB, name, release, pkg string) string {
	tb.Helper()
	RequireFull(tb)
	dir := Software(name)
	if out, err := exec.CommandContext(tb.Context(), "sh", "-c", sourceScript, "source", dir, release, pkg).CombinedOutput(); err != nil {
		tb.Fatalf("cannot download the source of %s in Debian %s; unpack it into %s yourself: %v\n%s", pkg, release, dir, err, out)
	}
	return dir
}
