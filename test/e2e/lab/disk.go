// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// A Disk is an initially empty block device that several nodes can share, as on a SAN.
type Disk struct{ device *os.File }

// NewDisk creates a disk. The disk is removed once it is closed and no node uses it.
func (l *Lab) NewDisk(ctx context.Context) (*Disk, error) {
	const script = `image=$(mktemp -p "$0"); truncate -s 128M "$image"; losetup --find --show "$image"; rm "$image"`
	out, err := exec.CommandContext(ctx, "sh", "-ec", script, l.dir).CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("lab: cannot create a disk: %w\n%s", err, out)
	}
	name := strings.TrimSpace(string(out))
	device, err := os.Open(name)
	if err != nil {
		return nil, fmt.Errorf("lab: %w", err)
	}
	// Request the detach of the loop device now, so that the device is freed no matter how the test ends. The device
	// stays usable, because the kernel postpones the detach until the last process has closed the device.
	if out, err := exec.CommandContext(ctx, "losetup", "--detach", name).CombinedOutput(); err != nil {
		device.Close()
		return nil, fmt.Errorf("lab: %s: %w\n%s", name, err, out)
	}
	return &Disk{device}, nil
}

// Attach creates a device file for the disk at a path under the node's /dev. The file lasts until the node is
// powered off.
func (d *Disk) Attach(ctx context.Context, n *Node, path string) error {
	var st unix.Stat_t
	if err := unix.Fstat(int(d.device.Fd()), &st); err != nil {
		return fmt.Errorf("lab: %s: %w", d.device.Name(), err)
	}
	return n.Shell(ctx, fmt.Sprintf("mkdir -p %s && mknod %s b %d %d", filepath.Dir(path), path, loopMajor, unix.Minor(st.Rdev))).Err()
}

// Close releases the disk.
func (d *Disk) Close() error { return d.device.Close() }
