// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package job

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// A scriptedStore answers its requests with the given errors in turn, and repeats the last one.
type scriptedStore struct {
	cib.Store
	answers  []error
	requests int
}

func (s *scriptedStore) Do(context.Context, cib.Request) (cib.Result, error) {
	s.requests++
	return cib.Result{}, s.answers[min(s.requests, len(s.answers))-1]
}

// This test checks how a write is reported if the CIB daemon dies during the first attempt and then refuses
// connections. If a later retry gets through, the write succeeds. If every retry is refused, the error must say
// that the outcome is unknown, because the daemon might have applied the first attempt.
func TestWriteOutcomeStaysUnknownIfRetriesAreRefused(t *testing.T) {
	unsent := cib.NotSent(errors.New("connection refused"))
	synctest.Test(t, func(t *testing.T) {
		if _, err := sendWithRetry(t.Context(), &scriptedStore{answers: []error{cib.ErrClosed, unsent, nil}}, cib.Request{}); err != nil {
			t.Errorf("the write was not retried after the daemon had returned: %v", err)
		}
		_, err := sendWithRetry(t.Context(), &scriptedStore{answers: []error{cib.ErrClosed, unsent}}, cib.Request{})
		if err == nil || !strings.Contains(err.Error(), "may or may not") {
			t.Errorf("the error does not say that the outcome is unknown: %v", err)
		}
	})
}

// This test checks that a plan step waits for an acknowledgment from the CIB daemon even if the CIB already
// contains the step's change. The change might come from an earlier write that was never acknowledged.
func TestNoOpPlanStepStillWaitsForAcknowledgment(t *testing.T) {
	root, failure := document.Empty(""), &cib.Error{Code: cib.CodeError, What: cib.OutcomeMade}
	if _, err := compareAndSwap(t.Context(), &scriptedStore{answers: []error{failure}}, root, root); !errors.Is(err, failure) {
		t.Errorf("got %v, want the error of the CIB", err)
	}
}
