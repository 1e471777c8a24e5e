// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// This test checks that emptying the change log does not endanger the writes that are made afterwards. An
// administrator might truncate all files named *.log to free disk space. In the test, cib.xml is up to date at that
// time, so the truncation itself loses nothing. An hour later, a write is acknowledged, and the power fails. In the
// control case, the log files are removed instead.
func TestTruncatingTheChangeLogDoesNotLoseLaterWrites(t *testing.T) {
	for name, empty := range map[string]func(path string) error{
		"control":   os.Remove,
		"truncated": func(path string) error { return os.Truncate(path, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newBlackoutCluster(t)
				for _, dir := range c.dirs {
					files, err := filepath.Glob(filepath.Join(dir, "*.log"))
					c.must(err)
					for _, file := range files {
						c.must(empty(file))
					}
				}
				time.Sleep(time.Hour)
				c.must(create(t.Context(), c.engines[0], "acknowledged"))
				c.losePower()
				c.start(0, 1, 2)
				if !strings.Contains(text(t, c.engines[0]), `id="acknowledged"`) {
					t.Error("a write that was acknowledged with quorum is lost")
				}
			})
		})
	}
}
