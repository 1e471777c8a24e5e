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

// Bounds of the log.
const (
	fullPart = 4 << 20 // bytes of a part after which the next one begins
	maxParts = 16
	// A part grows by so many zeros at a time. A sync that need not store the length of the
	// file takes one write of the disk instead of two or three.
	growth = 32 << 10
)

// changes is the log of changes: files changes-N.log beside cib.xml, each called a
// part. The first record of a part names the cib.xml that it rests on.
type changes struct {
	dir  string
	part *os.File // the one that is written, nil for none yet
	n    int      // its number, or that of the newest one there is
	size int64    // the bytes of its records
	room int64    // its length
	full int64    // bytes after which the next one begins
	sync func(*os.File) error

	patches patch.Series
}

func newChanges(dir string) changes {
	return changes{dir: dir, full: fullPart, sync: func(f *os.File) error { return unix.Fdatasync(int(f.Fd())) }}
}

func partName(n int) string { return fmt.Sprintf("changes-%d.log", n) }

// parts lists the numbers of the parts in a folder, oldest first.
func parts(dir string) []int {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil
	}
	var list []int
	for _, e := range entries {
		num := strings.TrimSuffix(strings.TrimPrefix(e.Name(), "changes-"), ".log")
		if n, err := strconv.Atoi(num); err == nil && n > 0 && partName(n) == e.Name() {
			list = append(list, n)
		}
	}
	slices.Sort(list)
	return list
}

// begin makes the next part, and gives up the oldest ones beyond the bound.
func (c *changes) begin() error {
	c.end()
	old := parts(c.dir)
	if len(old) > 0 {
		c.n = max(c.n, old[len(old)-1])
	}
	f, err := os.OpenFile(filepath.Join(c.dir, partName(c.n+1)), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("disk: begin a log of changes: %w", err)
	}
	if err := atomicfile.SyncDir(c.dir); err != nil {
		return errors.Join(err, f.Close())
	}
	c.part, c.size, c.room = f, 0, 0
	c.n++
	for _, n := range old[:max(0, len(old)+1-maxParts)] {
		_ = os.Remove(filepath.Join(c.dir, partName(n))) // one that stays is tried again with the next part
	}
	return nil
}

// end closes the part that is written, so that the next record begins another one.
func (c *changes) end() {
	if c.part != nil {
		_ = c.part.Close() // all that counts in it was synced
		c.part = nil
	}
}

// attached reports whether the part that is written is still the file in the folder:
// the folder may have been emptied or replaced.
func (c *changes) attached() bool {
	// Once a file's times were asked for, Linux stores new ones with the next write, which
	// can double the work of a sync.
	var own, there unix.Statx_t
	return unix.Statx(int(c.part.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_INO, &own) == nil &&
		unix.Statx(unix.AT_FDCWD, filepath.Join(c.dir, partName(c.n)), unix.AT_SYMLINK_NOFOLLOW, unix.STATX_INO, &there) == nil &&
		own.Ino == there.Ino && own.Dev_major == there.Dev_major && own.Dev_minor == there.Dev_minor
}

// write makes records durable. After an error the part is not written any more:
// nobody knows what of it will be there after a power loss.
func (c *changes) write(records []byte) error {
	if c.part == nil {
		if err := c.begin(); err != nil {
			return err
		}
	}
	end := c.size + int64(len(records))
	if end > c.room {
		records, c.room = append(records, make([]byte, growth)...), end+growth
	}
	_, err := c.part.WriteAt(records, c.size)
	if err == nil {
		err = c.sync(c.part)
	}
	if err != nil {
		c.end()
		return fmt.Errorf("disk: write the log of changes: %w", err)
	}
	c.size = end
	return nil
}

// readPart returns the bodies of the whole records of a part.
func readPart(dir string, n int) ([][]byte, error) {
	f, err := os.OpenFile(filepath.Join(dir, partName(n)), os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil // given up meanwhile
	}
	if err != nil {
		return nil, fmt.Errorf("disk: open: %w", err)
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, 4*maxFile))
	if err != nil {
		return nil, fmt.Errorf("disk: read %s: %w", partName(n), err)
	}
	var bodies [][]byte
	for {
		body, rest, ok := cutRecord(data)
		if !ok {
			return bodies, nil
		}
		bodies, data = append(bodies, body), rest
	}
}

// Changes goes through the changes that a folder has, newest first.
func Changes(dir string) iter.Seq2[Change, error] {
	return func(yield func(Change, error) bool) {
		for _, n := range slices.Backward(parts(dir)) {
			bodies, err := readPart(dir, n)
			if err != nil {
				yield(Change{}, err)
				return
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

// since returns the changes that were made to the cib.xml with a digest, oldest
// first. Where latest is set, that must be the last cib.xml that a change rests on:
// an older one was put in its place on purpose.
func since(dir, digest string, latest bool) ([]Change, error) {
	var list []Change
	if digest == "" {
		return nil, nil
	}
	for ch, err := range Changes(dir) {
		if err != nil {
			return nil, err
		}
		list = append(list, ch)
		if ch.base == digest {
			slices.Reverse(list)
			return list, nil
		}
		if ch.base != "" && latest {
			return nil, nil
		}
	}
	return nil, nil
}
