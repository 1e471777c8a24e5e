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

// A file system outlives its mount point if a bind mount, an open file or another mount namespace still
// holds it. The mount table then no longer shows whose disk it is. A resource therefore claims its disk
// in a state file, and keeps the claim until it has seen the disk released. Without a claim, the other
// mounts of the disk belong to someone else.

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

// claimPrefix returns the beginning of a claim. It keeps the claim from applying to other parameters,
// or to another disk that has been given the same name.
func (c *Call) claimPrefix(d *disk) string {
	return d.device + "\n" + c.param("directory", "") + "\n"
}

// claimDisk claims the disk if it is mounted at the mount point, and no older mount shows the same files.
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

// claimedDisk returns the disk that the resource has claimed, or nil.
func (c *Call) claimedDisk(f filesystem) *disk {
	d := f.configuredDisk()
	if d == nil {
		return nil
	}
	text, _ := os.ReadFile(c.stateFile(claimSuffix)) // A missing file means that there is no claim.
	root, ok := strings.CutPrefix(string(text), c.claimPrefix(d))
	if !ok || root == "" {
		return nil
	}
	d.root, d.wasMounted = root, true
	return d
}

// dropClaim ends the claim of a resource whose disk has been released.
func (c *Call) dropClaim() {
	if err := os.Remove(c.stateFile(claimSuffix)); err != nil && !errors.Is(err, os.ErrNotExist) {
		c.log("cannot remove the state file: %v", err)
	}
}

// isClaimed reports whether m shows files that the resource has claimed.
func (d *disk) isClaimed(m mount) bool {
	return d.root != "" && d.isSourceOf(m) && isUnder(m.root, d.root)
}

// claimedMounts returns the mounts of the claimed files and those on top of them, in unmount order.
func (d *disk) claimedMounts(list []mount) []mount {
	var found []mount
	for _, m := range slices.Backward(list) {
		if d.isClaimed(m) && m.dir != "/" {
			found = append(append(found, mountsAbove(list, m)...), m)
		}
	}
	return found
}

// isHeld reports whether a claimed disk has yet to be released.
func (d *disk) isHeld(list []mount) bool {
	if slices.ContainsFunc(list, d.isSourceOf) {
		return len(d.claimedMounts(list)) > 0
	}
	return errors.Is(d.tryExclusiveOpen(), unix.EBUSY)
}
