// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// ioctlShutdown is the ioctl that shuts down an ext4 or xfs file system. noLogFlush is the flag that makes this
// ioctl discard unwritten data. loopMajor is the major device number of loop devices.
const (
	ioctlShutdown = 0x8004587d
	noLogFlush    = 2
	loopMajor     = 7
)

// A Volume is a file system on a loop device that loses unsynced data in a simulated power loss. A
// node's ordinary file systems cannot simulate that loss, because their writes survive [Node.Kill]
// in the host's page cache.
type Volume struct {
	kind, image, at string
}

// NewVolume mounts an empty ext4 or xfs file system on a directory of a node. The node must be powered off.
func (n *Node) NewVolume(ctx context.Context, kind, dir string) (*Volume, error) {
	v := &Volume{kind: kind, image: filepath.Join(n.dir, "volume"), at: filepath.Join(n.Root(), dir)}
	return v, v.shell(ctx, `owner=$(stat -c %u:%g "$at"); truncate -s 320M "$image"; "mkfs.$kind" -q "$image"
mount -o loop "$image" "$at"; chown "$owner" "$at"; sync -f "$at"`)
}

// LosePower discards all unsynced data and remounts the volume. The node must be powered off.
func (v *Volume) LosePower(ctx context.Context) error {
	if err := v.shutDown(); err != nil {
		return fmt.Errorf("lab: cannot shut down %s: %w", v.at, err)
	}
	// Mount a copy of the image, because exiting processes may still be using the old file system.
	return v.shell(ctx, `cp --sparse=always "$image" "$image.left"; umount -l "$at"; mv "$image.left" "$image"
[ "$kind" = xfs ] && twin=,nouuid; mount -o "loop$twin" "$image" "$at"`)
}

func (v *Volume) shutDown() error {
	dir, err := os.Open(v.at)
	if err != nil {
		return err
	}
	defer dir.Close()
	var st unix.Stat_t
	if err := unix.Fstat(int(dir.Fd()), &st); err != nil {
		return err
	}
	if unix.Major(st.Dev) != loopMajor {
		// Refuse to shut down a file system that is not on a loop device, because it might belong to the host.
		return unix.ENODEV
	}
	return unix.IoctlSetPointerInt(int(dir.Fd()), ioctlShutdown, noLogFlush)
}

// Remove unmounts and deletes the volume.
func (v *Volume) Remove(ctx context.Context) error {
	return v.shell(ctx, `rm -f "$image"; umount -l "$at"`)
}

func (v *Volume) shell(ctx context.Context, script string) error {
	cmd := exec.CommandContext(ctx, "sh", "-ec", script)
	cmd.Env = append(os.Environ(), "kind="+v.kind, "image="+v.image, "at="+v.at, "twin=")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("lab: %s at %s: %w\n%s", v.kind, v.at, err, out)
	}
	return nil
}
