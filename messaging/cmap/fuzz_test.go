// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cmap

import (
	"errors"
	"testing"

	"github.com/quorate/quorate/messaging"
)

// FuzzSet checks that an entry is either stored unchanged or rejected with an error and
// not stored.
func FuzzSet(f *testing.F) {
	f.Add("totem.token", "u32", "1000")
	f.Add("a-b/c:d_e", "bin", "00ff")
	f.Add("runtime.x", "dbl", "-1e3")
	f.Add("nodelist.node.0.name", "str", "\x00")
	f.Fuzz(func(t *testing.T, key, typ, value string) {
		m, e := New(), messaging.CmapEntry{Key: key, Type: typ, Value: value}
		err := m.Set(e)
		got, there := m.Get(key)
		if there != (err == nil) || there && got != e || err != nil && !errors.Is(err, messaging.ErrInvalid) {
			t.Fatalf("%+v: %v, then %+v", e, err, got)
		}
	})
}
