// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package readings

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/ipc"
)

const (
	// writeTimeout limits how long a client that does not read can hold up the other clients.
	writeTimeout = time.Second
	// acceptPause is the delay after a failure to accept a connection.
	acceptPause = time.Second
	// maxDocument is the maximum size of an answer, in bytes.
	maxDocument = 16 << 20
)

// Serve answers each connection to the socket with the result of read, until stop is called. If the socket cannot be
// created, Serve only logs a warning, because missing metrics must not stop a daemon.
func Serve[T any](ctx context.Context, socket string, log *slog.Logger, read func(context.Context) T) (stop func()) {
	lis, err := listen(socket)
	if err != nil {
		log.Warn("cannot pass metrics to the controller", "socket", socket, "error", err.Error())
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var wg sync.WaitGroup
	wg.Go(func() {
		for ctx.Err() == nil {
			conn, err := lis.Accept()
			if err != nil {
				select {
				case <-ctx.Done():
				case <-time.After(acceptPause):
				}
				continue
			}
			answer(conn, read(ctx))
		}
	})
	return func() {
		cancel()
		_ = lis.Close()
		wg.Wait()
	}
}

// listen creates a socket. A daemon that is not root runs as the controller's user, so it can exclude the group
// haclient, whose members may be barred by ACLs from reading the resources.
func listen(socket string) (net.Listener, error) {
	lis, err := ipc.Listen(socket)
	if err != nil || os.Geteuid() == 0 {
		return lis, err
	}
	if err := os.Chmod(socket, 0o600); err != nil {
		return nil, errors.Join(err, lis.Close())
	}
	return lis, nil
}

// answer sends a document and closes the connection. If that fails, the client notices the incomplete document.
func answer(conn net.Conn, document any) {
	ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	_ = json.NewEncoder(conn).Encode(document)
}

// Fetch returns the document that is served on the socket.
func Fetch[T any](ctx context.Context, socket string) (document T, err error) {
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "unix", socket)
	if err != nil {
		return document, fmt.Errorf("readings: %w", err)
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := json.NewDecoder(io.LimitReader(conn, maxDocument)).Decode(&document); err != nil {
		return document, fmt.Errorf("readings: read %s: %w", socket, errors.Join(err, ctx.Err()))
	}
	return document, nil
}
