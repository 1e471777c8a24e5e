// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package tier

import (
	"os"
	"path/filepath"
	"testing"
)

// PacemakerSimulator returns the path of crm_simulate from Pacemaker 3.0.2. The test runs only in the full tier.
func PacemakerSimulator(tb testing.TB) string {
	tb.Helper()
	return installedPacemaker(tb, "sbin/crm_simulate")
}

// PacemakerSchemas returns the directory of the schemas of Pacemaker 3.0.2. Its subdirectory "api" holds the schemas
// for the output of tools. The test runs only in the full tier.
func PacemakerSchemas(tb testing.TB) string {
	tb.Helper()
	return installedPacemaker(tb, "share/pacemaker")
}

func installedPacemaker(tb testing.TB, file string) string {
	tb.Helper()
	RequireFull(tb)
	prefix := Software("pacemaker")
	path := filepath.Join(prefix, file)
	if !exists(path) {
		Missing(tb, "Pacemaker 3.0.2 is missing; install it with the prefix %s", prefix)
	}
	return path
}

// PacemakerSource returns the source tree of Pacemaker 3.0.2, which holds its test suites. The test runs only in
// the full tier.
func PacemakerSource(tb testing.TB) string {
	tb.Helper()
	RequireFull(tb)
	dir := Software("pacemaker-source")
	if !exists(filepath.Join(dir, "cts")) {
		Missing(tb, "the source of Pacemaker 3.0.2 is missing; unpack it into %s", dir)
	}
	return dir
}

// CorpusPath returns the path of a conformance corpus, such as "scheduler", whether or not the corpus is present. A
// corpus belongs in the subdirectory "conformance" of the directory for outside software. It is also found in
// ../shared/conformance, next to the module.
func CorpusPath(name string) string {
	path := Software(filepath.Join("conformance", name))
	if root, err := moduleRoot(); err == nil && !exists(path) {
		if sibling := filepath.Join(root, "../shared/conformance", name); exists(sibling) {
			return sibling
		}
	}
	return path
}

// Corpus is like [CorpusPath], but ends the test if the corpus is missing. Both tiers use a corpus that is present.
func Corpus(tb testing.TB, name string) string {
	tb.Helper()
	path := CorpusPath(name)
	if !exists(path) {
		Missing(tb, "an outside corpus is missing; put it in %s", path)
	}
	return path
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
