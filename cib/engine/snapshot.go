// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/cib/replica"
)

const (
	snapshotName = "cib-status"
	// snapshotHead is the format of the first line of each record in the snapshot file: the kernel's boot ID,
	// the uptime in nanoseconds, and the checksum and length of the body.
	snapshotHead = "%s %d %08x %d\n"
	// minSnapshotRoom is the number of bytes of changes that may always be appended to the snapshot file. Changes are
	// appended to the file until their total size exceeds both minSnapshotRoom and the size of the snapshot itself. The
	// whole file is then rewritten.
	minSnapshotRoom = 256 << 10
	// snapshotEvery is the interval between snapshots while the replica's state keeps changing. snapshotRefresh is
	// the interval while the state stays the same.
	snapshotEvery   = 250 * time.Millisecond
	snapshotRefresh = replica.MaxSnapshotAge / 4
	// snapshotShare limits the time spent on saving large snapshots to about
	// 1/snapshotShare of the elapsed time.
	snapshotShare = 50
)

// A snapshotFile holds a snapshot of the replica's state. A restarted daemon can resume from the snapshot,
// provided that the machine has not rebooted. The first record in the file is a complete snapshot, and any further
// records are changes to that snapshot. The file is not synced to disk.
type snapshotFile struct {
	path  string // if "", no snapshot is kept
	boot  string
	taken atomic.Uint64

	mu      sync.Mutex
	written uint64              // number of the latest snapshot that was written; guarded by mu
	failing bool                // guarded by mu
	log     replica.SnapshotLog // guarded by mu
	room    int                 // bytes that may still be appended; guarded by mu
}

// The open method returns the snapshot that an earlier daemon process saved, and the age of that snapshot. It ignores a
// snapshot from before the last boot.
func (f *snapshotFile) open(runDir string) ([]byte, time.Duration) {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if runDir == "" || err != nil {
		return nil, 0
	}
	f.path, f.boot = filepath.Join(runDir, snapshotName), strings.TrimSpace(string(boot))
	data, err := os.ReadFile(f.path)
	if err != nil {
		return nil, 0
	}
	var (
		snapshot []byte
		savedAt  time.Duration
	)
	// Ignore an incomplete record at the end of the file. The daemon died while writing that record, and therefore
	// never acknowledged the change in it.
	for {
		head, rest, complete := bytes.Cut(data, []byte("\n"))
		var (
			savedBoot string
			at        time.Duration
			sum       uint32
			length    uint
		)
		_, err = fmt.Sscanf(string(head)+"\n", snapshotHead, &savedBoot, &at, &sum, &length)
		if !complete || length > uint(len(rest)) {
			return snapshot, sinceBoot() - savedAt
		}
		if err != nil || savedBoot != f.boot || sum != crc32.ChecksumIEEE(rest[:length]) {
			return nil, 0
		}
		snapshot, savedAt, data = append(snapshot, rest[:length]...), at, rest[length:]
	}
}

// record returns body with its header line.
func (f *snapshotFile) record(body []byte) []byte {
	return append(fmt.Appendf(nil, snapshotHead, f.boot, sinceBoot(), crc32.ChecksumIEEE(body), len(body)), body...)
}

// extend appends the changes since the previous snapshot to the file. It returns false if the caller must write the
// whole snapshot instead.
func (f *snapshotFile) extend(number uint64, s *replica.Snapshot) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if number < f.written {
		return true
	}
	change := f.log.Next(s)
	if change == nil {
		return false
	}
	f.written = number
	if f.failing {
		// The previous attempt to write a snapshot failed, so no snapshot file exists that could become outdated. The
		// next periodic snapshot tries again to write the file.
		return true
	}
	data := f.record(change)
	f.room -= len(data)
	if f.room >= 0 && f.appendRecord(data) != nil {
		f.room = -1 // Later changes build on this one, so none may be appended until the whole file has been rewritten.
	}
	return f.room >= 0
}

