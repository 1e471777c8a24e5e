// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messagingd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/internal/qb"
)

// privateName returns a service name that no other process uses.
func privateName(suffix string) string { return fmt.Sprintf("quorate-test-%d-%s", os.Getpid(), suffix) }

func newHandover(t *testing.T) *handover {
	t.Helper()
	h, err := expectSockets(filepath.Join(t.TempDir(), "h"))
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func dial(service string) error {
	conn, err := net.DialUnix("unix", nil, qb.Address(service))
	if err != nil {
		return err
	}
	return conn.Close()
}

func TestHandoverSkipsTakenNameAndDeliversOtherSockets(t *testing.T) {
	first, taken, last := privateName("first"), privateName("taken"), privateName("last")
	other, err := qb.Listen(taken)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	h := newHandover(t)
	if err := sendSockets(h.path, []string{first, taken, last}); err != nil {
		t.Fatal(err)
	}
	listen := listenFunc(t.Context(), slog.New(slog.DiscardHandler), h)
	if _, err := listen(taken); !errors.Is(err, syscall.EADDRINUSE) || !strings.Contains(err.Error(), "ss -xap") {
		t.Errorf("the taken name gave the error %v", err)
	}
	for _, service := range []string{first, last} {
		if err := dial(service); err != nil {
			t.Fatalf("the sender did not open %s: %v", service, err)
		}
		lis, err := listen(service)
		if err != nil || !strings.HasPrefix(lis.Addr().String(), "@"+service) {
			t.Fatalf("%s: got %v, %v", service, lis, err)
		}
		_ = lis.Close()
		if err := dial(service); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("%s is still open after the daemon has closed it: %v", service, err)
		}
	}
}

func TestHandoverOfNoSocketsEndsTheWait(t *testing.T) {
	h := newHandover(t)
	if err := sendSockets(h.path, nil); err != nil {
		t.Fatal(err)
	}
	if sockets, err := h.receive(t.Context()); err != nil || len(sockets) > 0 {
		t.Errorf("got %v, %v", sockets, err)
	}
}

func TestSocketsCloseIfDaemonEndsBeforeReceivingThem(t *testing.T) {
	service, h := privateName("unread"), newHandover(t)
	if err := errors.Join(sendSockets(h.path, []string{service}), dial(service), h.conn.Close()); err != nil {
		t.Fatal(err)
	}
	// The sender finds the file that the daemon has left, and must not fail.
	if err := sendSockets(h.path, []string{service}); err != nil {
		t.Error(err)
	}
	if err := dial(service); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("the socket is still open: %v", err)
	}
}

func TestDaemonOpensSocketItselfIfRootSendsNothing(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	lis, err := listenFunc(ctx, slog.New(slog.DiscardHandler), newHandover(t))(privateName("own"))
	if err != nil {
		t.Fatal(err)
	}
	_ = lis.Close()
}
