// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"bytes"
	"syscall"
	"testing"
	"testing/iotest"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestCommandReachesSubreaperUnchanged(t *testing.T) {
	want := Command{
		Path:    "/agents/caf\xe9",
		Args:    []string{"start", ""},
		Env:     []string{"OCF_RESKEY_password=\xff\n<&>"},
		Dir:     "/\x80",
		Stdin:   []byte{0, 0xfe},
		Timeout: time.Minute,
		User:    &syscall.Credential{Uid: 1, Gid: 2, Groups: []uint32{3}},
		Keep:    7,
	}
	var conn bytes.Buffer
	if err := writeCommand(&conn, want); err != nil {
		t.Fatal(err)
	}
	got, err := readCommand(iotest.OneByteReader(&conn))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the command changed (-want +got):\n%s", diff)
	}
	if conn.Len() > 0 {
		t.Errorf("%q is left unread, so the subreaper would abandon the program", conn.Bytes())
	}
}
