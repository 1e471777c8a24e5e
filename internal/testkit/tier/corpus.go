// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package tier

import (
	"os"
	"path/filepath"
	"testing"
)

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
