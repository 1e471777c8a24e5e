// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package auth

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

// A Kind is the type of a packet's content. It is in the cleartext header, which is
// authenticated.
type Kind uint8

// The kinds of packets.
const (
	Data  Kind = 1 // a ring protocol packet
	Token Kind = 2 // a ring protocol token
	Beat  Kind = 3 // a heartbeat
	Hello Kind = 4 // a handshake message; accepted even if the sender's boot ID is unverified
	Part  Kind = 5 // a fragment of a packet that exceeds the path MTU
)

// Layout of the cleartext header, little-endian:
//
//	0 magic u16 · 2 version u8 · 3 kind u8 · 4 cluster u64 · 12 from u32 ·
//	16 to u32 · 20 counter u64 · 28 boot [16]
//
// The header has its own format version, which is independent of the protocol version and should never change. Nodes
// must be able to read headers, and hello packets, before they have negotiated a protocol version.
const (
	headerLen = 44
	tagLen    = 16
	magic     = 0x5271
	version   = 1

	// Overhead is the number of bytes that encryption and authentication add to a packet.
	Overhead = headerLen + tagLen
)

// Limits on the memory and work spent on other nodes.
const (
	maxPeers      = 384
	derivePerSec  = 64 // the most keys that may be derived for one peer in one second
	maxPacketSize = 1<<16 - 1
)

// A Config identifies this node and the senders that it accepts.
type Config struct {
	Self messaging.NodeID
	Key  Key
	Rand io.Reader
	// The Known function reports whether a node may send packets from the source address src. If the function is
	// nil, the Guard accepts packets from any node and any address. The limit of maxPeers nodes applies in either
	// case.
	Known func(from messaging.NodeID, src netip.Addr) bool
	// The Speaks field is the range of protocol versions that this node advertises during the handshake. The zero
	// value selects the versions that this release supports.
	Speaks protocol.Range
}

// A Guard encrypts (seals) and decrypts (opens) packets for one node, from the start of the node's daemon until the
// daemon exits. It is safe for concurrent use.
type Guard struct {
	cfg  Config
	boot BootID

	sealMu  sync.Mutex
	counter uint64      // guarded by sealMu
	sealer  cipher.AEAD // guarded by sealMu
	sendKey Key         // guarded by sealMu; the key that sealer is derived from

	mu      sync.Mutex
	keys    []Key                      // guarded by mu; the keys accepted from peers (see rotate.go)
	peers   map[messaging.NodeID]*peer // guarded by mu
	refused map[Reason]uint64          // guarded by mu
}

// A peer is a guard's state for one other node.
type peer struct {
	proven    *session
	unproven  *session // the session of the latest hello that carried an unverified boot ID
	challenge [challengeLen]byte
	echo      [challengeLen]byte // the latest challenge received from the peer
	derived   int                // number of keys derived in the current one-second window
	second    time.Duration      // start of the current one-second window
}

// A session is the receiver's state for one sender. A new session begins each time the sender's
// daemon starts.
type session struct {
	boot  BootID
	win   window
	slots [maxKeys]slot
	epoch uint32
	// versions holds the protocol versions from the sender's latest hello packet. The incompatible
	// field is true if this node supports none of those versions.
	versions     protocol.Range
	incompatible bool
}

// A slot is an entry in a session's cipher cache. The cache has one slot per cluster key, and
// the slot holds the decryption ciphers that are derived from that key.
type slot struct {
	cluster uint64
	aeads   [2]cipher.AEAD // for the current and the next epoch
}

// slotFor returns the entry of the session's cipher cache that belongs to the given cluster key. If the key has no
// entry yet, the method reuses the entry of a key that the Guard no longer accepts.
func (s *session) slotFor(cluster uint64, keys []Key) *slot {
	var free *slot
	for i := range s.slots {
		t := &s.slots[i]
		if t.cluster == cluster {
			return t
		}
		if !slices.ContainsFunc(keys, func(k Key) bool { return k.cluster == t.cluster }) {
			free = t
		}
	}
	if free != nil {
		*free = slot{cluster: cluster}
	}
	return free
}

