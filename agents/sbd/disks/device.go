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

// How a quorum disk begins, and where it ends. This layer may not import its package.
const (
	quorumMagic = "QUORATE-QDISK\n"
	quorumSize  = 386 * 4096
)

const fileSector = 512

// A device is opened for each operation, so that a path may come back as another disk.
type device struct {
	*os.File
	sector int
	base   int64 // of the header
}

func open(path string, mode int) (*device, error) {
	st, err := os.Stat(path)
	if err != nil {
		return nil, errors.Unwrap(err) // the caller names the path
	}
	block := st.Mode().Type() == fs.ModeDevice
	if !block && !st.Mode().IsRegular() { // to open a watchdog by mistake would arm it
		return nil, errors.New("it is neither a block device nor a file")
	}
	f, err := os.OpenFile(path, mode|unix.O_DIRECT|unix.O_DSYNC, 0)
	if err != nil {
		return nil, fmt.Errorf("open it for direct I/O: %w", errors.Unwrap(err))
	}
	d := &device{File: f, sector: fileSector}
	if err := d.measure(block); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return d, nil
}

func (d *device) measure(block bool) error {
	if block {
		size, err := unix.IoctlGetUint32(int(d.Fd()), unix.BLKSSZGET)
		if err != nil {
			return fmt.Errorf("ask for its sector size: %w", err)
		}
		d.sector = int(size)
	}
	first, err := d.read(0)
	if bytes.HasPrefix(first, []byte(quorumMagic)) {
		d.base = quorumSize
	}
	return err
}

// read returns the header and so many slots.
func (d *device) read(slots int) ([]byte, error) {
	b := aligned(sbd.Size(slots, d.sector))
	_, err := d.ReadAt(b, d.base)
	if errors.Is(err, io.EOF) {
		err = fmt.Errorf("it is too small: %d bytes are needed", d.base+int64(sbd.Size(sbd.MaxSlots, d.sector)))
	}
	return b, err
}

func (d *device) write(w sbd.Write) error {
	b := aligned(len(w.Data))
	copy(b, w.Data)
	_, err := d.WriteAt(b, d.base+int64(w.Offset))
	return err
}

// read opens a disk for reading only: udev examines a device each time that a writer closes it.
func read(path string, slots int) (sbd.Table, error) {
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

// Create formats a disk. Unless forced it overwrites nothing but zeros.
func Create(path string, t sbd.Timeouts, force bool) error {
	if err := t.Check(); err != nil {
		return err
	}
	d, err := open(path, os.O_RDWR|unix.O_EXCL) // the kernel refuses a device that is mounted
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
			return errors.New("it is formatted already: quorate sbd create --force empties it")
		}
		return errors.New("it holds other data: quorate sbd create --force overwrites them")
	}
	h := sbd.Header{Timeouts: t, Slots: sbd.MaxSlots, SectorSize: d.sector, Minor: 1}
	_, _ = rand.Read(h.UUID[:]) // never fails
	return d.write(sbd.Write{Data: h.Image()})
}

// aligned returns a buffer that direct I/O takes.
func aligned(n int) []byte {
	const page = 4096
	b := make([]byte, n+page)
	return b[-uintptr(unsafe.Pointer(&b[0]))%page:][:n]
}
