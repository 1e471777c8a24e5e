// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package settle

import (
	"context"
	"errors"
	"time"
)

// settleTime is how long a wait must see [Done] before it ends. A new CIB change takes a moment to reach the DC, so the
// cluster can briefly look idle before it reacts.
const settleTime = 300 * time.Millisecond

// A Progress is the result of one check of the cluster.
type Progress int

// These are the results.
const (
	Busy Progress = iota // the cluster is acting, or its state is unknown
	Idle                 // the cluster is idle, but the awaited outcome is missing
	Done                 // the cluster is idle, and the awaited outcome is there
)

// ProgressOf returns the Progress for an observation.
func ProgressOf(isIdle, isDone bool) Progress {
	switch {
	case !isIdle:
		return Busy
	case isDone:
		return Done
	}
	return Idle
}

// ErrIdle means that the cluster has stayed idle without producing the awaited outcome.
var ErrIdle = errors.New("the cluster has stayed idle")

// Options controls a wait.
type Options struct {
	Poll   time.Duration   // the time between two checks
	Wake   <-chan struct{} // causes a check before Poll has passed; may be nil
	GiveUp time.Duration   // how long the checks may report [Idle] before the wait fails with [ErrIdle]; zero sets no limit
}

// Wait calls check until it has reported [Done] for long enough. It returns early with an error of check or of ctx.
func Wait(ctx context.Context, o Options, check func() (Progress, error)) error {
	last, since := Busy, time.Now()
	for {
		progress, err := check()
		if err != nil {
			return err
		}
		if progress != last {
			last, since = progress, time.Now()
		}
		switch lasted := time.Since(since); {
		case progress == Done && lasted >= settleTime:
			return nil
		case progress == Idle && o.GiveUp > 0 && lasted >= o.GiveUp:
			return ErrIdle
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-o.Wake:
		case <-time.After(o.Poll):
		}
	}
}
