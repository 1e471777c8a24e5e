// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengined

import (
	"context"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/readings"
)

// maxRefreshWait is how long a scrape waits for new conditions. It is shorter than the controller's timeout.
const maxRefreshWait = 2 * time.Second

// A refresher answers with the previous conditions while new ones take long to compute. A gap in the series would
// restart the "for" period of an alert, so that the alert might never fire. It is not safe for concurrent use.
type refresher struct {
	compute func(context.Context) readings.Conditions
	clock   clock.Clock

	computing sync.WaitGroup
	pending   chan readings.Conditions // nil unless a result is outstanding
	last      *readings.Conditions
}

func (r *refresher) conditions(ctx context.Context) readings.Conditions {
	select {
	case c := <-r.pending: // This result may be old, so it serves only as the fallback.
		r.last, r.pending = &c, nil
	default:
	}
	if r.pending == nil {
		result := make(chan readings.Conditions, 1)
		r.pending = result
		r.computing.Go(func() { result <- r.compute(ctx) })
	}
	timer := r.clock.NewTimer(maxRefreshWait)
	defer timer.Stop()
	select {
	case c := <-r.pending:
		r.last, r.pending = &c, nil
	case <-timer.C():
	}
	if r.last == nil {
		return readings.Conditions{Failed: true}
	}
	return *r.last
}
