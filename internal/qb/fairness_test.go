// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qb

import (
	"context"
	"errors"
	"net"
	"runtime"
	"sync/atomic"
	"testing"
	"time"
)

// useOneProcessor schedules goroutines as a daemon does on a machine with two CPUs.
func useOneProcessor(t *testing.T) {
	before := runtime.GOMAXPROCS(1)
	t.Cleanup(func() { runtime.GOMAXPROCS(before) })
}

func TestBacklogOfRequestsDoesNotHoldTheProcessor(t *testing.T) {
	const requests, work, mostInOneTurn = 400, timeSlice / 2, 20
	useOneProcessor(t)
	var handled atomic.Int64
	begin := make(chan struct{})
	s, _ := startServer(t, func(s *Server) {
		s.Handle = func(ctx context.Context, c *Conn) error {
			<-begin
			for {
				if _, err := c.Next(ctx); err != nil {
					return err
				}
				for began := time.Now(); time.Since(began) < work; {
				}
				handled.Add(1)
			}
		}
	})
	c := dial(t, s)
	for range requests {
		if err := c.rings[0].write(NewRequest(0, RequestHeader)); err != nil {
			t.Error(err)
		}
	}
	err := c.Announce(requests)
	close(begin)
	if err != nil {
		t.Fatal(err)
	}
	for seen := int64(0); seen < requests; runtime.Gosched() {
		now := handled.Load()
		if now-seen > mostInOneTurn {
			t.Fatalf("the handler took %d requests while another goroutine was waiting to run", now-seen)
		}
		seen = now
	}
}

func TestPauseLeavesTheProcessorToOthersAndEndsWithTheConnection(t *testing.T) {
	useOneProcessor(t)
	var ranDuringPause atomic.Bool
	s, _ := startServer(t, nil)
	socket, err := net.DialUnix("unix", nil, Address(s.Service))
	if err != nil {
		t.Fatal(err)
	}
	stream, err := newStream(socket)
	if err := errors.Join(err, socket.Close()); err != nil {
		t.Fatal(err)
	}
	if err := stream.pause(coalescePause); err != nil {
		t.Errorf("a short pause failed: %v", err)
	}
	go func() {
		ranDuringPause.Store(true)
		_ = stream.Close()
	}()
	if err := stream.pause(time.Minute); err == nil || !ranDuringPause.Load() {
		t.Errorf("the pause was not interrupted: %v", err)
	}
}
