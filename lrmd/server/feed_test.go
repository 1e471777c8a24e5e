// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/internal/clock"
	lrmdv1 "github.com/quorate/quorate/proto/lrmd/v1"
)

// This test checks that the executor does not feed the watchdog if the controller has canceled the Feed call. The
// other nodes assume that at most one second passes between the controller's decision to feed the watchdog and the
// actual feed. The controller therefore cancels its call after one second. If the executor process was paused, the
// call can reach the executor later than that.
func TestCanceledCallDoesNotFeedWatchdog(t *testing.T) {
	var s service
	s.power.Feed = func(time.Duration) (string, error) {
		t.Error("the watchdog was fed after the controller had canceled the call")
		return "", nil
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, _ = s.Feed(ctx, &lrmdv1.FeedRequest{Timeout: durationpb.New(5 * time.Second)}) // nobody receives the answer
}

// This test checks that the executor does not feed the watchdog after the deadline in the request. Checking for
// cancellation is not enough: an executor that was paused might handle a request before gRPC reports that the call
// was canceled.
func TestExpiredRequestDoesNotFeedWatchdog(t *testing.T) {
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

func TestFencingTimesOutIfRequestArrivesAfterDeadline(t *testing.T) {
	s := service{power: newPower(Power{Devices: fence.New(fence.Config{})})}
	for left, want := range map[time.Duration]agents.Status{time.Hour: agents.StatusNotInstalled, -time.Second: agents.StatusTimeout} {
		resp, err := s.Fence(t.Context(), &lrmdv1.FenceRequest{
			Agent: "fence_absent", Action: "on",
			Timeout: durationpb.New(time.Minute), Deadline: durationpb.New(clock.Boottime().Now() + left),
		})
		if got := agents.Status(resp.GetStatus()); err != nil || got != want {
			t.Errorf("with %v left, got the status %v and the error %v, want %v", left, got, err, want)
		}
	}
}
