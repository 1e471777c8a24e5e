// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sbd

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// An SBD disk starts with a header sector. Each slot after it takes two sectors, one for the node's
// name and one for its mailbox.
const (
	// MaxSlots is the number of slots on a newly formatted disk. It is also the maximum
	// that the header can express.
	MaxSlots = 255

	magic   = "SBD_SBD_"
	version = 2
	maxName = 63
	// stampOffset is the offset of the stamp within a mailbox sector. The stamp is a number that
	// distinguishes otherwise identical messages. It is stored after all the fields that the
	// sbd program reads.
	stampOffset = 72
	// addresseeOffset is the offset of the addressee's name within a mailbox sector.
	addresseeOffset = stampOffset + 8
	maxTimeout      = time.Hour
)

// ErrNoHeader means that a disk was never formatted or has been wiped.
var ErrNoHeader = errors.New("the disk has no SBD header; format it with quorate sbd create")

// A Message is the command in a mailbox.
type Message byte

// The messages that a mailbox can hold. Their numeric values are part of the on-disk
// format.
const (
	Clear Message = iota
	Test
	Reset
	Off
	Exit
	Crashdump
)

var messageNames = []string{"clear", "test", "reset", "off", "exit", "crashdump"}

// ParseMessage returns the message with the given name.
func ParseMessage(name string) (Message, bool) {
	i := slices.Index(messageNames, name)
	return Message(max(i, 0)), i >= 0
}

// String returns the name that sbd uses for the message.
func (m Message) String() string {
	if int(m) >= len(messageNames) {
		return "undefined"
	}
	return messageNames[m]
}

// The Pill method reports whether the message is a poison pill, which makes the receiving node
// fence itself.
func (m Message) Pill() bool { return m == Reset || m == Off || m == Crashdump }

// Timeouts holds the SBD timeouts. They are stored on the disks, so that all nodes use the same
// values. The disk format allows only whole seconds.
type Timeouts struct {
	Watchdog time.Duration // time from the last feeding of the watchdog to the reset
	Allocate time.Duration // time to wait for a competing claim to a slot
	Loop     time.Duration // maximum time between two reads of a disk
	MsgWait  time.Duration // time from writing a poison pill until the node counts as fenced
}

// DefaultTimeouts returns the same default timeouts that sbd uses.
func DefaultTimeouts() Timeouts {
	return Timeouts{Watchdog: 5 * time.Second, Allocate: 2 * time.Second, Loop: time.Second, MsgWait: 10 * time.Second}
}

// Check returns an error if the timeouts are out of range. It also returns an error if msgwait is so short that a
// node could be considered fenced before its watchdog has fired.
func (t Timeouts) Check() error {
	switch {
	case t.Watchdog < 2*time.Second || t.Loop < time.Second || max(t.Watchdog, t.Allocate, t.Loop, t.MsgWait) > maxTimeout:
		return errors.New("the watchdog timeout must be at least 2s, the loop timeout must be at least 1s, " +
			"and all timeouts must be at most an hour")
	case t.MsgWait < t.Watchdog+2*time.Second:
		return fmt.Errorf("msgwait (%v) must exceed the watchdog timeout (%v) by at least 2s: make it twice as long", t.MsgWait, t.Watchdog)
	}
	return nil
}

// maxReadAge returns how long a node may keep feeding its watchdog after it last read its mailbox.
// The result is three quarters of (msgwait - watchdog timeout). The remaining quarter is a safety
// margin, because the watchdog may fire late and clocks may drift.
func (t Timeouts) maxReadAge() time.Duration { return (t.MsgWait - t.Watchdog) * 3 / 4 }

// A Header describes a disk.
type Header struct {
	Timeouts
	Slots, SectorSize int
	Minor             byte // minor version; only versions 1 and later have a UUID
	UUID              [16]byte
}

