// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package feed

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
)

const (
	maxAnswers = 64
	whyTimeout = 10 * time.Second
)

type question struct {
	explain.Question
	state string    // the service's state and location
	past  time.Time // the time of the saved scheduler input, if the question is about the past
}

type answer struct {
	*explain.Answer
	err     error
	version cib.Version   // the CIB version that was explained
	pending chan struct{} // closed when the new answer has been computed
}

type explainRequest struct {
	question
	scene *view.Scene
	into  *answer
}

// The Why method explains why a service runs on its current nodes, or why the service is stopped. It returns nil
// if the explanation is not ready by the deadline. Explanations are cached until the configuration or the
// service's state changes.
func (f *Feed) Why(ctx context.Context, s *view.Scene, v *view.Service, node string, deadline time.Time) (*view.Why, error) {
	if s.Access.Blind {
		return nil, errors.New("Your role hides parts of the configuration, so the console cannot determine the cause.")
	}
	q, version := question{Question: v.Question(node), state: v.Word + v.Where()}, operation.VersionOf(s.Root)
	if s.Paper {
		q.past = s.At
	}
	f.mu.Lock()
	if f.answers[q] == nil {
		if len(f.answers) >= maxAnswers {
			clear(f.answers)
		}
		f.answers[q] = &answer{}
	}
	a := f.answers[q]
	if a.version != version && a.pending == nil {
		select {
		case f.why <- explainRequest{q, s, a}:
			a.pending = make(chan struct{})
		default:
			// The queue is full, so drop the question. The page asks again after the next explanation has been
			// computed.
		}
	}
	pending := a.pending
	f.mu.Unlock()
	if pending != nil {
		Pause(ctx, time.Until(deadline), pending)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if a.Answer == nil || a.version.Epoch != version.Epoch {
		return nil, a.err
	}
	return s.Why(a.Answer), nil
}

func (f *Feed) explain(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case in := <-f.why:
			limited, cancel := context.WithTimeout(ctx, whyTimeout)
			found, err := explain.Explain(sched.Input{CIB: in.scene.Decidable(), Now: in.scene.At, Canceled: limited.Err}, in.Question)
			if limited.Err() != nil && (found == nil || len(found.Changes) == 0) {
				found, err = nil, fmt.Errorf("The search for the cause timed out. Run crm_resource --explain --resource %s instead.",
					in.Resource)
			}
			cancel()
			if found != nil {
				found.Fates = nil // Drop this field, so that the scheduler's result can be freed.
			}
			f.update(func() bool {
				close(in.into.pending)
				*in.into = answer{Answer: found, err: err, version: operation.VersionOf(in.scene.Root)}
				return true
			})
		}
	}
}
