// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sbd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

const (
	// Tick is the interval at which the caller polls a Watcher or Sender for its next
	// action.
	Tick = 250 * time.Millisecond
	// senderGrace is an extra delay before a node clears a stale poison pill from its mailbox. The node waits for
	// msgwait plus senderGrace. The extra delay gives the sender time to see that the pill stayed in the mailbox
	// for the whole msgwait period.
	senderGrace = 2 * time.Second
	// maxHealthAge is the maximum age of a health confirmation at the moment when the Watcher receives it. A health
	// confirmation is the cluster's statement that the Watcher's node is not being fenced.
	maxHealthAge = 4 * time.Second
)

var (
	// ErrSilent is the error for a disk that hangs or is too slow.
	ErrSilent   = errors.New("the disk does not answer in time")
	errClaiming = errors.New("this node is still claiming a slot on the disk")
	errDelayed  = errors.New("this node is waiting for SBD_DELAY_START before it claims a slot on the disk")
	errStale    = errors.New("the disk holds a poison pill that was written before this node started; " +
		"the pill will be cleared after msgwait")
	// ErrUnclean means that the node was fenced and may not start until an administrator
	// clears its mailbox.
	ErrUnclean = errors.New("this node was fenced, and SBD_STARTMODE is clean: to let it rejoin, run quorate sbd message LOCAL clear")
)

// A Watcher decides whether its node may keep running, based on what it reads from the SBD
// disks.
type Watcher struct {
	settings Settings
	timeouts Timeouts // the timeouts stored on the disks; see adoptTimeouts
	disks    []diskState
	began    time.Duration
	started  bool
	lastFed  time.Duration
	end      Order // set once the node must fence itself
}

type diskState struct {
	fault          error         // error from the last read of the disk
	timeouts       Timeouts      // the timeouts in the last valid header
	feedUntil      time.Duration // the latest successful read allows feeding the watchdog until this time
	claimSettlesAt time.Duration // if another node has claimed the same slot, its claim is visible by this time
	// seenEmpty is set if this Watcher has found the mailbox empty, or has claimed the slot itself. A poison pill
	// that appears afterward is considered new and must be obeyed. The exception is a delayed pill from an earlier
	// fencing (see [Watcher.isLate]).
	seenEmpty  bool
	stale      Slot
	staleSince time.Duration
	lastStale  Slot // the last stale poison pill; remembered even after the mailbox is cleared
}

// An Order tells a node whether to feed its watchdog or to fence itself.
type Order struct {
	// The Feed field is the timeout to set when feeding the watchdog, or 0 if the watchdog must not
	// be fed. No resource may run on the node before the watchdog is first fed.
	Feed time.Duration
	// If the End field is not zero, the node must fence itself immediately. The value is the action
	// to take (reset, off or crashdump), and the Why field holds the reason.
	End Message
	Why string
}

// NewWatcher returns a Watcher for a node that is not running any resources yet.
func NewWatcher(s Settings, now time.Duration) *Watcher {
	return &Watcher{settings: s, disks: make([]diskState, len(s.Devices)), began: now}
}

// Resume tells a new Watcher that it replaces an earlier one, and that the node may
// already be running resources. The Watcher then obeys every poison pill, except on the
// disks that are passed to [Watcher.SetUnchecked].
func (w *Watcher) Resume(t Timeouts) {
	w.timeouts, w.started, w.lastFed = t, true, w.began
	for i := range w.disks {
		w.disks[i].seenEmpty = true
	}
}

// The Unchecked method returns the devices on which the node has not seen its mailbox empty since
// it started. A poison pill on such a disk may be left over from an earlier fencing.
func (w *Watcher) Unchecked() []string {
	var devices []string
	for i, d := range w.disks {
		if !d.seenEmpty {
			devices = append(devices, w.settings.Devices[i])
		}
	}
	return devices
}

// SetUnchecked tells a resumed Watcher which disks might still hold a poison pill from an earlier fencing. The caller
// gets the list by calling [Watcher.Unchecked] on the previous Watcher. If the list is outdated, the Watcher might
// mistake a new pill for an old one. That mistake is harmless. The Watcher feeds the watchdog only if enough disks are
// free of pills, and an old pill disqualifies a disk just as a new pill does.
func (w *Watcher) SetUnchecked(devices []string) {
	for i, path := range w.settings.Devices {
		w.disks[i].seenEmpty = !slices.Contains(devices, path)
	}
}