// rawHeader is the on-disk layout of the header, in big-endian byte order.
type rawHeader struct {
	Magic                                         [8]byte
	Version, Slots                                byte
	_                                             [2]byte
	SectorSize, Watchdog, Allocate, Loop, MsgWait uint32
	Minor                                         byte
	UUID                                          [16]byte
}

// Size returns the number of bytes that the header and the given number of slots occupy.
func Size(slots, sectorSize int) int { return (1 + 2*slots) * sectorSize }

// Image returns the contents of a newly formatted disk.
func (h Header) Image() []byte {
	seconds := func(d time.Duration) uint32 { return uint32(d / time.Second) }
	b := make([]byte, Size(h.Slots, h.SectorSize))
	_, _ = binary.Encode(b, binary.BigEndian, rawHeader{ // the header always fits in a sector
		Magic: [8]byte([]byte(magic)), Version: version, Slots: byte(h.Slots), SectorSize: uint32(h.SectorSize),
		Watchdog: seconds(h.Watchdog), Allocate: seconds(h.Allocate), Loop: seconds(h.Loop), MsgWait: seconds(h.MsgWait),
		Minor: h.Minor, UUID: h.UUID,
	})
	return b
}

// A Slot is a node's entry on a disk, including its mailbox.
type Slot struct {
	Used    bool
	Node    string
	Message Message
	From    string
	// stamp is a number that distinguishes otherwise identical messages. The sbd program
	// always writes 0 there.
	stamp uint64
	// addressee is the node that owned the slot when the message was sent. It is empty if the sbd program or
	// an older release wrote the message.
	addressee string
}

// isMisdirected reports whether the message in the slot is addressed to a node that no longer
// owns the slot. That can happen if a sender's write stalls, and completes only after the disk
// has been reformatted and the slot has been given to another node.
func (s Slot) isMisdirected() bool {
	return s.addressee != "" && !strings.EqualFold(s.addressee, s.Node)
}

// maxStampSpread is an upper bound on the difference between two stamps (message numbers) from
// the same [Sender]. A Sender increments the stamp for each message, and writes far fewer
// messages than this bound.
const maxStampSpread = 1 << 20

// isSameDelivery reports whether one [Sender] wrote both messages. A Sender numbers its messages consecutively, starting
// from a random stamp.
func (s Slot) isSameDelivery(other Slot) bool {
	return s.stamp != 0 && other.stamp != 0 && s.From == other.From && min(s.stamp-other.stamp, other.stamp-s.stamp) < maxStampSpread
}

// A Table holds the header and the slots that were read from an SBD disk.
type Table struct {
	Header Header
	Slots  []Slot
}

// Parse parses the beginning of a disk. The sector size must be at least 512 bytes.
func Parse(b []byte, sectorSize int) (Table, error) {
	var raw rawHeader
	_, err := binary.Decode(b, binary.BigEndian, &raw)
	switch {
	case err != nil || string(raw.Magic[:]) != magic:
		return Table{}, ErrNoHeader
	case raw.Version != version:
		return Table{}, fmt.Errorf("unsupported SBD header version %d (expected %d)", raw.Version, version)
	case int64(raw.SectorSize) != int64(sectorSize):
		return Table{}, fmt.Errorf("the disk was formatted with sectors of %d bytes "+
			"but has %d-byte sectors on this node; format it again", raw.SectorSize, sectorSize)
	}
	seconds := func(n uint32) time.Duration { return time.Duration(n) * time.Second }
	t := Table{Header: Header{
		Timeouts: Timeouts{seconds(raw.Watchdog), seconds(raw.Allocate), seconds(raw.Loop), seconds(raw.MsgWait)},
		Slots:    int(raw.Slots), SectorSize: sectorSize, Minor: raw.Minor, UUID: raw.UUID,
	}}
	for i := 0; i < t.Header.Slots && Size(i+1, sectorSize) <= len(b); i++ {
		name := b[Size(i, sectorSize):]
		box := name[sectorSize:]
		t.Slots = append(t.Slots, Slot{
			Used:    name[0] != 0,
			Node:    parseName(name[1:]),
			Message: Message(box[0]),
			From:    parseName(box[1:]),
			stamp:   binary.BigEndian.Uint64(box[stampOffset:]),

			addressee: parseName(box[addresseeOffset:]),
		})
	}
	return t, nil
}

