// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"context"
	"net"
	"sync"
	"time"
)

// redialInterval is the time between extra attempts to open a connection while the first attempt is unanswered.
const redialInterval = 250 * time.Millisecond

// connect opens a connection within the given time.
//
// The kernel repeats a lost connection request after pauses that grow to several seconds. A single attempt would thus
// notice the end of a network outage so late that a healthy node could be fenced. So while the first attempt waits,
// connect makes short extra attempts, one at a time. The first attempt is kept for networks with long round trips, and
// only its error is reported.
func (d Dialer) connect(ctx context.Context, address string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var extra net.Conn
	var wg sync.WaitGroup
	wg.Go(func() {
		extra = d.redial(ctx, address)
		cancel()
	})
	conn, err := d.dial(ctx, address)
	cancel()
	wg.Wait()
	switch {
	case extra == nil:
		return conn, err
	case err == nil:
		conn.Close()
	}
	return extra, nil
}

// redial makes one attempt to connect in every redialInterval, beginning with the second interval. It returns nil if no
// attempt has succeeded when ctx is done.
func (d Dialer) redial(ctx context.Context, address string) net.Conn {
	ticker := time.NewTicker(redialInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		attempt, cancel := context.WithTimeout(ctx, redialInterval)
		conn, err := d.dial(attempt, address)
		cancel()
		if err == nil {
			return conn
		}
	}
}

func (d Dialer) dial(ctx context.Context, address string) (net.Conn, error) {
	if d.Connect != nil {
		return d.Connect(ctx, address)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}
