// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package keeper

import (
	"context"

	"github.com/quorate/quorate/crmd/machine"
)

// Machines implements [records.Inspector]. Access lists do not restrict the reports, just as they do not restrict
// the status of the ring.
func (r reader) Machines(ctx context.Context) ([]machine.Report, error) {
	select {
	case r.slots <- struct{}{}:
		defer func() { <-r.slots }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	asked := r.cfg.Clock.Wall()
	answers, err := r.queryMembers(ctx, message{Kind: kindInspect}, askTimeout)
	var reports []machine.Report
	for _, a := range answers {
		report := machine.Report{Failure: a.Failure}
		if a.Machine != nil {
			report = *a.Machine
		}
		report.Node, report.Asked, report.Answered = a.Node, asked, a.received
		reports = append(reports, report)
	}
	return reports, err
}
