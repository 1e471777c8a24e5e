// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// dataSize returns the size of a ring's data file. The client computes the same size, and truncates the file to it.
func dataSize(maxMessage int) int {
	page := os.Getpagesize()
	return (maxMessage + chunkMargin + page) / page * page
}

// createRing creates the files PATH-header and PATH-data, and lets the given user open them.
func createRing(path string, maxMessage int, uid uint32) (*ring, error) {
	r := &ring{}
	var err error
	if r.header, err = createShared(path+"-header", headerSize, uid); err == nil {
		r.data, err = createShared(path+"-data", dataSize(maxMessage), uid)
	}
	if err == nil {
		err = r.access(func() error {
			Message(r.header).Set32(wordsOffset, r.words()).Set32(referencesOffset, 1).Set32(semaphoreOffset+8, semaphoreShared).
				SetText(headerPathOffset, pathSize, path+"-header").SetText(dataPathOffset, pathSize, path+"-data")
			return nil
		})
	}
	if err != nil {
		r.release()
		return nil, err
	}
	return r, nil
}

func createShared(path string, size int, uid uint32) ([]byte, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	// Reserve the space now, so that a full file system refuses the connection instead of causing a fault later.
	err = unix.Fallocate(int(f.Fd()), 0, 0, int64(size))
	for errors.Is(err, unix.EINTR) {
		err = unix.Fallocate(int(f.Fd()), 0, 0, int64(size))
	}
	if errors.Is(err, unix.EOPNOTSUPP) {
		err = f.Truncate(int64(size))
	}
	if err != nil {
		return nil, fmt.Errorf("reserve %d bytes for %s: %w", size, path, err)
	}
	if err := grant(path, uid, aclRead|aclWrite); err != nil {
		return nil, err
	}
	return mapShared(f, size)
}

func mapShared(f *os.File, size int) ([]byte, error) {
	memory, err := unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("map %s: %w", f.Name(), err)
	}
	return memory, nil
}

// These are the permissions in a POSIX access control list.
const (
	aclSearch = 1
	aclWrite  = 2
	aclRead   = 4
)

// grant gives one other user access to a file. It uses an access control list, because the daemons may not call chown.
func grant(path string, uid uint32, permissions uint16) error {
	if uid == uint32(os.Geteuid()) {
		return nil
	}
	const version, owner, user, group, mask, other, noID = 2, 0x01, 0x02, 0x04, 0x10, 0x20, ^uint32(0)
	list := binary.LittleEndian.AppendUint32(nil, version)
	for _, e := range []struct {
		tag, permissions uint16
		id               uint32
	}{{owner, aclRead | aclWrite | permissions, noID}, {user, permissions, uid}, {group, 0, noID}, {mask, permissions, noID}, {other, 0, noID}} {
		list = binary.LittleEndian.AppendUint16(list, e.tag)
		list = binary.LittleEndian.AppendUint16(list, e.permissions)
		list = binary.LittleEndian.AppendUint32(list, e.id)
	}
	// Root normally needs no entry, so it can also connect on a file system without access control lists.
	if err := unix.Setxattr(path, "system.posix_acl_access", list, 0); err != nil && uid != 0 {
		return fmt.Errorf("let user %d open %s: %w", uid, path, err)
	}
	return nil
}

// directoryPrefix returns the start of the names of a service's directories. Each connection has one directory.
func directoryPrefix(service string) string { return "quorate-qb-" + service + "-" }

// sweep removes the directories that an earlier process has left. Other users can write to the parent directory, so it
// removes only what this user owns.
func sweep(parent, service string) {
	dirs, _ := filepath.Glob(filepath.Join(parent, directoryPrefix(service)+"[0-9]*")) // the pattern is valid
	for _, dir := range dirs {
		info, err := os.Lstat(dir)
		if err != nil {
			continue
		}
		if stat, ok := info.Sys().(*syscall.Stat_t); ok && info.IsDir() && int(stat.Uid) == os.Geteuid() {
			_ = os.RemoveAll(dir) // what remains only wastes memory
		}
	}
}
