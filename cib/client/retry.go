// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/internal/ipc"
)

// retryPause is the delay between two attempts to reach the daemon.
const retryPause = 100 * time.Millisecond

// RestartTime is enough for the daemon to be restarted, and short enough for a monitor with several reads to end in time.
const RestartTime = 3 * time.Second

// WithReadRetries returns a client that shares c's connection, and repeats each read for up to the given time while the
// daemon cannot be reached. If the read is answered with [cib.ErrClosed], the limit is at most [RestartTime]. Writes are
// not repeated.
func (c *Client) WithReadRetries(limit time.Duration) *Client {
	other := *c
	other.retryLimit = limit
	return &other
}

// retryRead calls read until the daemon answers, or until the client's limit has passed.
func retryRead[T any](ctx context.Context, c *Client, read func() (T, error)) (T, error) {
	for began := time.Now(); ; {
		value, err := read()
		var limit time.Duration
		switch {
		case errors.Is(err, cib.ErrClosed):
			limit = min(c.retryLimit, RestartTime)
		case errors.Is(err, ipc.ErrUnavailable):
			limit = c.retryLimit
		}
		if time.Since(began) >= limit {
			return value, err
		}
		select {
		case <-ctx.Done():
			return value, err
		case <-time.After(retryPause):
		}
	}
}
