// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package readings

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"strings"
	"testing"
)

func TestClientThatDoesNotReadDoesNotBlockOthers(t *testing.T) {
	t.Chdir(t.TempDir())
	// Only the first answer overflows the socket's buffer. On a busy machine, even a client that does read might not
	// get that much within the write timeout.
	answers := make(chan string, 2)
	answers <- strings.Repeat("x", 4<<20)
	answers <- "small"
	defer Serve(t.Context(), "s", slog.New(slog.DiscardHandler), func(context.Context) string { return <-answers })()
	idle, err := new(net.Dialer).DialContext(t.Context(), "unix", "s")
	if err != nil {
		t.Fatal(err)
	}
	defer idle.Close()
	if got, err := Fetch[string](t.Context(), "s"); err != nil || got != "small" {
		t.Errorf("got %d bytes and the error %v", len(got), err)
	}
}

func TestFetchAndStopDoNotWaitForSlowReading(t *testing.T) {
	t.Chdir(t.TempDir())
	ctx, cancel := context.WithCancel(t.Context())
	defer Serve(t.Context(), "s", slog.New(slog.DiscardHandler), func(serving context.Context) int {
		cancel()
		<-serving.Done()
		return 1
	})()
	if _, err := Fetch[int](ctx, "s"); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want a cancellation", err)
	}
}
