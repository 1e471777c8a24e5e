// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package feed

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/console/view"
)

// A poller collects status information from the daemons. If a daemon does not answer, the
// poller keeps that daemon's last answer.
type poller struct {
	*Feed
	view.Facts
	round       int
	lastVersion cib.Version
	epoch       uint64 // the CIB epoch at which the user's permissions were read
	known       bool   // the user's permissions have been read
	retries     int    // remaining attempts to reread the change log, which lags behind the CIB
	fencesAt    time.Time
}

func (p *poller) poll(ctx context.Context) {
	p.mu.Lock()
	epoch, errCIB := p.version.Epoch, p.watchErr
	p.mu.Unlock()
	var errRing, errController error
	var wg sync.WaitGroup
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	wg.Go(func() { errRing = storeOnSuccess(&p.Ring)(p.Bus.Status(ctx)) })
	wg.Go(func() { errController = p.askController(ctx, epoch) })
	// Query the CIB daemon periodically to detect whether it is hung. The watch on the CIB cannot detect that,
	// because the watch stays open even if the daemon hangs.
	if errCIB == nil && p.round%slowPolls == 0 {
		_, errCIB = p.Store.Do(ctx, cib.Request{Op: cib.OpQuery, NoChildren: true})
	}
	wg.Wait()
	if errCIB == nil {
		p.round++
	}
	// Ignore the token rotation time. It varies constantly, so every poll would seem to find a change.
	p.Ring.Rotation = 0
	p.Self = cmp.Or(p.Ring.Name, p.Self)
	p.Denied, p.Silent = errors.Is(errCIB, cib.ErrDenied), nil
	for i, err := range []error{errRing, errCIB, errController} {
		if err != nil && !errors.Is(err, cib.ErrDenied) {
			p.Silent = append(p.Silent, []string{"messagingd", "cibd", "crmd"}[i])
		}
	}
	p.recordFirstSeen(time.Now())
	p.update(func() bool {
		same := reflect.DeepEqual(p.facts, p.Facts)
		p.facts = p.Facts
		if p.Denied && !same {
			p.snapshot, p.backlog = emptySnapshot(), nil
		}
		// If the CIB has not changed since the last poll, apply the queued patchsets now. That
		// brings the feeds of all users to the same CIB version, so they can share one copy of
		// the CIB in memory.
		if p.version == p.lastVersion {
			p.catchUpLocked()
		}
		p.lastVersion = p.version
		return !same
	})
}

// storeOnSuccess returns a helper for calls that return a value and an error. The helper stores the
// value in *to if the call succeeded, and passes the error on.
func storeOnSuccess[T any](to *T) func(T, error) error {
	return func(v T, err error) error {
		if err == nil {
			*to = v
		}
		return err
	}
}

func (p *poller) askController(ctx context.Context, epoch uint64) error {
	controller, before := p.Backend.Controller, p.Facts.Controller
	if err := storeOnSuccess(&p.Facts.Controller)(controller.Status(ctx)); err != nil {
		return err
	}
	// Fetching the fencing history is more expensive than fetching the status, so poll the
	// history frequently only while the cluster is busy.
	stirring := !before.Idle || before != p.Facts.Controller
	for _, since := range p.Seen { // a recent event, such as the loss of a node, also counts as activity
		stirring = stirring || time.Since(since) < time.Minute
	}
	if age := time.Since(p.fencesAt); age >= 4*pollPeriod || age >= pollPeriod && stirring {
		_ = storeOnSuccess(&p.Fences)(controller.FenceHistory(ctx, "")) // on an error, a later poll retries
		p.fencesAt = time.Now()
	}
	if (!p.known || epoch != p.epoch) && storeOnSuccess(&p.Access)(p.Records.Access(ctx)) == nil {
		p.known, p.epoch, p.retries = true, epoch, slowPolls
	}
	if p.Access.Blind {
		p.Changes = nil
	} else if p.retries > 0 {
		p.retries--
		if storeOnSuccess(&p.Changes)(p.Records.Changes(ctx)) == nil && len(p.Changes) > 0 && p.Changes[0].Epoch >= epoch {
			p.retries = 0
		}
	}
	return nil
}

// recordFirstSeen records when each condition, such as a missing node, was first observed. The
// time is left zero for conditions that already existed at the first poll.
func (p *poller) recordFirstSeen(now time.Time) {
	keys := slices.Clone(p.Silent)
	for _, e := range p.Fences {
		if e.Completed.IsZero() {
			keys = append(keys, e.ID)
		}
	}
	for _, n := range p.Ring.View.Nodes {
		if n.Member {
			keys = append(keys, view.Joined+n.Name)
		} else {
			keys = append(keys, n.Name)
		}
	}
	if p.Facts.Controller.DC == "" {
		keys = append(keys, view.NoDC)
	}
	seen := map[string]time.Time{}
	for _, key := range keys {
		since, old := p.Seen[key]
		if !old && p.Seen != nil {
			since = now
		}
		seen[key] = since
	}
	p.Seen = seen
}
