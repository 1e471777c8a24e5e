// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A lossyNetwork drops connection requests until its outage ends. Like the kernel, it repeats a request after pauses
// that double.
type lossyNetwork struct {
	outageEnds time.Time
	roundTrip  time.Duration
	open       atomic.Int32 // the number of connections that are open
}

func (n *lossyNetwork) connect(ctx context.Context, _ string) (net.Conn, error) {
	wait := n.roundTrip
	for sent, pause := time.Now(), time.Second; sent.Before(n.outageEnds); sent, pause = sent.Add(pause), 2*pause {
		wait += pause
	}
	select {
	case <-time.After(wait):
		n.open.Add(1)
		return countedConn{open: &n.open}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

type countedConn struct {
	net.Conn
	open *atomic.Int32
}

func (c countedConn) Close() error {
	c.open.Add(-1)
	return nil
}

func TestConnectNoticesEndOfOutageSoon(t *testing.T) {
	for outage := time.Duration(0); outage < handshakeTimeout-redialInterval; outage += 50 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			n := &lossyNetwork{outageEnds: time.Now().Add(outage), roundTrip: time.Millisecond}
			_, err := Dialer{Connect: n.connect}.connect(t.Context(), "192.0.2.7:3121", handshakeTimeout)
			if late := time.Since(n.outageEnds); err != nil || late > redialInterval+n.roundTrip {
				t.Errorf("connect returned %v after the end of an outage of %v, with the error %v", late, outage, err)
			}
			if open := n.open.Load(); open != 1 {
				t.Errorf("%d connections are open after an outage of %v, want 1", open, outage)
			}
		})
	}
}

func TestConnectWorksWithLongRoundTrips(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &lossyNetwork{roundTrip: 3 * redialInterval}
		if _, err := (Dialer{Connect: n.connect}).connect(t.Context(), "192.0.2.7:3121", handshakeTimeout); err != nil {
			t.Error(err)
		}
	})
}

func TestConnectGivesUpAfterItsTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		n := &lossyNetwork{outageEnds: began.Add(time.Hour)}
		_, err := Dialer{Connect: n.connect}.connect(t.Context(), "192.0.2.7:3121", handshakeTimeout)
		if took := time.Since(began); !errors.Is(err, context.DeadlineExceeded) || took != handshakeTimeout {
			t.Errorf("connect returned %v after %v, want a timeout after %v", err, took, handshakeTimeout)
		}
	})
}
