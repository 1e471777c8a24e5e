// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/internal/atomicfile"
)

// Limits of the change log.
const (
	maxPartSize = 4 << 20 // size in bytes at which a new log file is started
	maxParts    = 16
	// preallocSize is the number of zero bytes that are added to a log file to reserve space for future records.
	// Writing a record into the reserved space does not change the file's length, so a sync needs one disk write
	// instead of two or three.
	preallocSize = 32 << 10
)

// changeLog is the log of configuration changes. The log is split into files named changes-N.log ("parts"), which are
// stored next to cib.xml. The first record of each part identifies the version of cib.xml to which the part's changes
// apply.
type changeLog struct {
	dir       string
	part      *os.File // the part being written, or nil
	n         int      // number of the newest part
	size      int64    // bytes of records in part
	allocated int64    // length of part, including the preallocated zeros
	maxSize   int64    // size in bytes at which a new part is started
	sync      func(*os.File) error

	patches patch.Series
}

func newChangeLog(dir string) changeLog {
	return changeLog{dir: dir, maxSize: maxPartSize, sync: func(f *os.File) error { return unix.Fdatasync(int(f.Fd())) }}
}

func partName(n int) string { return fmt.Sprintf("changes-%d.log", n) }

// listParts returns the numbers of the log files in a directory, oldest first.
func listParts(dir string) ([]int, error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("disk: list the change log: %w", err)
	}
	var list []int
	for _, e := range entries {
		num := strings.TrimSuffix(strings.TrimPrefix(e.Name(), "changes-"), ".log")
		if n, err := strconv.Atoi(num); err == nil && n > 0 && partName(n) == e.Name() {
			list = append(list, n)
		}
	}
	slices.Sort(list)
	return list, nil
}

// startPart creates the next log file and removes the oldest files beyond maxParts.
func (c *changeLog) startPart() error {
	c.closePart()
	old, err := listParts(c.dir)
	if err != nil {
		return err
	}
	if len(old) > 0 {
		c.n = max(c.n, old[len(old)-1])
	}
	f, err := os.OpenFile(filepath.Join(c.dir, partName(c.n+1)), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("disk: create change log: %w", err)
	}
	if err := atomicfile.SyncDir(c.dir); err != nil {
		return errors.Join(err, f.Close())
	}
	c.part, c.size, c.allocated = f, 0, 0
	c.n++
	for _, n := range old[:max(0, len(old)+1-maxParts)] {
		_ = os.Remove(filepath.Join(c.dir, partName(n))) // on failure, the next call tries again
	}
	return nil
}

// closePart closes the current log file, so that the next record starts a new one.
func (c *changeLog) closePart() {
	if c.part != nil {
		_ = c.part.Close() // every acknowledged record has already been synced
		c.part = nil
	}
}

// isIntact reports whether the open log file is still in the CIB directory and has the expected size. Someone may have
// emptied or replaced the directory, or truncated the file, since the file was opened.
func (c *changeLog) isIntact() bool {
	// Do not ask statx for timestamps. Once a file's timestamps have been queried, Linux updates them on the next
	// write, which can double the cost of a sync.
	var own, there unix.Statx_t
	return unix.Statx(int(c.part.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_INO|unix.STATX_SIZE, &own) == nil &&
		unix.Statx(unix.AT_FDCWD, filepath.Join(c.dir, partName(c.n)), unix.AT_SYMLINK_NOFOLLOW, unix.STATX_INO, &there) == nil &&
		own.Ino == there.Ino && own.Dev_major == there.Dev_major && own.Dev_minor == there.Dev_minor &&
		own.Size == uint64(c.allocated) //nolint:gosec // A size is not negative.
}

// write appends records and syncs them. After an error it abandons the file, because it is unknown how much
// of the file would survive a power loss.
func (c *changeLog) write(records []byte) error {
	if c.part == nil {
		if err := c.startPart(); err != nil {
			return err
		}
	}
	end := c.size + int64(len(records))
	if end > c.allocated {
		records, c.allocated = append(records, make([]byte, preallocSize)...), end+preallocSize
	}
	_, err := c.part.WriteAt(records, c.size)
	if err == nil {
		err = c.sync(c.part)
	}
	if err != nil {
		c.closePart()
		return fmt.Errorf("disk: write change log: %w", err)
	}
	c.size = end
	return nil
}

// setAside renames log files so that they are no longer read, but remain available for inspection.
func (c *changeLog) setAside(parts []int) {
	for _, n := range parts {
		path := filepath.Join(c.dir, partName(n))
		_ = os.Rename(path, path+".broken") // If this fails, the next Load reports the damage again.
	}
}

// readPart returns the bodies of the intact records at the beginning of a log file, and reports whether a damaged
// record follows them.
func readPart(dir string, n int) (bodies [][]byte, damaged bool, err error) {
	data, err := readPartData(dir, n)
	if err != nil {
		return nil, false, err
	}
	for {
		body, rest, ok := cutRecord(data)
		if !ok {
			return bodies, isDamaged(data), nil
		}
		bodies, data = append(bodies, body), rest
	}
}

// readPartData returns the content of a log file.
func readPartData(dir string, n int) ([]byte, error) {
	f, err := os.OpenFile(filepath.Join(dir, partName(n)), os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil // the file was removed in the meantime
	}
	if err != nil {
		return nil, fmt.Errorf("disk: open the change log: %w", err)
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, 4*maxFile))
	if err != nil {
		return nil, fmt.Errorf("disk: read %s: %w", partName(n), err)
	}
	return data, nil
}

// Changes iterates over the logged changes in a directory, newest first.
func Changes(dir string) iter.Seq2[Change, error] { return readChanges(dir, func(int) {}) }

// readChanges is like [Changes], but also calls onDamage with the number of each damaged log file that it reads.
func readChanges(dir string, onDamage func(part int)) iter.Seq2[Change, error] {
	return func(yield func(Change, error) bool) {
		parts, err := listParts(dir)
		if err != nil {
			yield(Change{}, err)
			return
		}
		for _, n := range slices.Backward(parts) {
			bodies, damaged, err := readPart(dir, n)
			if err != nil {
				yield(Change{}, err)
				return
			}
			if damaged {
				onDamage(n)
			}
			for _, body := range slices.Backward(bodies) {
				ch, err := decodeRecord(body)
				if !yield(ch, err) || err != nil {
					return
				}
			}
		}
	}
}

// changesSince returns the changes that were logged after a particular CIB file was written,
// oldest first. The file is identified by its digest. The argument log yields all logged
// changes, newest first.
//
// The argument isCurrentFile is true for cib.xml and false for a backup. If the log refers to a newer cib.xml than the
// one on disk, someone has replaced cib.xml with an older file. changesSince then returns no changes for cib.xml. An
// administrator might have restored the older file on purpose, and replaying the log would undo the restore.
func changesSince(log iter.Seq2[Change, error], digest string, isCurrentFile bool) ([]Change, error) {
	var list []Change
	if digest == "" {
		return nil, nil
	}
	for ch, err := range log {
		if err != nil {
			return nil, err
		}
		list = append(list, ch)
		if ch.base == digest {
			slices.Reverse(list)
			return list, nil
		}
		if ch.base != "" && isCurrentFile {
			return nil, nil
		}
	}
	return nil, nil
}
