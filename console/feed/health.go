// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package feed

import (
	"context"
	"reflect"
	"strings"
	"time"

	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/crmd/machine"
)

const (
	// inspectPeriod is the time between two requests for the machines' reports. Each request involves all nodes.
	inspectPeriod = 30 * time.Second
	// watchedFor is how long the feed keeps checking the cluster's health after a page has last shown it.
	watchedFor = 15 * time.Second
	// firstCheckWait is how long the first page waits for the first check.
	firstCheckWait = time.Second
)

// Watched records that a page is open. [Feed.Scene] does so too.
func (f *Feed) Watched() { f.update(func() bool { f.watched = time.Now(); return false }) }

// A healthChecker keeps the findings of a feed up to date.
type healthChecker struct {
	*Feed
	picture   *view.Picture // the subject of the latest check
	members   string        // the memberKey at the latest inspection
	inspected time.Time
	machines  []machine.Report
}

// run checks the cluster while a page is open, until ctx is done. It closes the channel after the first check.
func (h *healthChecker) run(ctx context.Context, first chan struct{}) {
	h.check(ctx)
	close(first)
	for rest := time.Duration(0); Pause(ctx, pollPeriod+rest, nil); {
		h.mu.Lock()
		open := time.Since(h.watched) < watchedFor
		h.mu.Unlock()
		if rest = 0; open {
			rest = 4 * h.check(ctx) // use at most a fifth of a CPU
		}
	}
}

// check updates the findings if the CIB has changed or the reports are outdated. It returns the time that it computed.
func (h *healthChecker) check(ctx context.Context) time.Duration {
	s, err := h.current()
	if err != nil || len(s.Silent) > 0 {
		return 0 // the pages show these problems themselves
	}
	members := memberKey(s)
	if members != h.members || time.Since(h.inspected) >= inspectPeriod {
		h.inspect(ctx)
		h.members = members
		if s, err = h.current(); err != nil || memberKey(s) != members {
			return 0 // the reports are already outdated
		}
	} else if s.Picture == h.picture {
		return 0
	}
	began := time.Now()
	h.shelf.checking.Lock()
	findings := s.CheckHealth(h.machines, began)
	h.shelf.checking.Unlock()
	h.picture = s.Picture
	h.update(func() bool {
		same := reflect.DeepEqual(h.findings, findings)
		h.findings = findings
		return !same
	})
	return time.Since(began)
}

func (h *healthChecker) inspect(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, inspectPeriod)
	defer cancel()
	h.machines, _ = h.Records.Machines(ctx) // without reports, only the CIB is checked
	h.inspected = time.Now()
}

// memberKey returns a string that changes whenever a node joins or leaves the ring or the cluster.
func memberKey(s *view.Scene) string {
	var key strings.Builder
	for _, m := range s.Ring.View.Nodes {
		if m.Member {
			key.WriteString(m.Name + " ")
		}
	}
	for _, n := range s.Nodes {
		if n.Online {
			key.WriteString("," + n.Name)
		}
	}
	return key.String()
}
