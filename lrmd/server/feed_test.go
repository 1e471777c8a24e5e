// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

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
