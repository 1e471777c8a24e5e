// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
)

func filesystemMonitor(_ context.Context, c *Call) agents.ExitCode {
	f, err := c.parseFilesystem()
	if f.dir == "" {
		return c.failFilesystem(err)
	}
	list, err := readMounts()
	if err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	m, mounted := mountAt(list, f.dir)
	if !mounted {
		return c.checkReleased(f, list)
	}
	c.claimDisk(f, list)
	switch level := c.Getenv("OCF_CHECK_LEVEL"); level {
	case "", "0":
		return agents.OK
	case "10":
		err = readTest(m)
	case "20":
		err = c.writeTest(f, m)
	default:
		return c.fail(agents.NotConfigured, "OCF_CHECK_LEVEL: %q is not 0, 10 (read the device) or 20 (write a file)", level)
	}
	if err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	return agents.OK
}

// checkReleased returns the monitor's exit code when the file system is not mounted at its mount point. The
// result is an error if the resource's disk is still in use on this node, and "not running" otherwise.
func (c *Call) checkReleased(f filesystem, list []mount) agents.ExitCode {
	d := c.claimedDisk(f)
	if d == nil {
		return agents.NotRunning
	}
	if d.isHeld(list) {
		return c.fail(agents.GenericError, "%s is no longer mounted on %s, but is still in use on this node", d.file, f.dir)
	}
	c.dropClaim()
	return agents.NotRunning
}

// ioBlockSize is the size and alignment of the monitor's reads and writes. It is valid for
// direct I/O on any disk.
const ioBlockSize = 4096

func alignedBlock() ([]byte, error) {
	b, err := unix.Mmap(-1, 0, ioBlockSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return nil, fmt.Errorf("allocate a buffer: %w", err)
	}
	return b, nil
}

// isOnBlockDevice reports whether the file system is on a block device.
func (m mount) isOnBlockDevice() bool {
	st, err := os.Stat(m.source)
	return err == nil && st.Mode()&os.ModeDevice != 0 && st.Mode()&os.ModeCharDevice == 0
}

// readTest reads the first block of the device. It bypasses the page cache, which would
// hide a failed disk. It does nothing if the file system has no block device.
func readTest(m mount) error {
	if !m.isOnBlockDevice() {
		return nil
	}
	b, err := alignedBlock()
	if err != nil {
		return err
	}
	defer func() { _ = unix.Munmap(b) }()
	f, err := os.OpenFile(m.source, os.O_RDONLY|unix.O_DIRECT, 0)
	if err != nil {
		return fmt.Errorf("read device: %w", err)
	}
	defer func() { _ = f.Close() }()
	if _, err := f.ReadAt(b, 0); err != nil {
		return fmt.Errorf("read device: %w", err)
	}
	return nil
}

// statusFile returns the path of the file that the write test uses for this node and
// instance.
func (c *Call) statusFile(f filesystem) string {
	name := strings.ReplaceAll(c.instance(), "/", "_")
	if n := c.param("CRM_meta_clone", ""); n != "" {
		name += "_" + n
	}
	host, _ := os.Hostname()
	return filepath.Join(f.dir, c.param("statusfile_prefix", ".Filesystem_status/")+name+"_"+host)
}

// writeTest writes a file and reads it back. On a block device, it bypasses the page
// cache.
func (c *Call) writeTest(f filesystem, m mount) error {
	b, err := alignedBlock()
	if err != nil {
		return err
	}
	defer func() { _ = unix.Munmap(b) }()
	text := time.Now().UTC().Format(time.RFC3339Nano) + "\n"
	copy(b, text)
	path, direct := c.statusFile(f), 0
	if m.isOnBlockDevice() {
		direct = unix.O_DIRECT
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return fmt.Errorf("write test: %w", err)
	}
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|unix.O_SYNC|direct, 0o600)
	if err != nil {
		return fmt.Errorf("write test: %w", err)
	}
	defer func() { _ = file.Close() }()
	if _, err := file.WriteAt(b, 0); err != nil {
		return fmt.Errorf("write test: %w", err)
	}
	clear(b)
	if _, err := file.ReadAt(b, 0); err != nil {
		return fmt.Errorf("write test: cannot read the data back: %w", err)
	}
	if !bytes.HasPrefix(b, []byte(text)) {
		return fmt.Errorf("%s does not contain the data that was written", path)
	}
	return nil
}