// A Refusal is the error for a rejected packet.
type Refusal struct {
	Reason  Reason
	From    messaging.NodeID // the sender claimed in the header, or 0 if unknown
	Cluster uint64           // the header's cluster ID, if Reason is OtherCluster
}

// Error implements the error interface.
func (r *Refusal) Error() string {
	return fmt.Sprintf("auth: packet refused: %s", r.Reason)
}

// A Reason classifies a refusal. It is used as a metric label.
type Reason string

// The reasons for rejecting a packet.
const (
	Malformed    Reason = "malformed"
	BadVersion   Reason = "version"
	OtherCluster Reason = "other_cluster" // wrong key or cluster name
	NotForUs     Reason = "not_for_us"
	OwnPacket    Reason = "own_packet"
	OwnID        Reason = "duplicate_node_id" // another machine uses our node ID
	UnknownNode  Reason = "unknown_node"      // sender or its address is not listed
	WrongLink    Reason = "wrong_link"        // the source address belongs to another link of the sender
	Replay       Reason = "replay"
	BadSeal      Reason = "bad_seal"
	UnknownBoot  Reason = "unknown_boot" // the sender has not answered a challenge yet
	NoProtocol   Reason = "protocol"     // no protocol version in common
	RateLimited  Reason = "rate_limited"
)

// Reasons lists all reasons, for metrics.
var Reasons = []Reason{
	Malformed, BadVersion, OtherCluster, NotForUs, OwnPacket, OwnID, UnknownNode, WrongLink, Replay,
	BadSeal, UnknownBoot, NoProtocol, RateLimited,
}

// NewGuard creates a Guard with a random boot ID.
func NewGuard(cfg Config) (*Guard, error) {
	if cfg.Self == 0 || cfg.Rand == nil || len(cfg.Key.root) == 0 {
		return nil, errors.New("auth: the configuration must have a node ID, a key and a source of randomness")
	}
	if !cfg.Speaks.Valid() {
		cfg.Speaks = protocol.Spoken()
	}
	sends, accepts := cfg.Key.clone(), cfg.Key.clone()
	cfg.Key = Key{} // keep only the clones of the key, which are wiped after use
	g := &Guard{cfg: cfg, sendKey: sends, keys: []Key{accepts}, peers: map[messaging.NodeID]*peer{}, refused: map[Reason]uint64{}}
	if _, err := io.ReadFull(cfg.Rand, g.boot[:]); err != nil {
		return nil, fmt.Errorf("auth: generate a boot ID: %w", err)
	}
	return g, g.nextEpochLocked(0)
}

// Boot returns the Guard's boot ID, a random value that changes each time the daemon starts.
func (g *Guard) Boot() BootID { return g.boot }

func (g *Guard) nextEpochLocked(epoch uint32) (err error) {
	g.sealer, err = newAEAD(g.sendKey, g.cfg.Self, g.boot, epoch)
	return err
}

func newAEAD(k Key, from messaging.NodeID, boot BootID, epoch uint32) (cipher.AEAD, error) {
	key, err := k.deriveSessionKey(from, boot, epoch)
	if err != nil {
		return nil, fmt.Errorf("auth: derive a key: %w", err)
	}
	block, err := aes.NewCipher(key)
	clear(key)
	if err != nil {
		return nil, fmt.Errorf("auth: %w", err)
	}
	return cipher.NewGCM(block)
}