func parseName(field []byte) string {
	name, _, _ := bytes.Cut(field[:maxName], []byte{0})
	return string(name)
}

// CheckName returns an error if node is not a valid slot name.
func CheckName(node string) error {
	if node == "" || len(node) > maxName || strings.ContainsFunc(node, func(r rune) bool { return r <= ' ' }) {
		return fmt.Errorf("invalid SBD slot name %q: it must be 1 to %d bytes long and contain no spaces", node, maxName)
	}
	return nil
}

// Find returns the index of a node's slot, or -1 if the node has none.
func (t Table) Find(node string) int {
	return slices.IndexFunc(t.Slots, func(s Slot) bool { return s.Used && strings.EqualFold(s.Node, node) })
}

// FindFreed returns the index of a slot that a node has freed with [Table.Free], or -1 if there is none.
func (t Table) FindFreed(node string) int {
	return slices.IndexFunc(t.Slots, func(s Slot) bool { return !s.Used && strings.EqualFold(s.Node, node) })
}

// A Write is data to write to a disk. Data consists of whole sectors, and Offset is in
// bytes from the start of the header.
type Write struct {
	Offset int
	Data   []byte
}

// Claim returns a disk write that assigns a free slot to a node and clears the slot's mailbox. Claim prefers a
// slot that the same node has freed earlier. Failing that, it takes a free slot that contains no node name. Only
// as a last resort does it take a slot that another node has freed.
func (t Table) Claim(node string) (*Write, error) {
	free := t.FindFreed(node)
	if free < 0 {
		free = slices.IndexFunc(t.Slots, func(s Slot) bool { return !s.Used && s.Node == "" })
	}
	if free < 0 {
		free = slices.IndexFunc(t.Slots, func(s Slot) bool { return !s.Used })
	}
	if free < 0 {
		return nil, fmt.Errorf("all %d slots on the SBD disk are taken; format the disk again to free the slots of former nodes",
			len(t.Slots))
	}
	w := &Write{Size(free, t.Header.SectorSize), make([]byte, 2*t.Header.SectorSize)}
	w.Data[0] = 1
	copy(w.Data[1:1+maxName], node)
	return w, nil
}

// Free returns a disk write that frees the slot with the given index. The node's name stays in the slot, as a sign
// that the node might be running without watching this disk. Older Quorate releases and the sbd program ignore the
// name in a free slot.
func (t Table) Free(slot int) *Write {
	w := &Write{Size(slot, t.Header.SectorSize), make([]byte, t.Header.SectorSize)}
	copy(w.Data[1:1+maxName], t.Slots[slot].Node)
	return w
}

func (t Table) messageWrite(slot int, m Message, from string, stamp uint64) *Write {
	size := t.Header.SectorSize
	w := &Write{Size(slot, size) + size, make([]byte, size)}
	w.Data[0] = byte(m)
	copy(w.Data[1:1+maxName], from)
	binary.BigEndian.PutUint64(w.Data[stampOffset:], stamp)
	if m.Pill() {
		copy(w.Data[addresseeOffset:addresseeOffset+maxName], t.Slots[slot].Node)
	}
	return w
}

// A Reading holds the data that was read from one disk during a search for one node's slot. It contains the disk's
// slots up to and including the node's slot. If the node has no slot, it contains all slots. If the caller responds to
// a Reading with a write, the disk is not read again until the write has finished.
type Reading struct {
	Table
	Disk         int // index in the list of devices
	Began, Ended time.Duration
	Err          error // error from reading the disk, or from the write before that read
}

// Majority returns the number of disks on which a message must be delivered.
func Majority(disks int) int { return disks/2 + 1 }
