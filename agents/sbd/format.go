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

// A disk has a sector for its header, and two for each slot: the node's name and its mailbox.
const (
	// MaxSlots is the number of slots of a new disk, and the most that a header can name.
	MaxSlots = 255

	magic   = "SBD_SBD_"
	version = 2
	maxName = 63
	// stampAt is where a mailbox has its stamp, behind all that sbd reads.
	stampAt    = 72
	maxTimeout = time.Hour
)

// ErrNoHeader says that a disk was never formatted, or was wiped.
var ErrNoHeader = errors.New("it has no SBD header: format it with quorate sbd create")

// A Message is what a mailbox holds.
type Message byte

// The messages, by their numbers on the disk.
const (
	Clear Message = iota
	Test
	Reset
	Off
	Exit
	Crashdump
)

var messageNames = []string{"clear", "test", "reset", "off", "exit", "crashdump"}

// ParseMessage returns the message of a name.
func ParseMessage(name string) (Message, bool) {
	i := slices.Index(messageNames, name)
	return Message(max(i, 0)), i >= 0
}

// String returns sbd's name of the message.
func (m Message) String() string {
	if int(m) >= len(messageNames) {
		return "undefined"
	}
	return messageNames[m]
}

// Pill reports whether the message ends the node that reads it.
func (m Message) Pill() bool { return m == Reset || m == Off || m == Crashdump }

// Timeouts are kept on the disks, in whole seconds, so that all nodes have the same.
type Timeouts struct {
	Watchdog time.Duration // from the last feeding to the reset
	Allocate time.Duration // for a rival's claim to a slot to show
	Loop     time.Duration // between two readings, at most
	MsgWait  time.Duration // from a pill to when its node counts as fenced
}

// DefaultTimeouts returns those of sbd.
func DefaultTimeouts() Timeouts {
	return Timeouts{Watchdog: 5 * time.Second, Allocate: 2 * time.Second, Loop: time.Second, MsgWait: 10 * time.Second}
}

// Check returns an error for timeouts with which a node could outlive its fencing.
func (t Timeouts) Check() error {
	switch {
	case t.Watchdog < 2*time.Second || t.Loop < time.Second || max(t.Watchdog, t.Allocate, t.Loop, t.MsgWait) > maxTimeout:
		return errors.New("the watchdog timeout must be at least 2s, loop at least 1s, and no timeout more than an hour")
	case t.MsgWait < t.Watchdog+2*time.Second:
		return fmt.Errorf("msgwait (%v) must exceed the watchdog timeout (%v) by at least 2s: make it twice as long", t.MsgWait, t.Watchdog)
	}
	return nil
}

// fresh is how long a reading justifies feeding. The last quarter is left for a watchdog
// that fires late and for clocks of different rates.
func (t Timeouts) fresh() time.Duration { return (t.MsgWait - t.Watchdog) * 3 / 4 }

// A Header describes a disk.
type Header struct {
	Timeouts
	Slots, SectorSize int
	Minor             byte // of the version; from 1 on there is a UUID
	UUID              [16]byte
}

// rawHeader is the header as it is stored, most significant byte first.
type rawHeader struct {
	Magic                                         [8]byte
	Version, Slots                                byte
	_                                             [2]byte
	SectorSize, Watchdog, Allocate, Loop, MsgWait uint32
	Minor                                         byte
	UUID                                          [16]byte
}

// Size returns the bytes that a header and so many slots take.
func Size(slots, sectorSize int) int { return (1 + 2*slots) * sectorSize }

// Image returns the contents of a new disk.
func (h Header) Image() []byte {
	seconds := func(d time.Duration) uint32 { return uint32(d / time.Second) }
	b := make([]byte, Size(h.Slots, h.SectorSize))
	_, _ = binary.Encode(b, binary.BigEndian, rawHeader{ // it fits into any sector
		Magic: [8]byte([]byte(magic)), Version: version, Slots: byte(h.Slots), SectorSize: uint32(h.SectorSize),
		Watchdog: seconds(h.Watchdog), Allocate: seconds(h.Allocate), Loop: seconds(h.Loop), MsgWait: seconds(h.MsgWait),
		Minor: h.Minor, UUID: h.UUID,
	})
	return b
}

