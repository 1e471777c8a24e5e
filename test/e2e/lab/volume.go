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

// What ext4 and xfs take to stop at once, and the major number of loop devices.
const (
	ioctlShutdown = 0x8004587d
	noLogFlush    = 2
	loopMajor     = 7
)

// A Volume is a file system on a loop device in a node. What else a node writes is in
// this machine's cache and outlasts [Node.Kill], synced or not.
type Volume struct {
	kind, image, at string
}

// NewVolume puts an empty ext4 or xfs in the place of a folder of a node that is off.
func (n *Node) NewVolume(ctx context.Context, kind, folder string) (*Volume, error) {
	v := &Volume{kind: kind, image: filepath.Join(n.dir, "volume"), at: filepath.Join(n.Root(), folder)}
	return v, v.shell(ctx, `owner=$(stat -c %u:%g "$at"); truncate -s 320M "$image"; "mkfs.$kind" -q "$image"
mount -o loop "$image" "$at"; chown "$owner" "$at"; sync -f "$at"`)
}

// LosePower drops all that was not synced, and mounts what is left. The node must be off.
func (v *Volume) LosePower(ctx context.Context) error {
	if err := v.shutDown(); err != nil {
		return fmt.Errorf("lab: shut %s down: %w", v.at, err)
	}
	// A copy, because processes that are dying may still hold the file system.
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
		return unix.ENODEV // never a file system of this machine
	}
	return unix.IoctlSetPointerInt(int(dir.Fd()), ioctlShutdown, noLogFlush)
}

// Remove takes the volume away.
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
