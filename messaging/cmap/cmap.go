// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cmap

import (
	"encoding/hex"
	"fmt"
	"sort"
	"strconv"
	"strings"
	"sync"

	"github.com/quorate/quorate/messaging"
)

// Limits on the length of a key, as in corosync.
const (
	MinKeyLen = 3
	MaxKeyLen = 255
)

// maxEntries limits the number of keys in one map.
const maxEntries = 1 << 16

// Errors of the map.
var (
	// ErrKey indicates that a key is too short or too long, or contains an invalid
	// character.
	ErrKey = fmt.Errorf("%w: bad cmap key name", messaging.ErrInvalid)
	// ErrType indicates that a type is unknown or that a value is invalid for its type.
	ErrType = fmt.Errorf("%w: the cmap type is unknown or the value does not match it", messaging.ErrInvalid)
	// ErrFull indicates that the map has reached its limit of keys or watches.
	ErrFull = fmt.Errorf("%w: too many keys in cmap", messaging.ErrInvalid)
)

// A Map is a set of typed keys. The zero value is not usable; call [New].
type Map struct {
	mu        sync.RWMutex
	entries   map[string]messaging.CmapEntry // guarded by mu
	watches   []*Watch                       // guarded by mu
	observers map[*Observer]bool             // guarded by mu
}

// New returns an empty map.
func New() *Map {
	return &Map{entries: map[string]messaging.CmapEntry{}, observers: map[*Observer]bool{}}
}

// Set stores an entry, replacing any entry with the same key, even one of another type.
func (m *Map) Set(e messaging.CmapEntry) error {
	if err := check(e); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.setLocked(e)
}

func check(e messaging.CmapEntry) error {
	if err := CheckKey(e.Key); err != nil {
		return err
	}
	if err := CheckValue(e.Type, e.Value); err != nil {
		return fmt.Errorf("%w: key %s", err, e.Key)
	}
	return nil
}

func (m *Map) setLocked(e messaging.CmapEntry) error {
	old, there := m.entries[e.Key]
	switch {
	case !there && len(m.entries) >= maxEntries:
		return ErrFull
	case old == e:
		return nil
	}
	m.entries[e.Key] = e
	ev := messaging.CmapAdded
	if there {
		ev = messaging.CmapModified
	}
	m.notifyLocked(ev, e)
	m.tellObserversLocked(old, e)
	return nil
}

func (m *Map) deleteLocked(key string) {
	if e, ok := m.entries[key]; ok {
		delete(m.entries, key)
		m.notifyLocked(messaging.CmapDeleted, e)
		m.tellObserversLocked(e, messaging.CmapEntry{})
	}
}

// SetAll stores several entries. It stops at the first error.
func (m *Map) SetAll(es []messaging.CmapEntry) error {
	for _, e := range es {
		if err := m.Set(e); err != nil {
			return err
		}
	}
	return nil
}

// Get returns one key.
func (m *Map) Get(key string) (messaging.CmapEntry, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	e, ok := m.entries[key]
	return e, ok
}

// Prefix returns all keys that begin with prefix, sorted by key.
func (m *Map) Prefix(prefix string) []messaging.CmapEntry {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.prefixLocked(prefix)
}

func (m *Map) prefixLocked(prefix string) []messaging.CmapEntry {
	var out []messaging.CmapEntry
	for k, e := range m.entries {
		if strings.HasPrefix(k, prefix) {
			out = append(out, e)
		}
	}
	sort.Slice(out, func(i, j int) bool { return out[i].Key < out[j].Key })
	return out
}

// Delete removes one key and reports whether it existed.
func (m *Map) Delete(key string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, ok := m.entries[key]
	m.deleteLocked(key)
	return ok
}

// DeletePrefix removes all keys that begin with prefix and returns their number.
func (m *Map) DeletePrefix(prefix string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	gone := m.prefixLocked(prefix)
	for _, e := range gone {
		m.deleteLocked(e.Key)
	}
	return len(gone)
}

// CheckKey returns an error if key is not a valid key.
func CheckKey(key string) error {
	if len(key) < MinKeyLen || len(key) > MaxKeyLen {
		return fmt.Errorf("%w: key %q has %d characters, but must have between %d and %d", ErrKey, key, len(key), MinKeyLen, MaxKeyLen)
	}
	for _, r := range key {
		ok := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("._-/:", r)
		if !ok {
			return fmt.Errorf("%w: %q contains the invalid character %q", ErrKey, key, r)
		}
	}
	return nil
}

// CheckValue returns an error if value is not valid for the type.
func CheckValue(typ, value string) error {
	var err error
	switch typ {
	case "str":
	case "bin":
		_, err = hex.DecodeString(value)
	case "u8", "u16", "u32", "u64":
		bits, _ := strconv.Atoi(typ[1:])
		_, err = strconv.ParseUint(value, 10, bits)
	case "i8", "i16", "i32", "i64":
		bits, _ := strconv.Atoi(typ[1:])
		_, err = strconv.ParseInt(value, 10, bits)
	case "flt":
		_, err = strconv.ParseFloat(value, 32)
	case "dbl":
		_, err = strconv.ParseFloat(value, 64)
	default:
		return fmt.Errorf("%w: unknown type %q", ErrType, typ)
	}
	if err != nil {
		return fmt.Errorf("%w: %q is not a valid %s", ErrType, value, typ)
	}
	return nil
}

// Str returns an entry of type str.
func Str(key, value string) messaging.CmapEntry {
	return messaging.CmapEntry{Key: key, Type: "str", Value: value}
}

// Uint returns an entry of the unsigned type with the given width in bits.
func Uint(key string, bits int, value uint64) messaging.CmapEntry {
	return messaging.CmapEntry{Key: key, Type: "u" + strconv.Itoa(bits), Value: strconv.FormatUint(value, 10)}
}