// A Slot is a node's place on a disk.
type Slot struct {
	Used    bool
	Node    string
	Message Message
	From    string
	// stamp tells one of our messages from another that says the same. sbd leaves it 0.
	stamp uint64
}

// A Table is the contents of a disk, as far as they were read.
type Table struct {
	Header Header
	Slots  []Slot
}

// Parse reads the beginning of a disk whose sectors have that size, 512 bytes or more.
func Parse(b []byte, sectorSize int) (Table, error) {
	var raw rawHeader
	_, err := binary.Decode(b, binary.BigEndian, &raw)
	switch {
	case err != nil || string(raw.Magic[:]) != magic:
		return Table{}, ErrNoHeader
	case raw.Version != version:
		return Table{}, fmt.Errorf("its SBD header has version %d, not %d", raw.Version, version)
	case int64(raw.SectorSize) != int64(sectorSize):
		return Table{}, fmt.Errorf("it was formatted with sectors of %d bytes, and has %d here: format it again", raw.SectorSize, sectorSize)
	}
	seconds := func(n uint32) time.Duration { return time.Duration(n) * time.Second }
	t := Table{Header: Header{
		Timeouts: Timeouts{seconds(raw.Watchdog), seconds(raw.Allocate), seconds(raw.Loop), seconds(raw.MsgWait)},
		Slots:    int(raw.Slots), SectorSize: sectorSize, Minor: raw.Minor, UUID: raw.UUID,
	}}
	for i := 0; i < t.Header.Slots && Size(i+1, sectorSize) <= len(b); i++ {
		name := b[Size(i, sectorSize):]
		box := name[sectorSize:]
		t.Slots = append(t.Slots, Slot{name[0] != 0, nameIn(name), Message(box[0]), nameIn(box), binary.BigEndian.Uint64(box[stampAt:])})
	}
	return t, nil
}

func nameIn(sector []byte) string {
	name, _, _ := bytes.Cut(sector[1:1+maxName], []byte{0})
	return string(name)
}

// CheckName returns an error for a name that no slot can have.
func CheckName(node string) error {
	if node == "" || len(node) > maxName || strings.ContainsFunc(node, func(r rune) bool { return r <= ' ' }) {
		return fmt.Errorf("%q cannot name an SBD slot: that takes 1 to %d bytes and no spaces", node, maxName)
	}
	return nil
}

// Find returns the number of a node's slot, or -1.
func (t Table) Find(node string) int {
	return slices.IndexFunc(t.Slots, func(s Slot) bool { return s.Used && strings.EqualFold(s.Node, node) })
}

// A Write is whole sectors, and their distance from the header's beginning in bytes.
type Write struct {
	Offset int
	Data   []byte
}

// Claim returns the write that gives a node the first free slot, with an empty mailbox.
func (t Table) Claim(node string) (*Write, error) {
	free := slices.IndexFunc(t.Slots, func(s Slot) bool { return !s.Used })
	if free < 0 {
		return nil, fmt.Errorf("all of its %d slots are taken: format it again", len(t.Slots))
	}
	w := &Write{Size(free, t.Header.SectorSize), make([]byte, 2*t.Header.SectorSize)}
	w.Data[0] = 1
	copy(w.Data[1:1+maxName], node)
	return w, nil
}

func (t Table) post(slot int, m Message, from string, stamp uint64) *Write {
	size := t.Header.SectorSize
	w := &Write{Size(slot, size) + size, make([]byte, size)}
	w.Data[0] = byte(m)
	copy(w.Data[1:1+maxName], from)
	binary.BigEndian.PutUint64(w.Data[stampAt:], stamp)
	return w
}

// A Reading is one look at one disk: up to the slot of the node in question, or all of it
// if that has none. A disk's next reading begins after the write that this one led to.
type Reading struct {
	Table
	Disk         int // its place in the list of devices
	Began, Ended time.Duration
	Err          error // of this reading, or of the write before it
}

// Majority returns how many of so many disks must carry a message.
func Majority(disks int) int { return disks/2 + 1 }
