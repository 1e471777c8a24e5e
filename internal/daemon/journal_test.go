// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"bytes"
	"io"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestLoggingContinuesIfJournaldHangsOrStops(t *testing.T) {
	const line = "<6>msg=hello\n"
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(pair[0])
	journal := os.NewFile(uintptr(pair[1]), "journal")
	var syslog bytes.Buffer
	w := &journalWriter{socket: pair[0], fallback: &syslog}
	expectInJournal := func(want string) {
		t.Helper()
		got := make([]byte, len(want))
		if _, err := io.ReadFull(journal, got); err != nil || string(got) != want {
			t.Fatalf("the journal has read %q, %v; want %q", got, err, want)
		}
	}

	written := 0
	for ; w.dropped < 2; written++ {
		_, _ = w.Write([]byte(line))
	}
	expectInJournal(strings.Repeat(line, written-2))
	_, _ = w.Write([]byte(line))
	expectInJournal(`<4>msg="log lines were dropped because the journal did not read them" lines=2` + "\n" + line)

	journal.Close()
	_, _ = w.Write([]byte(line))
	if syslog.String() != line {
		t.Errorf("syslog has received %q after the journal was stopped; want %q", syslog.String(), line)
	}
}
