// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cmap

import (
	"fmt"
	"strconv"

	"github.com/quorate/quorate/messaging"
)

// An Observer receives the old and the new value of a key. The old value of an added key, and the new value of a
// deleted key, is the zero entry. An observer runs under the lock of whoever made the change, so it must return at
// once and must not use the map.
type Observer func(old, current messaging.CmapEntry)

// Observe calls f for each later change, in order, until stop is called.
func (m *Map) Observe(f Observer) (stop func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.observers[&f] = true
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.observers, &f)
	}
}

func (m *Map) tellObserversLocked(old, current messaging.CmapEntry) {
	for f := range m.observers {
		(*f)(old, current)
	}
}

// Adjust atomically adds step to an integer key. The value wraps around at the limits of its type.
func (m *Map) Adjust(key string, step int32) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	e, ok := m.entries[key]
	if !ok {
		return fmt.Errorf("%w: %s", messaging.ErrNoKey, key)
	}
	bits, err := strconv.Atoi(e.Type[1:])
	if err != nil {
		return fmt.Errorf("%w: key %s has the type %s, which is not an integer type", ErrType, key, e.Type)
	}
	// The stored value is valid for its type, so parsing cannot fail.
	if unused := 64 - bits; e.Type[0] == 'u' {
		n, _ := strconv.ParseUint(e.Value, 10, 64)
		e.Value = strconv.FormatUint((n+uint64(step))<<unused>>unused, 10)
	} else {
		n, _ := strconv.ParseInt(e.Value, 10, 64)
		e.Value = strconv.FormatInt((n+int64(step))<<unused>>unused, 10)
	}
	return m.setLocked(e)
}
