// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package file

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/qdevice/disk"
)

// A Store is the shared disk. Tests substitute their own implementation.
type Store interface {
	// Read fills b from the start of the disk.
	Read(b []byte) error
	// Write writes one block. The block is durable when Write returns.
	Write(block int, data []byte) error
	Close() error
}

// fileStore is a [Store] on a shared file or block device.
type fileStore struct {
	f      *os.File
	direct bool
}

// Open opens the shared file or block device, which must already exist and be large enough. Open deliberately does not
// create a missing file. The file might be missing only because the shared file system is not mounted. If Open created
// the file, each node would get its own local quorum disk and would give itself that disk's vote.
//
// Open refuses a file that does not support direct I/O, unless mayCache is true.
func Open(path string, mayCache bool) (Store, error) {
	f, err := os.OpenFile(path, os.O_RDWR|unix.O_DSYNC|unix.O_DIRECT, 0)
	direct := err == nil
	if errors.Is(err, unix.EINVAL) {
		if !mayCache {
			return nil, fmt.Errorf("file: %s is refused by %s", path, conf.CachedQuorumDisk.Refusal())
		}
		f, err = os.OpenFile(path, os.O_RDWR|unix.O_DSYNC, 0)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("file: cannot open the quorum disk: %w (create it on a file system that all nodes share: "+
			"truncate -s 2M %s)",
			err, path)
	}
	if errors.Is(err, unix.EPERM) {
		return nil, fmt.Errorf("file: cannot open the quorum disk: %w "+
			"(the systemd unit may lack access to the device: "+
			"run systemctl daemon-reload, then start messagingd again)",
			err)
	}
	if err != nil {
		return nil, fmt.Errorf("file: cannot open the quorum disk: %w", err)
	}
	size, err := f.Seek(0, 2)
	if err == nil && size < disk.Blocks*disk.BlockSize {
		err = fmt.Errorf("%s has %d bytes, but %d are needed", path, size, disk.Blocks*disk.BlockSize)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("file: quorum disk: %w", err), f.Close())
	}
	return &fileStore{f, direct}, nil
}

func (s *fileStore) Close() error { return s.f.Close() }

func (s *fileStore) Read(b []byte) error {
	buf := b
	if s.direct {
		buf = alignedBuffer(len(b))
	}
	if _, err := s.f.ReadAt(buf, 0); err != nil {
		return fmt.Errorf("file: cannot read the quorum disk: %w", err)
	}
	copy(b, buf)
	return nil
}

func (s *fileStore) Write(block int, data []byte) error {
	buf := data
	if s.direct {
		buf = alignedBuffer(len(data))
		copy(buf, data)
	}
	if _, err := s.f.WriteAt(buf, int64(block)*disk.BlockSize); err != nil {
		return fmt.Errorf("file: cannot write the quorum disk: %w", err)
	}
	return nil
}

// alignedBuffer allocates a buffer that is aligned for O_DIRECT.
func alignedBuffer(n int) []byte {
	b := make([]byte, n+disk.BlockSize)
	off := disk.BlockSize - int(uintptr(unsafe.Pointer(&b[0]))%disk.BlockSize)
	return b[off%disk.BlockSize : off%disk.BlockSize+n : off%disk.BlockSize+n]
}
