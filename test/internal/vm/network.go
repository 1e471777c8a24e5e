// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vm

import (
	"bufio"
	"encoding/binary"
	"io"
)

const (
	queueLength    = 1024    // the number of frames that may wait for a guest before further ones are dropped
	lengthSize     = 4       // QEMU puts a big-endian length of this many bytes before each frame
	ethernetHeader = 14      // the size in bytes of the shortest possible frame
	maxFrame       = 1 << 17 // exceeds the size in bytes of any frame that QEMU sends
)

// forwardFrames acts as an Ethernet switch for the frames that a guest sends, until that guest goes down.
func (l *Lab) forwardFrames(from *Node, link io.Reader) {
	for frames := bufio.NewReaderSize(link, maxFrame); ; {
		prefix, err := frames.Peek(lengthSize)
		if err != nil {
			return
		}
		length := binary.BigEndian.Uint32(prefix)
		if length < ethernetHeader || length > maxFrame {
			return
		}
		frame := make([]byte, lengthSize+length)
		if _, err := io.ReadFull(frames, frame); err != nil {
			return
		}
		// The last byte of a guest's MAC address is the guest's number.
		destination := frame[lengthSize:][:6]
		isMulticast := destination[0]&1 != 0
		for _, to := range l.Nodes {
			connected := to != from && !from.disconnected.Load() && !to.disconnected.Load()
			if m := to.current(); m != nil && connected && (isMulticast || int(destination[5]) == to.number) {
				select {
				case m.frames <- frame:
				default:
				}
			}
		}
	}
}

// deliverFrames passes the queued frames to the guest until it goes down.
func (m *machine) deliverFrames(link io.Writer) {
	for {
		select {
		case frame := <-m.frames:
			if _, err := link.Write(frame); err != nil {
				return
			}
		case <-m.exited:
			return
		}
	}
}