// Timeouts returns the timeouts stored on the disks. They are zero until a disk has been
// read.
func (w *Watcher) Timeouts() Timeouts { return w.timeouts }

// The Pause method returns how long to wait between two reads of a disk.
func (w *Watcher) Pause() time.Duration {
	return max(Tick, min(w.timeouts.Loop, w.timeouts.maxReadAge()/3))
}

// Delay returns the startup delay that SBD_DELAY_START requests.
func (w *Watcher) Delay() time.Duration {
	if w.settings.Delay < 0 {
		return w.timeouts.MsgWait
	}
	return w.settings.Delay
}

// Read processes the result of reading a disk. It returns the data to write to that disk,
// or nil.
func (w *Watcher) Read(r Reading) (write *Write) {
	d := &w.disks[r.Disk]
	write, d.fault = w.handleReading(d, r)
	if d.fault == nil {
		d.feedUntil = r.Began + w.timeouts.maxReadAge()
	}
	return write
}

func (w *Watcher) handleReading(d *diskState, r Reading) (*Write, error) {
	if err := cmp.Or(r.Err, r.Header.Check()); err != nil {
		return nil, err
	}
	d.timeouts = r.Header.Timeouts
	w.adoptTimeouts(d.timeouts)
	at := r.Find(w.settings.Node)
	switch {
	case at >= 0 && r.Slots[at].Message.Pill():
		return w.handlePoisonPill(d, r, at)
	case r.Header.Timeouts != w.timeouts:
		return w.releaseUnsafeSlot(r, at), fmt.Errorf("this disk was formatted with the timeouts %+v, but this node uses %+v; "+
			"format all disks with the same timeouts and restart the cluster on this node", r.Header.Timeouts, w.timeouts)
	case at < 0:
		return w.claimSlot(d, r)
	case !w.started && r.Began < d.claimSettlesAt:
		return nil, errClaiming
	}
	d.seenEmpty, d.stale = d.seenEmpty || w.started, Slot{}
	if r.Slots[at].Message == Clear {
		return nil, nil
	}
	// Clear the mailbox, which is how a node answers a test message. An "exit" message, which asks the watcher to
	// exit, is cleared in the same way and is otherwise ignored. If the watcher exited, nothing would monitor the
	// node.
	return r.messageWrite(at, Clear, "", 0), nil
}

// claimSlot returns a write that claims a slot on a disk where this node has none. It claims
// no slot during the startup delay, because the watchdog is not armed yet.
//
// As soon as the slot exists, a peer can use it to fence this node. The Watcher therefore obeys every poison pill in
// the new slot, even while the Watcher is still starting. Ignoring a pill would be unsafe, because the node might be
// running resources. A node can free its slot while its resources keep running.
func (w *Watcher) claimSlot(d *diskState, r Reading) (*Write, error) {
	if !w.started && r.Ended < w.began+w.Delay() {
		return nil, errDelayed
	}
	d.seenEmpty, d.claimSettlesAt = true, r.Ended+w.timeouts.Allocate
	claim, err := r.Claim(w.settings.Node)
	return claim, cmp.Or(err, errClaiming)
}

// adoptTimeouts decides whether the Watcher switches to the timeouts t, which were read from a disk. The Watcher
// switches if it has no timeouts yet, or if a majority of the disks have the timeouts t. However, the timeouts
// never change after the watchdog has first been fed, because other nodes might rely on them.
func (w *Watcher) adoptTimeouts(t Timeouts) {
	w.timeouts = cmp.Or(w.timeouts, t)
	agreeing := 0
	for _, d := range w.disks {
		if d.timeouts == t {
			agreeing++
		}
	}
	if w.started || t == w.timeouts || agreeing < Majority(len(w.disks)) {
		return
	}
	w.timeouts = t
	for i := range w.disks {
		w.disks[i].feedUntil = 0 // The deadline was based on the old timeouts and is no longer valid.
	}
}

// releaseUnsafeSlot returns a write that frees this node's slot if the disk specifies a shorter msgwait than the
// node is using. Otherwise it returns nil. If the node kept its slot on such a disk, a sender would wait only for
// the shorter msgwait. The sender could then consider the node fenced before the node's watchdog has fired.
func (w *Watcher) releaseUnsafeSlot(r Reading, at int) *Write {
	if !w.started || at < 0 || r.Header.MsgWait >= w.timeouts.MsgWait {
		return nil
	}
	return r.Free(at)
}

