// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/internal/ipc"
)

func TestRetryLimitCountsFromFirstFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := (&Client{}).WithRetries(RestartTime)
		killed := time.Now().Add(15 * time.Second)
		restarted := killed.Add(time.Second)
		err := c.retry(t.Context(), func() error {
			<-time.After(time.Until(killed)) // The daemon hangs.
			if time.Now().Before(restarted) {
				return ipc.ErrUnavailable
			}
			return nil
		})
		if err != nil {
			t.Errorf("the call failed although the daemon was back after a second: %v", err)
		}
	})
}

func TestUpdateIsRepeatedOnlyIfThatIsHarmless(t *testing.T) {
	for name, test := range map[string]struct {
		value    string
		failure  error
		attempts int
	}{
		"a value that may have been applied":      {"1", ipc.ErrUnavailable, 2},
		"an increment that may have been applied": {"value++", ipc.ErrUnavailable, 1},
		"an increment that was not sent":          {"value++", cib.NotSent(ipc.ErrUnavailable), 2},
		"a refused update":                        {"1", &cib.Error{Code: cib.CodeNoSuch}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				attempts := 0
				err := (&Client{}).WithRetries(RestartTime).retryUpdate(t.Context(), cib.AttrUpdate{Value: test.value}, func() error {
					if attempts++; attempts == 1 {
						return test.failure
					}
					return nil
				})
				if attempts != test.attempts || (err == nil) != (attempts > 1) {
					t.Errorf("got %v after %d attempts, want %d attempts", err, attempts, test.attempts)
				}
			})
		})
	}
}
