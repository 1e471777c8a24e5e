// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/internal/clock"
)

const (
	// readTimeout is how long [Tables] and [Vacate] wait for a disk.
	readTimeout = 5 * time.Second
	// maxClaims is the maximum number of attempts that [Allocate] makes to claim a slot. An attempt fails if
	// another node takes the same slot.
	maxClaims = 8
)

// A Turn holds the result of reading a disk once. The disk is not read again until the code that
// received the Turn calls [Turn.Then].
type Turn struct {
	sbd.Reading
	next chan<- pollInstruction
}

type pollInstruction struct {
	write *sbd.Write
	pause time.Duration
}

// The Then method resumes the goroutine that polls the disk. The goroutine first performs the given
// write, if there is one. It then sleeps for the given time and reads the disk again.
func (t Turn) Then(w *sbd.Write, pause time.Duration) { t.next <- pollInstruction{w, pause} }

// Poll repeatedly reads a node's slot on each device until ctx is done.
func Poll(ctx context.Context, c clock.Clock, devices []string, node string) <-chan Turn {
	turns := make(chan Turn, len(devices)) // each disk has at most one unprocessed read result
	for i, path := range devices {
		go poll(ctx, c, i, path, node, turns)
	}
	return turns
}

func poll(ctx context.Context, c clock.Clock, disk int, path, node string, turns chan<- Turn) {
	answer, slots := make(chan pollInstruction, 1), 0
	var unwritten error
	for ctx.Err() == nil {
		r := sbd.Reading{Disk: disk, Began: c.Now(), Err: unwritten}
		if r.Err == nil && slots > 0 {
			r.Table, r.Err = readTable(path, slots)
		}
		if r.Err == nil && (slots == 0 || r.Find(node) < 0) {
			r.Table, r.Err = readTable(path, sbd.MaxSlots)
		}
		r.Ended, slots, unwritten = c.Now(), r.Find(node)+1, nil
		turns <- Turn{r, answer}
		select {
		case <-ctx.Done():
		case n := <-answer:
			if n.write != nil {
				unwritten = write(path, *n.write)
			}
			pause(ctx, c, n.pause)
		}
	}
}

func pause(ctx context.Context, c clock.Clock, d time.Duration) {
	t := c.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
	case <-t.C():
	}
}

// Send delivers a message to a node by running an [sbd.Sender] on the disks.
func Send(ctx context.Context, c clock.Clock, s sbd.Settings, to string, m sbd.Message) error {
	if err := sbd.CheckName(to); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	sender := sbd.NewSender(s, to, m, rand.Uint64(), c.Now())
	turns, tick := Poll(ctx, c, s.Devices, to), c.NewTimer(sbd.Tick)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s for %s: %w", m, to, ctx.Err())
		case t := <-turns:
			t.Then(sender.Read(t.Reading), sbd.Tick)
		case <-tick.C():
			tick.Reset(sbd.Tick)
		}
		if done, err := sender.Done(c.Now()); done {
			return err
		}
	}
}

// The Tables function reads each device once. For each device, it returns either the header and
// slots or an error.
func Tables(ctx context.Context, c clock.Clock, devices []string) ([]sbd.Table, []error) {
	return readTables(ctx, c, devices, len(devices))
}

// MajorityOfTables is like [Tables], but returns as soon as it has read usable slot tables from a majority of the
// devices. A node can be fenced only if it has a slot on a majority of the devices. Any two majorities overlap, so each
// such node appears in at least one of the returned tables.
func MajorityOfTables(ctx context.Context, c clock.Clock, devices []string) ([]sbd.Table, []error) {
	return readTables(ctx, c, devices, sbd.Majority(len(devices)))
}

func readTables(ctx context.Context, c clock.Clock, devices []string, needed int) ([]sbd.Table, []error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	tables := make([]sbd.Table, len(devices))
	faults := slices.Repeat([]error{sbd.ErrSilent}, len(devices))
	turns := Poll(ctx, c, devices, "")
	for left := len(devices); left > 0 && needed > 0; left-- {
		select {
		case <-ctx.Done():
		case t := <-turns:
			tables[t.Disk], faults[t.Disk] = t.Table, t.Err
			if t.Err == nil && t.Header.Check() == nil {
				needed--
			}
		}
	}
	return tables, faults
}

// Vacate frees a node's slot on each device, so that no message can be delivered to the node. The error names the
// devices that may still have the slot.
func Vacate(ctx context.Context, c clock.Clock, devices []string, node string) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	faults := slices.Repeat([]error{sbd.ErrSilent}, len(devices))
	turns := Poll(ctx, c, devices, node)
	for left := len(devices); left > 0 && ctx.Err() == nil; {
		select {
		case <-ctx.Done():
		case t := <-turns:
			if at := t.Find(node); at >= 0 {
				t.Then(t.Free(at), 0) // The next read confirms the write.
				continue
			}
			faults[t.Disk] = t.Err
			left--
		}
	}
	return sbd.Describe(devices, faults)
}

// Allocate assigns a slot on a disk to a node, unless the node already has a slot there. Allocate returns an error if
// the node has previously freed its slot on that disk. A node that has freed its slot might be running without watching
// the disk. If such a node got a new slot, a sender could write a poison pill to the slot and declare the node fenced,
// although the node never reads the pill.
func Allocate(ctx context.Context, c clock.Clock, path, node string) error {
	if err := sbd.CheckName(node); err != nil {
		return err
	}
	for range maxClaims {
		t, err := readTable(path, sbd.MaxSlots)
		if err = cmp.Or(err, t.Header.Check(), ctx.Err()); err != nil || t.Find(node) >= 0 {
			return err
		}
		if t.FindFreed(node) >= 0 {
			return fmt.Errorf("%s has freed its SBD slot and might be running resources without watching this disk; "+
				"start or restart the cluster on that node to make it allocate the slot again", node)
		}
		claim, err := t.Claim(node)
		if err != nil {
			return err
		}
		if err := write(path, *claim); err != nil {
			return err
		}
		pause(ctx, c, t.Header.Allocate)
	}
	return errors.New("cannot allocate an SBD slot because other nodes kept claiming the same slot; try again")
}
