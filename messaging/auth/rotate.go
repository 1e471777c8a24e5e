// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package auth

import (
	"crypto/cipher"
	"slices"
)

// maxKeys is the number of keys that are accepted during a key rotation.
const maxKeys = 2

// Stage adds k to the keys that are accepted for incoming packets. Outgoing packets still use the
// current key. Any previously staged key is discarded. Stage is the first step of a key rotation.
// Once all nodes have staged the key, each may call [Guard.Switch].
func (g *Guard) Stage(k Key) {
	g.sealMu.Lock()
	present := g.sendKey.cluster
	g.sealMu.Unlock()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.dropLocked(func(old Key) bool { return old.cluster != present })
	if k.cluster != present {
		g.keys = append(g.keys, k.clone())
	}
}

// Uses reports whether k is the key that the guard encrypts with.
func (g *Guard) Uses(k Key) bool {
	g.sealMu.Lock()
	defer g.sealMu.Unlock()
	return g.sendKey.cluster == k.cluster
}

// Switch starts encrypting with the key k, and keeps accepting the previous key. The key
// must be the one passed to [Guard.Stage], or the current key.
func (g *Guard) Switch(k Key) error {
	g.sealMu.Lock()
	defer g.sealMu.Unlock()
	if g.sendKey.cluster == k.cluster {
		return nil
	}
	// Keep the packet counter running across the key change, so that each receiver can use one
	// replay window for both keys.
	k = k.clone()
	sealer, err := newAEAD(k, g.cfg.Self, g.boot, uint32(g.counter>>32))
	if err != nil {
		return err
	}
	clear(g.sendKey.root)
	g.sealer, g.sendKey = sealer, k
	return nil
}

// Retire stops accepting all keys except the one that is used for sending, and wipes them
// from memory.
func (g *Guard) Retire() {
	g.sealMu.Lock()
	present := g.sendKey.cluster
	g.sealMu.Unlock()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.dropLocked(func(old Key) bool { return old.cluster != present })
}

func (g *Guard) dropLocked(gone func(Key) bool) {
	g.keys = slices.DeleteFunc(g.keys, func(k Key) bool {
		if gone(k) {
			clear(k.root)
			return true
		}
		return false
	})
	for _, p := range g.peers {
		for _, s := range []*session{p.proven, p.unproven} {
			if s == nil {
				continue
			}
			for i := range s.slots {
				if !slices.ContainsFunc(g.keys, func(k Key) bool { return k.cluster == s.slots[i].cluster }) {
					s.slots[i].aeads = [2]cipher.AEAD{}
				}
			}
		}
	}
}

// Accepts returns the number of keys currently accepted, which is 2 during a key
// rotation.
func (g *Guard) Accepts() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.keys)
}
