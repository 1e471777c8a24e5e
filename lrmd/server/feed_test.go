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

// The other nodes assume that the watchdog is fed within one second of the controller's decision to feed
// it, so the controller cancels its call after one second. An executor that was paused may receive the call
// later than that, and must ignore it.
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

// An executor that was paused may handle a request before it learns that the call was canceled. It must
// therefore check the deadline in the request.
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

func TestFenceRequestAfterItsDeadlineTimesOut(t *testing.T) {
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
