// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package tier

import (
	_ "embed"
	"os/exec"
	"path/filepath"
	"testing"
)

//go:embed fetch.sh
var fetchScript string

// fetch runs fetch.sh for the named directory of outside software, and returns that directory.
func fetch(tb testing.TB, kind, name, releases, pkg string) string {
	tb.Helper()
	RequireFull(tb)
	dir := Software(name)
	if out, err := exec.CommandContext(tb.Context(), "sh", "-c", fetchScript, "fetch", kind, dir, releases, pkg).CombinedOutput(); err != nil {
		tb.Fatalf("cannot download %s from Debian (%s) into %s; this needs a working apt and a mirror with that package: %v\n%s",
			pkg, releases, dir, err, out)
	}
	return dir
}

// DebianSource returns a directory with the upstream source of a package in a Debian release, such as "bookworm". The
// name identifies the directory. The test is skipped in the quick tier, and must not change the directory.
func DebianSource(tb testing.TB, name, release, pkg string) string {
	tb.Helper()
	return fetch(tb, "source", name, release, pkg)
}

const (
	// pacemakerVersion is the version of Pacemaker's tools and schemas. The comparisons need at least 3.0.2, which has
	// the feature set (3.20.5), the API version (2.42) and the option names (fencing-enabled) that Quorate writes.
	pacemakerVersion = "3.0.3"
	// pacemakerReleases are the Debian releases in which to look for that version. No stable release has it. When both
	// have moved on, the download fails, and pacemakerVersion must be raised.
	pacemakerReleases = "forky sid"
	// pacemakerSourceRelease is Debian 13, which has Pacemaker 3.0.0. The test suites in the source tree do not depend on
	// the feature set, so a stable release serves.
	pacemakerSourceRelease = "trixie"
)

func pacemakerTools(tb testing.TB) string {
	tb.Helper()
	return fetch(tb, "programs", "pacemaker-"+pacemakerVersion, pacemakerReleases, "pacemaker-cli-utils="+pacemakerVersion+"-*")
}

// PacemakerSimulator returns the path of crm_simulate from Pacemaker 3. The test is skipped in the quick tier.
func PacemakerSimulator(tb testing.TB) string {
	tb.Helper()
	return filepath.Join(pacemakerTools(tb), "run/crm_simulate")
}

// PacemakerSchemas returns the directory of the schemas of Pacemaker 3. Its subdirectory "api" holds the schemas for the
// output of tools. The test is skipped in the quick tier.
func PacemakerSchemas(tb testing.TB) string {
	tb.Helper()
	return filepath.Join(pacemakerTools(tb), "usr/share/pacemaker")
}

// PacemakerSource returns the source tree of Pacemaker 3, which holds its test suites. The test is skipped in the quick
// tier.
func PacemakerSource(tb testing.TB) string {
	tb.Helper()
	return DebianSource(tb, "pacemaker3-source", pacemakerSourceRelease, "pacemaker")
}
