// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package transport

import (
	"encoding/binary"
	"errors"
	"net"
	"unsafe"

	"golang.org/x/sys/unix"
)

// controlSize is the buffer size for the control data of one received message.
const controlSize = 128

// canSegment reports whether the kernel supports segmentation offload (UDP_SEGMENT). As a side effect, it asks the
// kernel to coalesce the packets that the socket receives (UDP_GRO). Coalescing needs no support from the sending
// node.
func canSegment(c *net.UDPConn) bool {
	rc, err := c.SyscallConn()
	if err != nil {
		return false
	}
	ok := false
	_ = rc.Control(func(fd uintptr) {
		_, err := unix.GetsockoptInt(int(fd), unix.SOL_UDP, unix.UDP_SEGMENT)
		ok = err == nil
		_ = unix.SetsockoptInt(int(fd), unix.SOL_UDP, unix.UDP_GRO, 1)
	})
	return ok
}

// segmentSpace is the size of a UDP_SEGMENT control message.
var segmentSpace = unix.CmsgSpace(2)

// putSegment writes a UDP_SEGMENT control message into b.
func putSegment(b []byte, size int) {
	h := (*unix.Cmsghdr)(unsafe.Pointer(&b[0])) //nolint:gosec // the layout is the kernel's
	h.Level, h.Type = unix.SOL_UDP, unix.UDP_SEGMENT
	h.SetLen(unix.CmsgLen(2))
	binary.NativeEndian.PutUint16(b[unix.CmsgLen(0):], uint16(size))
}

// segmentSize returns the size of the packets in a coalesced message, from its control
// data. A message without UDP_GRO data is a single packet.
func segmentSize(oob []byte, whole int) int {
	if len(oob) == 0 {
		return max(whole, 1)
	}
	ms, err := unix.ParseSocketControlMessage(oob)
	if err != nil {
		return max(whole, 1)
	}
	for _, m := range ms {
		if m.Header.Level == unix.SOL_UDP && m.Header.Type == unix.UDP_GRO && len(m.Data) >= 4 {
			if n := int(binary.NativeEndian.Uint32(m.Data)); n > 0 {
				return n
			}
		}
	}
	return max(whole, 1)
}

// isSegmentationError reports whether an error means that the route does not support
// segmentation offload, for example because the device lacks checksum offload or the
// packets exceed its MTU.
func isSegmentationError(err error) bool {
	return errors.Is(err, unix.EINVAL) || errors.Is(err, unix.EIO) || errors.Is(err, unix.EMSGSIZE) || errors.Is(err, unix.EOPNOTSUPP)
}