// handlePoisonPill handles a poison pill in the node's mailbox. If the pill is new, the node
// fences itself.
//
// If the pill was written before the node started, or is addressed to another node, the node clears the pill instead.
// Before clearing the pill, the node waits until the sender's msgwait period has ended. Otherwise the node might rejoin
// the cluster while the sender is still waiting, and the sender could then declare a running node fenced.
func (w *Watcher) handlePoisonPill(d *diskState, r Reading, at int) (*Write, error) {
	slot := r.Slots[at]
	d.feedUntil = 0
	switch {
	case d.seenEmpty && !w.isLate(slot) && !slot.isMisdirected():
		w.end = Order{End: slot.Message, Why: fmt.Sprintf("%s from %s on %s", slot.Message, slot.From, w.settings.Devices[r.Disk])}
		return nil, errors.New(w.end.Why)
	case w.settings.CleanStart && !w.started:
		return nil, ErrUnclean
	case slot != d.stale:
		d.stale, d.staleSince, d.lastStale = slot, r.Ended, slot
	case r.Began >= d.staleSince+w.timeouts.MsgWait+senderGrace:
		return r.messageWrite(at, Clear, "", 0), errStale
	}
	return nil, errStale
}

// isLate reports whether a poison pill is a delayed write from a fencing operation that began before this node
// started. Such a pill is possible because fencing succeeds as soon as a majority of the disks hold the pill. The
// write to a remaining disk can stall until after the node has rebooted and rejoined the cluster.
//
// Once the watchdog is armed, the Watcher can safely ignore a delayed pill. The Watcher feeds the watchdog only if
// enough disks are free of pills, and even an ignored pill disqualifies its disk.
func (w *Watcher) isLate(pill Slot) bool {
	return w.started && slices.ContainsFunc(w.disks, func(d diskState) bool { return d.lastStale.isSameDelivery(pill) })
}

// The Order method returns the action that the node must take now. The argument healthy is true if the cluster has
// just confirmed that the node is not being fenced. That confirmation normally lets the node keep running even if it
// loses its disks.
//
// The cluster's confirmation is ignored if msgwait is shorter than the watchdog timeout plus maxHealthAge. Such a short
// msgwait makes the confirmation unsafe. A peer might write a poison pill just after the confirmation. The peer's wait
// would then end before this node's watchdog fires.
func (w *Watcher) Order(now time.Duration, healthy bool) Order {
	healthy = healthy && w.timeouts.MsgWait >= w.timeouts.Watchdog+maxHealthAge
	free := 0
	for _, d := range w.disks {
		if now < d.feedUntil {
			free++
		}
	}
	enough := free+Majority(len(w.disks)) > len(w.disks)
	if !w.started && enough && now >= w.began+w.Delay() {
		w.started = true
		for i, d := range w.disks {
			w.disks[i].seenEmpty = d.seenEmpty || now < d.feedUntil
		}
	}
	switch {
	case !w.started || w.end.End.Pill():
	case enough || healthy && !w.settings.DisksOnly:
		w.lastFed = now
		return Order{Feed: w.timeouts.Watchdog}
	case now >= w.lastFed+w.timeouts.Watchdog-2*Tick:
		// The watchdog is about to fire, so perform the action that SBD_TIMEOUT_ACTION specifies now. If the
		// watchdog fired first, it would reset the node regardless of the configured action.
		w.end = Order{End: w.settings.OnTimeout, Why: fmt.Sprintf("too many SBD disks are unavailable: %v", w.Faults(now))}
	}
	return w.end
}

// The Faults method returns an error that describes the problems with the disks, or nil if there
// are none.
func (w *Watcher) Faults(now time.Duration) error {
	faults := make([]error, len(w.disks))
	for i, d := range w.disks {
		faults[i] = d.fault
		if d.fault == nil && now >= max(d.feedUntil, w.began+time.Second) {
			faults[i] = ErrSilent
		}
	}
	return Describe(w.settings.Devices, faults)
}

// Describe combines the errors of the devices into a single-line error. It returns nil if
// there are none.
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
