// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package login

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/paths"
)

// listen creates a socket and calls serve for each connection.
func listen(t *testing.T, network, path string, serve func(*net.UnixConn)) string {
	os.MkdirAll(filepath.Dir(path), 0o700)
	lis, err := net.ListenUnix(network, &net.UnixAddr{Name: path})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { lis.Close() })
	go func() {
		for c, err := lis.AcceptUnix(); err == nil; c, err = lis.AcceptUnix() {
			go func() { serve(c); c.Close() }()
		}
	}()
	return path
}

// startHelper starts a helper whose fake saslauthd accepts any password that contains "right".
func startHelper(t *testing.T) string {
	tree := paths.Tree{Root: t.TempDir()}
	for _, name := range []string{"cibd", "pengined"} {
		listen(t, "unix", tree.Socket(name), func(c *net.UnixConn) { fmt.Fprint(c, name) })
	}
	mux := listen(t, "unix", tree.Abs("/mux"), func(c *net.UnixConn) {
		packet := make([]byte, 1024)
		c.Read(packet)
		fmt.Fprint(c, map[bool]string{true: "\x00\x02OK", false: "\x00\x02NO"}[bytes.Contains(packet, []byte("right"))])
	})
	os.Symlink("/bin/echo", tree.Abs("/consoled"))
	h := Helper{
		Paths: tree, Libexec: tree.Root, Log: io.Discard, Verify: Saslauthd(mux),
		Become: func(_ context.Context, name string) (string, error) { return name, nil },
	}
	return listen(t, "unixpacket", tree.Abs("/login"), func(c *net.UnixConn) { h.Serve(t.Context(), c) })
}

func TestLoginGivesAccessToAllowedDaemonSockets(t *testing.T) {
	s, err := Open(startHelper(t), "anna", "right")
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for _, other := range []string{"pengined", "../quorate/cibd", "crmd"} {
		if _, err := s.Connect(t.Context(), other); err == nil || !s.Alive() {
			t.Errorf("%s: %v", other, err)
		}
	}
	conn, err := s.Connect(t.Context(), "cibd")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if got, _ := io.ReadAll(conn); string(got) != "cibd" {
		t.Errorf("connected to %q", got)
	}
}

func TestLoginHelperRequiresValidCredentials(t *testing.T) {
	socket := startHelper(t)
	for _, bad := range [][2]string{
		{"anna", "wrong"},
		{"anna", ""},
		{"anna", "right\x00x"},
		{"-anna", "right"},
		{"an na", "right"},
		{"0", "right"},
		{"", "right"},
	} {
		if _, err := Open(socket, bad[0], bad[1]); !errors.Is(err, ErrRefused) {
			t.Errorf("%q: %v", bad, err)
		}
	}
	if out, err := Summary(socket); string(out) != "summary\n" {
		t.Errorf("%q: %v", out, err)
	}
	for _, first := range []string{opConnect, opSummary, opLogin} {
		s, _ := dial(socket)
		if _, file, _ := s.call(request{Op: first, Daemon: "cibd"}); file != nil && first != opSummary {
			t.Errorf("request %s returned a file descriptor without a login", first)
		}
		if _, err := s.Connect(t.Context(), "cibd"); err == nil {
			t.Errorf("Connect succeeded without a login after request %s", first)
		}
		s.Close()
	}
}
