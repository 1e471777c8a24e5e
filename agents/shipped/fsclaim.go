// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"cmp"
	"errors"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// A file system can stay active after it is unmounted from its mount point, because a bind mount, an open
// file or another mount namespace still uses it. The mount table then no longer shows which resource the
// disk belongs to. A resource therefore records its disk in a state file. That record is called a claim,
// and it is kept until the disk is known to be released. If a resource has no claim, any other mounts of
// the disk are assumed to belong to someone else.

// claimSuffix is the suffix of the state file that holds the claim.
const claimSuffix = "disk"

// configuredDisk returns the block device that the parameters name, or nil if there is none.
func (f filesystem) configuredDisk() *disk {
	if f.isBindMount() || f.isVirtual() {
		return nil
	}
	file := cmp.Or(f.udevLink(), f.device)
	if device := blockDevice(file); device != "" {
		return &disk{file: file, device: device}
	}
	return nil
}

// claimPrefix returns the expected first lines of the resource's claim file, which is the state file that records
// the resource's disk. The lines hold the device number and the configured directory. A claim file that begins
// with different lines is ignored. That happens if the parameters have changed, or if the device name has come to
// refer to another disk.
func (c *Call) claimPrefix(d *disk) string {
	return d.device + "\n" + c.param("directory", "") + "\n"
}

// claimDisk records in a state file that the disk belongs to this resource. It writes the record only if two conditions
// hold. First, the disk must be mounted at the resource's mount point. Second, the same files must not have been
// mounted anywhere else before that mount was made.
func (c *Call) claimDisk(f filesystem, list []mount) {
	d := f.configuredDisk()
	m, mounted := mountAt(list, f.dir)
	if d == nil || !mounted || !d.isSourceOf(m) || c.claimedDisk(f) != nil {
		return
	}
	d.root = m.root
	if list[slices.IndexFunc(list, d.isClaimed)] != m {
		return
	}
	if _, err := c.writeState(claimSuffix, []byte(c.claimPrefix(d)+d.root)); err != nil {
		c.log("cannot record that %s is mounted: %v", d.file, err)
	}
}

// claimedDisk returns the disk that is recorded in the resource's state file, or nil if no disk is recorded.
func (c *Call) claimedDisk(f filesystem) *disk {
	d := f.configuredDisk()
	if d == nil {
		return nil
	}
	text, _ := os.ReadFile(c.stateFile(claimSuffix)) // If the file is missing, no disk is recorded.
	root, ok := strings.CutPrefix(string(text), c.claimPrefix(d))
	if !ok || root == "" {
		return nil
	}
	d.root, d.wasMounted = root, true
	return d
}

// dropClaim deletes the state file that records the resource's disk. It is called once the disk is
// released.
func (c *Call) dropClaim() {
	if err := os.Remove(c.stateFile(claimSuffix)); err != nil && !errors.Is(err, os.ErrNotExist) {
		c.log("cannot remove the state file: %v", err)
	}
}

// isClaimed reports whether the mount m exposes files that belong to the resource. The resource's files are those
// under the directory d.root in the disk's file system.
func (d *disk) isClaimed(m mount) bool {
	return d.root != "" && d.isSourceOf(m) && isUnder(m.root, d.root)
}

// claimedMounts returns all mounts that expose the resource's files on the disk, along with their submounts, in
// unmount order.
func (d *disk) claimedMounts(list []mount) []mount {
	var found []mount
	for _, m := range slices.Backward(list) {
		if d.isClaimed(m) && m.dir != "/" {
			found = append(append(found, mountsAbove(list, m)...), m)
		}
	}
	return found
}

// isHeld reports whether the disk that is recorded in the resource's state file is still in use on this node.
func (d *disk) isHeld(list []mount) bool {
	if slices.ContainsFunc(list, d.isSourceOf) {
		return len(d.claimedMounts(list)) > 0
	}
	return errors.Is(d.tryExclusiveOpen(), unix.EBUSY)
}