// Seal encrypts a packet and appends the result to dst. If the destination node is 0, the
// packet is addressed to all nodes.
func (g *Guard) Seal(dst []byte, kind Kind, to messaging.NodeID, plain []byte) ([]byte, error) {
	g.sealMu.Lock()
	defer g.sealMu.Unlock()
	g.counter++
	if g.counter>>32 != (g.counter-1)>>32 {
		if err := g.nextEpochLocked(uint32(g.counter >> 32)); err != nil {
			return nil, err
		}
	}
	at := len(dst)
	dst = binary.LittleEndian.AppendUint16(dst, magic)
	dst = append(dst, version, byte(kind))
	dst = binary.LittleEndian.AppendUint64(dst, g.sendKey.cluster)
	dst = binary.LittleEndian.AppendUint32(dst, uint32(g.cfg.Self))
	dst = binary.LittleEndian.AppendUint32(dst, uint32(to))
	dst = binary.LittleEndian.AppendUint64(dst, g.counter)
	dst = append(dst, g.boot[:]...)
	nonce := nonceOf(g.counter)
	return g.sealer.Seal(dst, nonce[:], plain, dst[at:at+headerLen]), nil
}

func nonceOf(counter uint64) (n [12]byte) {
	binary.LittleEndian.PutUint64(n[4:], counter)
	return n
}

// A header is the cleartext part of a packet.
type header struct {
	kind     Kind
	from, to messaging.NodeID
	counter  uint64
	boot     BootID
	cluster  uint64
	key      *Key
}

// Opened is a packet that passed all checks.
type Opened struct {
	From  messaging.NodeID
	Kind  Kind
	Plain []byte
	// Proven is true if the handshake has verified the sender's boot ID. The packet then cannot be a replay, so it
	// proves that the sender is alive. Proven is false for a hello whose sender has not completed the handshake.
	Proven bool
	// Believed is true if the peer accepts this node's packets. The peer starts to accept them
	// once it has verified this node's boot ID, and it confirms the verification in its hello
	// packets.
	Believed bool
	// NewBoot is true if this packet completed the handshake for a new boot ID. The peer has then
	// either restarted or made contact for the first time.
	NewBoot bool
	// Reply is true if the peer is waiting for a hello from us.
	Reply bool
}

// Open verifies and decrypts a packet, and appends the plaintext to dst. The now argument
// is the monotonic time. Any error is a *[Refusal].
func (g *Guard) Open(dst []byte, now time.Duration, src netip.Addr, packet []byte) (Opened, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	h, reason := g.checkHeader(src, packet)
	if reason != "" {
		err := g.refuseLocked(reason, h.from)
		if reason == OtherCluster {
			err.Cluster = h.cluster
		}
		return Opened{}, err
	}
	p, reason := g.peerLocked(h.from)
	if reason != "" {
		return Opened{}, g.refuseLocked(reason, h.from)
	}
	s, reason := g.sessionLocked(p, h)
	if reason != "" {
		return Opened{Reply: reason == UnknownBoot}, g.refuseLocked(reason, h.from)
	}
	if !s.win.isFresh(h.counter) {
		return Opened{}, g.refuseLocked(Replay, h.from)
	}
	plain, reason := g.unseal(dst, p, s, h, packet, now)
	if reason != "" {
		return Opened{}, g.refuseLocked(reason, h.from)
	}
	s.win.mark(h.counter)
	out := Opened{From: h.from, Kind: h.kind, Plain: plain}
	if h.kind == Hello {
		if len(plain) < helloLen {
			return Opened{}, g.refuseLocked(Malformed, h.from)
		}
		hi := parseHello(plain)
		out.Believed = hi.verifiedBoot == g.boot
		out.NewBoot, out.Reply = g.handleHelloLocked(p, s, hi)
	}
	out.Proven = s == p.proven
	if out.Proven && s.incompatible {
		return Opened{Reply: out.Reply}, g.refuseLocked(NoProtocol, h.from)
	}
	return out, nil
}

