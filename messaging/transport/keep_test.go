// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package transport

import (
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// listenAsSystemd creates a fake systemd notification socket. It returns a function that reads the next notification,
// together with the attached file descriptor if there is one.
func listenAsSystemd(t *testing.T) func() (string, *os.File) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "n")
	t.Setenv("NOTIFY_SOCKET", path)
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return func() (string, *os.File) {
		text, oob := make([]byte, 256), make([]byte, 256)
		_ = conn.SetReadDeadline(time.Now().Add(10 * time.Second))
		n, oobn, _, _, err := conn.ReadMsgUnix(text, oob)
		if err != nil {
			t.Fatal(err)
		}
		messages, _ := unix.ParseSocketControlMessage(oob[:oobn])
		if len(messages) == 0 {
			return string(text[:n]), nil
		}
		fds, err := unix.ParseUnixRights(&messages[0])
		if err != nil {
			t.Fatal(err)
		}
		return string(text[:n]), os.NewFile(uintptr(fds[0]), "kept")
	}
}

func TestSocketIsReusedAfterDaemonRestarts(t *testing.T) {
	next := listenAsSystemd(t)
	link := LinkConfig{Bind: netip.MustParseAddrPort("127.0.0.1:0")}
	log := slog.New(slog.DiscardHandler)
	first, err := Open([]LinkConfig{link}, newSink(), log)
	if err != nil {
		t.Fatal(err)
	}
	at := netip.MustParseAddrPort(first.socks[0].conn.LocalAddr().String())
	first.KeepPorts(true)
	state, kept := next()
	if kept == nil || !strings.HasPrefix(state, "FDSTORE=1\n") {
		t.Fatalf("got notification %q with file %v, want a socket for the store", state, kept)
	}
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}

	peer := openAt(t, newSink(), link)
	peer.Send([]Datagram{{To: at, Data: []byte("old")}})
	received := newSink()
	second := &UDP{
		log: log, handler: received, byLink: map[int]*socket{}, closed: make(chan struct{}),
		inherited: inheritedSockets{storedName(link.Bind): kept},
	}
	if err := second.Stage([]LinkConfig{link}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = second.Close() })
	peer.Send([]Datagram{{To: at, Data: []byte("new")}})
	if got := recv(t, received.got); got != "new" {
		t.Errorf("got packet %q, want the one that was sent after the restart", got)
	}

	// At this point, the link is open but is not used for sending. A link is in that state when a reload removes
	// it from the configuration. KeepPorts must remove the socket of such a link from systemd's file descriptor
	// store.
	second.KeepPorts(true)
	if state, _ := next(); state != "FDSTOREREMOVE=1\nFDNAME="+storedName(link.Bind) {
		t.Errorf("got notification %q, want the removal of the unused socket", state)
	}
}
