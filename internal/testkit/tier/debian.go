// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package tier

import (
	_ "embed"
	"os/exec"
	"testing"
)

//go:embed unpack.sh
var unpackScript string

// Debian returns a directory with the files of the Debian packages, and of their dependencies that this machine
// lacks. The name identifies the directory, so each list of packages needs its own name. The test runs only in the
// full tier, and must not change the directory.
func Debian(tb testing.TB, name string, packages ...string) string {
	tb.Helper()
	RequireFull(tb)
	dir := Software(name)
	args := append([]string{"-c", unpackScript, "unpack", dir}, packages...)
	if out, err := exec.CommandContext(tb.Context(), "sh", args...).CombinedOutput(); err != nil {
		tb.Fatalf("cannot unpack %v into %s; this needs Debian 12 and a working apt: %v\n%s", packages, dir, err, out)
	}
	return dir
}

// Corosync returns a directory with Debian's corosync, its quorum device client and the headers of its libraries.
func Corosync(tb testing.TB) string {
	tb.Helper()
	return Debian(tb, "corosync", "corosync", "corosync-qdevice", "libcpg-dev", "libquorum-dev")
}