func (f *snapshotFile) appendRecord(data []byte) error {
	file, err := os.OpenFile(f.path, os.O_WRONLY|os.O_APPEND|unix.O_NOFOLLOW, 0)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	return errors.Join(err, file.Close())
}

// isFailing reports whether the latest attempt to write the whole snapshot failed.
func (f *snapshotFile) isFailing() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.failing
}

// nextNumber returns the next snapshot number. The event loop calls it whenever it takes a
// snapshot.
func (f *snapshotFile) nextNumber() uint64 { return f.taken.Add(1) }

// write replaces the snapshot file. If the first attempt fails, the method removes the old file and tries once
// more. Removing the old file ensures that the daemon never resumes from an outdated snapshot.
func (f *snapshotFile) write(body []byte) error {
	data := f.record(body)
	if f.replace(data) == nil {
		return nil
	}
	_ = os.Remove(f.path)
	return f.replace(data) // a full file system may have room now that the old snapshot is gone
}

// replace atomically replaces the content of the snapshot file.
func (f *snapshotFile) replace(data []byte) error {
	temp := f.path + ".new"
	// Write a new file and swap it with the old file (RENAME_EXCHANGE). A plain rename over the old file would
	// make ext4 flush the new file to disk.
	_ = os.Remove(temp)
	file, err := os.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		_, err = file.Write(data)
		err = errors.Join(err, file.Close())
	}
	if err == nil && unix.Renameat2(unix.AT_FDCWD, temp, unix.AT_FDCWD, f.path, unix.RENAME_EXCHANGE) != nil {
		err = os.Rename(temp, f.path)
	}
	_ = os.Remove(temp)
	return err
}

func sinceBoot() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &now) // every supported kernel has this clock
	return time.Duration(now.Nano())
}

// saveSnapshot writes a snapshot unless a later one has been written.
func (e *Engine) saveSnapshot(number uint64, s *replica.Snapshot) {
	f := &e.snapshot
	if f.path == "" || s == nil {
		return
	}
	body := s.Encode()
	f.mu.Lock()
	defer f.mu.Unlock()
	if number < f.written {
		return
	}
	err := f.write(body)
	if err != nil && !f.failing {
		e.cfg.Log.Warn("cannot save the status section for a restart of this daemon", "file", f.path, "err", err)
	}
	f.written, f.failing, f.room = number, err != nil, max(len(body), minSnapshotRoom)
	f.log.Reset(s)
}

// saveSnapshotsPeriodically saves the replica's state shortly after it changes.
func (e *Engine) saveSnapshotsPeriodically() {
	var (
		savedChanges uint64
		savedAt      time.Duration
	)
	for pause := snapshotEvery; e.snapshot.path != "" && e.sleep(pause); {
		var (
			snapshot *replica.Snapshot
			number   uint64
		)
		begin := e.clk.Now()
		err := e.runInLoop(e.ctx, func() {
			if e.core.Changes() != savedChanges || begin-savedAt >= snapshotRefresh {
				snapshot, number = e.core.Snapshot(), e.snapshot.nextNumber()
				savedChanges, savedAt = e.core.Changes(), begin
			}
		})
		if err != nil {
			return
		}
		if snapshot != nil && (e.snapshot.isFailing() || !e.snapshot.extend(number, snapshot)) {
			e.saveSnapshot(number, snapshot)
		}
		pause = min(max(snapshotEvery, snapshotShare*(e.clk.Now()-begin)), 8*snapshotEvery)
		sleepOrWake(e.ctx, e.clk, savedAt+snapshotRefresh-pause-e.clk.Now(), e.changed)
	}
}

// finalizeSnapshot saves or removes the snapshot after the engine's goroutines have ended.
func (e *Engine) finalizeSnapshot() {
	if e.snapshot.path != "" && e.core.StackStopping() {
		_ = os.Remove(e.snapshot.path) // the file may not exist
		return
	}
	e.saveSnapshot(e.snapshot.nextNumber(), e.core.Snapshot())
}
