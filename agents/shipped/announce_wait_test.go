// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"os"
	"testing"
	"time"
)

func TestAwaitReadableReturnsAtDeadline(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	// If awaitReadable wrongly waits forever, this write unblocks it so that the test can fail.
	rescue := time.AfterFunc(5*time.Second, func() { _, _ = w.WriteString("x") })
	defer rescue.Stop()
	for _, left := range []time.Duration{-time.Second, 5 * time.Millisecond} {
		if awaitReadable(int(r.Fd()), time.Now().Add(left)) {
			t.Errorf("with %v left, the wait outlasted its deadline", left)
		}
	}
	if _, err := w.WriteString("x"); err != nil {
		t.Fatal(err)
	}
	if !awaitReadable(int(r.Fd()), time.Now().Add(time.Minute)) {
		t.Error("a pipe with data is not readable")
	}
}
