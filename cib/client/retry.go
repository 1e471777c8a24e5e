// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/internal/ipc"
)

// retryPause is the delay between two attempts to reach the daemon.
const retryPause = 100 * time.Millisecond

// RestartTime is enough for the daemon to be restarted, and short enough for a monitor with several calls to end in time.
const RestartTime = 3 * time.Second

// WithRetries returns a client that shares c's connection, and repeats a call while the daemon cannot be reached. The
// limit counts from the first failure, because the first attempt may have waited for a hung daemon until that was killed.
// If the call is answered with [cib.ErrClosed], the limit is at most [RestartTime].
//
// The client repeats reads, and those updates of transient attributes that set [cib.AttrUpdate.NoWait]. It repeats no
// other write.
func (c *Client) WithRetries(limit time.Duration) *Client {
	other := *c
	other.retryLimit = limit
	return &other
}

// retry runs call until the daemon answers, or until the client's limit has passed.
func (c *Client) retry(ctx context.Context, call func() error) error {
	err := call()
	for began := time.Now(); time.Since(began) < c.retryLimitAfter(err); err = call() {
		select {
		case <-ctx.Done():
			return err
		case <-time.After(retryPause):
		}
	}
	return err
}

// retryLimitAfter returns how long a call that has ended with err is worth repeating.
func (c *Client) retryLimitAfter(err error) time.Duration {
	switch {
	case errors.Is(err, cib.ErrClosed):
		return min(c.retryLimit, RestartTime)
	case errors.Is(err, ipc.ErrUnavailable):
		return c.retryLimit
	}
	return 0
}

// retryUpdate is like [Client.retry] for the update of a transient attribute. An increment is repeated only if it has
// certainly not been applied.
func (c *Client) retryUpdate(ctx context.Context, up cib.AttrUpdate, send func() error) error {
	mayIncrement := strings.HasPrefix(up.Value, "value")
	var last error
	_ = c.retry(ctx, func() error { // The result is in last.
		if last = send(); mayIncrement && cib.OutcomeOf(last) == cib.OutcomeOpen {
			return nil
		}
		return last
	})
	return last
}