func (g *Guard) checkHeader(src netip.Addr, b []byte) (h header, reason Reason) {
	if len(b) < Overhead || len(b) > maxPacketSize || binary.LittleEndian.Uint16(b) != magic {
		return h, Malformed
	}
	if b[2] != version {
		return h, BadVersion
	}
	h.kind = Kind(b[3])
	h.from = messaging.NodeID(binary.LittleEndian.Uint32(b[12:]))
	h.to = messaging.NodeID(binary.LittleEndian.Uint32(b[16:]))
	h.counter = binary.LittleEndian.Uint64(b[20:])
	copy(h.boot[:], b[28:headerLen])
	h.cluster = binary.LittleEndian.Uint64(b[4:])
	for i := range g.keys {
		if g.keys[i].cluster == h.cluster {
			h.key = &g.keys[i]
		}
	}
	switch {
	case h.key == nil:
		return h, OtherCluster
	case h.kind < Data || h.kind > Part || h.from == 0:
		return h, Malformed
	case h.from == g.cfg.Self && subtle.ConstantTimeCompare(h.boot[:], g.boot[:]) == 1:
		return h, OwnPacket
	case h.from == g.cfg.Self:
		return h, OwnID
	case h.to != 0 && h.to != g.cfg.Self:
		return h, NotForUs
	case g.cfg.Known != nil && !g.cfg.Known(h.from, src):
		return h, UnknownNode
	}
	return h, ""
}

func (g *Guard) peerLocked(id messaging.NodeID) (*peer, Reason) {
	if p := g.peers[id]; p != nil {
		return p, ""
	}
	if len(g.peers) >= maxPeers {
		return nil, UnknownNode
	}
	p := &peer{}
	if _, err := io.ReadFull(g.cfg.Rand, p.challenge[:]); err != nil {
		return nil, RateLimited
	}
	g.peers[id] = p
	return p, ""
}

// sessionLocked finds the session that a packet belongs to. For a hello with an unknown
// boot ID, it starts a new, unverified session.
func (g *Guard) sessionLocked(p *peer, h header) (*session, Reason) {
	if p.proven != nil && p.proven.boot == h.boot {
		return p.proven, ""
	}
	if h.kind != Hello {
		return nil, UnknownBoot
	}
	if p.unproven != nil && p.unproven.boot == h.boot {
		return p.unproven, ""
	}
	// Do not store the new session yet. It is stored after the packet has been
	// authenticated, so that a forged packet cannot displace a genuine session.
	return &session{boot: h.boot}, ""
}

func (g *Guard) unseal(dst []byte, p *peer, s *session, h header, packet []byte, now time.Duration) ([]byte, Reason) {
	aead, reason := g.cipherFor(p, s, h, now)
	if reason != "" {
		return nil, reason
	}
	nonce := nonceOf(h.counter)
	plain, err := aead.Open(dst, nonce[:], packet[headerLen:], packet[:headerLen])
	if err != nil {
		return nil, BadSeal
	}
	if epoch := uint32(h.counter >> 32); epoch == s.epoch+1 {
		for i := range s.slots {
			s.slots[i].aeads = [2]cipher.AEAD{s.slots[i].aeads[1], nil}
		}
		s.epoch = epoch
	}
	return plain[len(dst):], ""
}

// cipherFor returns the cipher that decrypts a packet. The cipher depends on the key epoch,
// which is the upper 32 bits of the packet counter. A session's first packet may have any
// epoch. Later packets must have the current epoch or the next epoch.
//
// Key derivation is rate limited, because even a forged packet can trigger it. The key has to be derived before the
// packet can be authenticated.
func (g *Guard) cipherFor(p *peer, s *session, h header, now time.Duration) (cipher.AEAD, Reason) {
	epoch := uint32(h.counter >> 32)
	if s.win.top == 0 { // no packet of this session has been opened yet
		s.epoch = epoch
	}
	i := epoch - s.epoch
	if i > 1 {
		return nil, Replay
	}
	t := s.slotFor(h.cluster, g.keys)
	if t == nil {
		return nil, OtherCluster
	}
	if t.aeads[i] != nil {
		return t.aeads[i], ""
	}
	if now-p.second >= time.Second {
		p.second, p.derived = now, 0
	}
	if p.derived >= derivePerSec {
		return nil, RateLimited
	}
	p.derived++
	a, err := newAEAD(*h.key, h.from, s.boot, epoch)
	if err != nil {
		return nil, BadSeal
	}
	t.aeads[i] = a
	return a, ""
}
