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

// The daemon dies during a write and then refuses connections for a while. The refused retries must
// not be reported as a failed write, because the first attempt may have been applied.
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

// A step must get an acknowledgment even if the CIB already contains the step's change. That change
// may come from an earlier write that was never acknowledged.
func TestStepWithoutChangeWaitsForAcknowledgement(t *testing.T) {
	root, failure := document.Empty(""), &cib.Error{Code: cib.CodeError, What: cib.OutcomeMade}
	if _, err := compareAndSwap(t.Context(), &scriptedStore{answers: []error{failure}}, root, root); !errors.Is(err, failure) {
		t.Errorf("got %v, want the error of the CIB", err)
	}
}
