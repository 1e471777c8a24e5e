// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package login

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// The accounts in this test are fake. test/e2e/console changes real ones.
func TestCheckNamesTheChangeOfAFakeAccount(t *testing.T) {
	type state struct {
		Stamp
		err error
	}
	var current atomic.Pointer[state]
	current.Store(&state{})
	h := Helper{
		Log:     io.Discard,
		Verify:  func(context.Context, string, []byte) error { return nil },
		Become:  func(_ context.Context, name string) (string, error) { return name, nil },
		Inspect: func(context.Context, string) (Stamp, error) { return current.Load().Stamp, current.Load().err },
	}
	socket := listen(t, "unixpacket", filepath.Join(t.TempDir(), "login"), func(c *net.UnixConn) { h.Serve(t.Context(), c) })
	s, err := Open(socket, "anna", "right")
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.Check(); err != nil {
		t.Errorf("the account has not changed, but Check returned %v", err)
	}
	for want, now := range map[string]state{
		"different account":    {Stamp: Stamp{UID: 7}},
		"is locked":            {Stamp: Stamp{Password: [32]byte{1}, Locked: true}},
		"password has changed": {Stamp: Stamp{Password: [32]byte{1}}},
		"groups have changed":  {Stamp: Stamp{Groups: "[7]"}},
		"gone":                 {err: &RevokedError{"gone"}},
	} {
		current.Store(&now)
		if revoked, ok := errors.AsType[*RevokedError](s.Check()); !ok || !strings.Contains(revoked.Reason, want) {
			t.Errorf("got %v, want %q", s.Check(), want)
		}
	}
	current.Store(&state{err: errors.New("the directory is down")})
	if s.Check() == nil {
		t.Error("Check succeeded although the account could not be read")
	}
	current.Store(&state{})
	if os.Remove(socket); s.Check() == nil {
		t.Error("Check succeeded without a helper")
	}
}

func TestShadowEntryExpires(t *testing.T) {
	now := time.Unix(20000*24*60*60, 0)
	for entry, want := range map[string]bool{
		"a:x:19000:0:99999:7:::": false, "a:x:::::::": false, "a:x": false, "a:x:19000:0:-1:7::-1:": false,
		"a:x:19000:0:99999:7::20001:": false, "a:x:19000:0:99999:7::20000:": true, "a:x:19000:0:99999:7::1:": true,
		"a:x:19000:0:1000:7:::": false, "a:x:19000:0:999:7:::": true, "a:x:0:0:99999:7:::": true,
	} {
		if got := hasExpired(strings.Split(entry, ":"), now); got != want {
			t.Errorf("%s: got %t, want %t", entry, got, want)
		}
	}
}
