// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/agents/sbd"
)

// A Status describes the watchdog and the SBD disks. It is meant for monitoring, and not for decisions on fencing.
type Status struct {
	// Timeout is the timeout with which the watchdog is armed, or 0 if it is not armed.
	Timeout time.Duration
	// Failing reports whether the last attempt to arm or feed the watchdog failed.
	Failing bool
	// Disks lists the disks that are being monitored.
	Disks []DiskStatus
}

// A DiskStatus describes an SBD disk.
type DiskStatus struct {
	Device string
	// Readable reports whether the last read returned a valid header, and whether that read was recent.
	Readable bool
	// Timeouts holds the timeouts in the header. It is valid only if the disk is readable.
	Timeouts sbd.Timeouts
}

// published holds the copy of a Guard's state that [Guard.Status] reads. It is written while the Guard's lock is held,
// and is read without that lock. A reader therefore cannot delay a feed, and a slow driver cannot delay a reader.
type published struct {
	timeout atomic.Int64
	failing atomic.Bool
	disks   atomic.Pointer[[]lastRead] // the slice is never modified
}

type lastRead struct {
	DiskStatus
	// staleAt is the time at which the disk counts as hung, unless it has been read again.
	staleAt time.Duration
}

// Status returns the current state. It does not block.
func (g *Guard) Status() Status {
	s := Status{Timeout: time.Duration(g.published.timeout.Load()), Failing: g.published.failing.Load()}
	if disks := g.published.disks.Load(); disks != nil {
		for _, d := range *disks {
			d.Readable = d.Readable && g.Clock.Now() < d.staleAt
			s.Disks = append(s.Disks, d.DiskStatus)
		}
	}
	return s
}

func (p *published) setFeed(timeout time.Duration, err error) {
	p.failing.Store(err != nil && timeout > 0)
	if err != nil {
		timeout = 0
	}
	p.timeout.Store(int64(timeout))
}

func (p *published) setDevices(devices []string) {
	disks := make([]lastRead, len(devices))
	for i, device := range devices {
		disks[i].Device = device
	}
	p.disks.Store(&disks)
}

// setReading records the result of a read. The next read begins after the given pause.
func (p *published) setReading(r sbd.Reading, pause time.Duration) {
	old := p.disks.Load()
	if old == nil || r.Disk >= len(*old) {
		return
	}
	disks := slices.Clone(*old)
	d := &disks[r.Disk]
	d.Readable = r.Err == nil && r.Header.Check() == nil
	d.Timeouts = r.Header.Timeouts
	d.staleAt = r.Ended + pause + r.Header.Watchdog
	p.disks.Store(&disks)
}
