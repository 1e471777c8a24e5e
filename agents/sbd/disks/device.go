// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disks

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents/sbd"
)

// These constants are the magic string and the size of a quorum disk. They are copied from package
// messaging/qdevice/disk, because the agents layer may not import that package.
const (
	quorumMagic = "QUORATE-QDISK\n"
	quorumSize  = 386 * 4096
)

const fileSector = 512

// A device is an open SBD disk. It is reopened for each operation, because the path may
// refer to a different disk after a failure.
type device struct {
	*os.File
	sector int
	base   int64 // byte offset of the SBD header
}

func open(path string, mode int) (*device, error) {
	st, err := os.Stat(path)
	if err != nil {
		return nil, errors.Unwrap(err) // strip the path from the error, because the caller adds it
	}
	block := st.Mode().Type() == fs.ModeDevice
	if !block && !st.Mode().IsRegular() { // accidentally opening a watchdog device would arm it
		return nil, errors.New("not a block device or a regular file")
	}
	f, err := os.OpenFile(path, mode|unix.O_DIRECT|unix.O_DSYNC, 0)
	if err != nil {
		return nil, fmt.Errorf("open for direct I/O: %w", errors.Unwrap(err))
	}
	d := &device{File: f, sector: fileSector}
	if err := d.detectLayout(block); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return d, nil
}

func (d *device) detectLayout(block bool) error {
	if block {
		size, err := unix.IoctlGetUint32(int(d.Fd()), unix.BLKSSZGET)
		if err != nil {
			return fmt.Errorf("get the sector size: %w", err)
		}
		d.sector = int(size)
	}
	first, err := d.read(0)
	if bytes.HasPrefix(first, []byte(quorumMagic)) {
		d.base = quorumSize
	}
	return err
}

// The read method returns the raw bytes at the start of the SBD data: the header, followed by the given number of
// slots.
func (d *device) read(slots int) ([]byte, error) {
	b := alignedBuffer(sbd.Size(slots, d.sector))
	_, err := d.ReadAt(b, d.base)
	if errors.Is(err, io.EOF) {
		err = fmt.Errorf("the disk is too small for SBD, which needs %d bytes", d.base+int64(sbd.Size(sbd.MaxSlots, d.sector)))
	}
	return b, err
}

func (d *device) write(w sbd.Write) error {
	b := alignedBuffer(len(w.Data))
	copy(b, w.Data)
	_, err := d.WriteAt(b, d.base+int64(w.Offset))
	return err
}

// readTable reads and parses a disk. It opens the disk read-only, because closing a device that was
// open for writing makes udev probe the device again.
func readTable(path string, slots int) (sbd.Table, error) {
	d, err := open(path, os.O_RDONLY)
	if err != nil {
		return sbd.Table{}, err
	}
	defer d.Close()
	b, err := d.read(slots)
	if err != nil {
		return sbd.Table{}, err
	}
	return sbd.Parse(b, d.sector)
}

func write(path string, w sbd.Write) error {
	d, err := open(path, os.O_RDWR)
	if err != nil {
		return err
	}
	return errors.Join(d.write(w), d.Close())
}

// Create formats a disk. Unless force is set, it refuses to overwrite an area that
// contains nonzero bytes.
func Create(path string, t sbd.Timeouts, force bool) error {
	if err := t.Check(); err != nil {
		return err
	}
	d, err := open(path, os.O_RDWR|unix.O_EXCL) // O_EXCL fails for a mounted device
	if err != nil {
		return err
	}
	defer d.Close()
	old, err := d.read(sbd.MaxSlots)
	if err != nil {
		return err
	}
	if !force && slices.Max(old) != 0 {
		if _, err := sbd.Parse(old, d.sector); err == nil {
			return errors.New("the disk is already formatted; use quorate sbd create --force to format it again")
		}
		return errors.New("the disk holds other data; use quorate sbd create --force to overwrite it")
	}
	h := sbd.Header{Timeouts: t, Slots: sbd.MaxSlots, SectorSize: d.sector, Minor: 1}
	_, _ = rand.Read(h.UUID[:]) // never fails
	return d.write(sbd.Write{Data: h.Image()})
}

// alignedBuffer returns a page-aligned buffer, as direct I/O requires.
func alignedBuffer(n int) []byte {
	const page = 4096
	b := make([]byte, n+page)
	return b[-uintptr(unsafe.Pointer(&b[0]))%page:][:n]
}
