// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sbd

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

const (
	// Tick is how often a watcher or a sender is asked what to do.
	Tick = 250 * time.Millisecond
	// lastLook is the time that a sender is left to find its pill in place after msgwait.
	lastLook = 2 * time.Second
)

var (
	// ErrSilent is the fault of a disk that hangs or is too slow.
	ErrSilent   = errors.New("it does not answer in time")
	errClaiming = errors.New("a slot is being claimed")
	errStale    = errors.New("it holds a pill from before this start, which is cleared after msgwait")
	// ErrUnclean says that a node that was fenced waits for its administrator.
	ErrUnclean = errors.New("this node was fenced, and SBD_STARTMODE is clean: let it in with quorate sbd message LOCAL clear")
)

// A Watcher decides whether its node may go on.
type Watcher struct {
	settings Settings
	timeouts Timeouts // of the first disk that was usable
	disks    []watched
	began    time.Duration
	started  bool
	fed      time.Duration
	end      Order // once the node has to end
}

type watched struct {
	fault   error         // of the last reading
	until   time.Duration // to when it justifies feeding
	settled time.Duration // when a rival for the slot would have shown
	// live says that the mailbox was free after the start, so that a pill in it is new.
	live       bool
	stale      Slot
	staleSince time.Duration
}

// An Order is what a node has to do.
type Order struct {
	// Feed is the timeout to feed the watchdog with, 0 for not. Nothing may run on the
	// node before the first feeding.
	Feed time.Duration
	// End is a pill if the machine has to end at once, for the reason Why.
	End Message
	Why string
}

// NewWatcher returns the watcher of a node on which the cluster runs nothing yet.
func NewWatcher(s Settings, now time.Duration) *Watcher {
	return &Watcher{settings: s, disks: make([]watched, len(s.Devices)), began: now}
}

// Resume has a new watcher go on from one that ended while its node was in use. It takes
// no pill for stale.
func (w *Watcher) Resume(t Timeouts) {
	w.timeouts, w.started, w.fed = t, true, w.began
	for i := range w.disks {
		w.disks[i].live = true
	}
}

// Timeouts returns those of the disks; they are zero until one was read.
func (w *Watcher) Timeouts() Timeouts { return w.timeouts }

// Pause returns the time between two readings of a disk.
func (w *Watcher) Pause() time.Duration { return max(Tick, min(w.timeouts.Loop, w.timeouts.fresh()/3)) }

// Delay returns how long SBD_DELAY_START puts the start off.
func (w *Watcher) Delay() time.Duration {
	if w.settings.Delay < 0 {
		return w.timeouts.MsgWait
	}
	return w.settings.Delay
}

// Read takes in a reading and returns what to write to that disk, if anything.
func (w *Watcher) Read(r Reading) (write *Write) {
	d := &w.disks[r.Disk]
	if write, d.fault = w.read(d, r); d.fault == nil {
		d.until = r.Began + w.timeouts.fresh()
	}
	return write
}

func (w *Watcher) read(d *watched, r Reading) (*Write, error) {
	if err := cmp.Or(r.Err, r.Header.Check()); err != nil {
		return nil, err
	}
	w.timeouts = cmp.Or(w.timeouts, r.Header.Timeouts)
	at := r.Find(w.settings.Node)
	switch {
	case at >= 0 && r.Slots[at].Message.Pill():
		return w.pill(d, r, at)
	case r.Header.Timeouts != w.timeouts:
		return nil, fmt.Errorf("its timeouts are %+v, not %+v: format all disks alike, and restart the node's stack", r.Header.Timeouts, w.timeouts)
	case at < 0:
		d.settled = r.Ended + w.timeouts.Allocate
		claim, err := r.Claim(w.settings.Node)
		return claim, cmp.Or(err, errClaiming)
	case !w.started && r.Began < d.settled:
		return nil, errClaiming
	}
	d.live, d.stale = w.started, Slot{}
	if r.Slots[at].Message == Clear {
		return nil, nil
	}
	// This answers a test. An exit is dropped too: it would leave a running node unwatched.
	return r.post(at, Clear, "", 0), nil
}

// pill obeys a new pill. An old one stays until its sender is done, so that the node does
// not join the cluster only to be declared fenced.
func (w *Watcher) pill(d *watched, r Reading, at int) (*Write, error) {
	slot := r.Slots[at]
	d.until = 0
	switch {
	case d.live:
		w.end = Order{End: slot.Message, Why: fmt.Sprintf("%s from %s on %s", slot.Message, slot.From, w.settings.Devices[r.Disk])}
		return nil, errors.New(w.end.Why)
	case w.settings.CleanStart && !w.started:
		return nil, ErrUnclean
	case slot != d.stale:
		d.stale, d.staleSince = slot, r.Ended
	case r.Began >= d.staleSince+w.timeouts.MsgWait+lastLook:
		return r.post(at, Clear, "", 0), errStale
	}
	return nil, errStale
}

// Order returns what to do now. vouched is the cluster's word, given just now, that nobody
// is fencing this node: on that word it outlives the loss of its disks.
func (w *Watcher) Order(now time.Duration, vouched bool) Order {
	free := 0
	for _, d := range w.disks {
		if now < d.until {
			free++
		}
		vouched = vouched && !errors.Is(d.fault, errStale)
	}
	enough := free+Majority(len(w.disks)) > len(w.disks)
	if !w.started && enough && now >= w.began+w.Delay() {
		w.started = true
		for i, d := range w.disks {
			w.disks[i].live = now < d.until
		}
	}
	switch {
	case !w.started || w.end.End.Pill():
	case enough || vouched && !w.settings.DisksOnly:
		w.fed = now
		return Order{Feed: w.timeouts.Watchdog}
	case now >= w.fed+w.timeouts.Watchdog-2*Tick: // ahead of the watchdog, which can only reset
		w.end = Order{End: w.settings.OnTimeout, Why: fmt.Sprintf("too many disks are lost: %v", w.Faults(now))}
	}
	return w.end
}

// Faults returns what is wrong with the disks, or nil.
func (w *Watcher) Faults(now time.Duration) error {
	faults := make([]error, len(w.disks))
	for i, d := range w.disks {
		if faults[i] = d.fault; d.fault == nil && now >= max(d.until, w.began+time.Second) {
			faults[i] = ErrSilent
		}
	}
	return Describe(w.settings.Devices, faults)
}

// Describe returns one line with the fault of each device that has one, or nil.
func Describe(devices []string, faults []error) (all error) {
	for i, err := range faults {
		switch {
		case err == nil:
		case all == nil:
			all = fmt.Errorf("%s: %w", devices[i], err)
		default:
			all = fmt.Errorf("%w; %s: %w", all, devices[i], err)
		}
	}
	return all
}
