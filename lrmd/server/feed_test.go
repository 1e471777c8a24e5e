// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/quorate/quorate/internal/clock"
	lrmdv1 "github.com/quorate/quorate/proto/lrmd/v1"
)

// The other nodes allow one second from the controller's decision until the watchdog is fed, and the
// controller cancels its call after that time. An executor that was paused finds such a call later.
func TestCanceledCallDoesNotFeedTheWatchdog(t *testing.T) {
	var s service
	s.power.Feed = func(time.Duration) (string, error) {
		t.Error("the watchdog was fed after the controller had canceled the call")
		return "", nil
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, _ = s.Feed(ctx, &lrmdv1.FeedRequest{Timeout: durationpb.New(5 * time.Second)}) // nobody receives the answer
}

// A paused executor may handle a request before it reads the cancellation.
func TestWatchdogIsFedOnlyBeforeTheDeadline(t *testing.T) {
	for _, tt := range []struct {
		timeout, left time.Duration
		want          bool
	}{{time.Second, time.Hour, true}, {time.Second, -time.Millisecond, false}, {0, -time.Millisecond, true}} {
		var s service
		called := false
		s.power.Feed = func(time.Duration) (string, error) {
			called = true
			return "", nil
		}
		deadline := durationpb.New(clock.Boottime().Now() + tt.left)
		_, err := s.Feed(t.Context(), &lrmdv1.FeedRequest{Timeout: durationpb.New(tt.timeout), Deadline: deadline})
		if called != tt.want || (err == nil) != tt.want {
			t.Errorf("%+v: the device was used: %t; error: %v", tt, called, err)
		}
	}
}
