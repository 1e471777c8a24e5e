// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package run

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
)

func TestLogQueueDropsLinesWhileReaderHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		q := &logQueue{w: w}
		long := strings.Repeat("x", maxQueuedLog-1) + "\n"
		for _, line := range []string{"first\n", long, "dropped\n", "dropped\n"} {
			_, _ = io.WriteString(q, line)
			synctest.Wait()
		}
		q.flush(t.Context()) // The flush must return even though nothing reads the log output.
		go func() {
			q.flush(t.Context())
			w.Close()
		}()
		got, _ := io.ReadAll(r)
		const report = "2 log lines were dropped because nothing was reading the output\n"
		if short := strings.Replace(string(got), long, "long\n", 1); short != "first\nlong\n"+report {
			t.Errorf("the output is %.200q", short)
		}
	})
}
