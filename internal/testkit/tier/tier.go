// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package tier

import (
	"cmp"
	"os"
	"path/filepath"
)

const (
	// Variable is the environment variable that selects the tier. Its value is "quick" or "full".
	Variable = "QUORATE_TEST_TIER"
	// SoftwareVariable is the environment variable that names the directory for outside software.
	SoftwareVariable = "QUORATE_TEST_SOFTWARE"

	defaultSoftware = "/var/tmp/quorate-software"
)

// T is the part of [testing.TB] that this package uses.
type T interface {
	Helper()
	Skipf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// IsFull reports whether the long tests run.
func IsFull() bool { return os.Getenv(Variable) == "full" }

// RequireFull skips the test in the quick tier.
func RequireFull(t T) {
	t.Helper()
	if !IsFull() {
		t.Skipf("does not run in the quick tier")
	}
}

// Pick returns the first value in the quick tier, and otherwise the second.
func Pick[V any](quick, full V) V {
	if IsFull() {
		return full
	}
	return quick
}

// Missing ends a test that lacks a prerequisite. The message should say what is missing and how to get it. The test is
// skipped in the quick tier, and fails in the full tier.
func Missing(t T, format string, args ...any) {
	t.Helper()
	if IsFull() {
		t.Fatalf(format, args...)
	} else {
		t.Skipf(format, args...)
	}
}

// Software returns the path at which the named piece of outside software is kept between runs. It does not create
// the path.
func Software(name string) string {
	return filepath.Join(cmp.Or(os.Getenv(SoftwareVariable), defaultSoftware), name)
}
