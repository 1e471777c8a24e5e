// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// Limits of the Totem state machine.
const (
	// MaxBody is the maximum size of one submitted message.
	MaxBody = messaging.MaxMessage + 4096
	// MaxNodes is the maximum number of nodes in a ring.
	MaxNodes = wire.MaxNodes
	// maxUnreleased limits the number of packets retained per ring. It is a power of
	// two.
	maxUnreleased = 16384
	// minTimer is the lowest value allowed for most timers. minHold is the lowest value allowed for Config.Hold.
	minTimer = 30 * time.Millisecond
	minHold  = 14 * time.Millisecond
	// minMTU is the lowest value allowed for Config.MTU. During recovery, a packet is wrapped in another packet,
	// so the MTU must leave room for two headers and some payload.
	minMTU = 256
)

// Config holds the settings that an administrator can change, named as in corosync.conf.
// If a derived timer is left at zero, [New] computes it.
type Config struct {
	// Self is the ID of this node.
	Self messaging.NodeID

	// Token is how long to wait for the token before abandoning the ring. Unless the link
	// layer reports a failure sooner, this timeout makes up most of the time needed to
	// detect a dead node.
	Token time.Duration
	// Patience is extra time that is added to the token timeout while all members still appear to be alive, so
	// that a slow ring is not mistaken for a broken one. Token retransmission continues during the extra time.
	// Leave the field at 0 unless the caller reports dead nodes with [SuspectDown] events.
	Patience time.Duration
	// TokenRetransmit is how long to wait for evidence that the next member got the
	// token before retransmitting it. If it is 0, it is set to
	// Token/(TokenRetransmitsBeforeLoss+0.2).
	TokenRetransmit time.Duration
	// TokenRetransmitsBeforeLoss is used to derive TokenRetransmit from Token.
	TokenRetransmitsBeforeLoss int
	// Hold is the longest time that one node holds the token of an idle ring. If it is
	// 0, it is set to TokenRetransmit*0.8 - 10 ms.
	Hold time.Duration
	// Join is the interval between JOIN packets while a membership is being negotiated.
	Join time.Duration
	// SendJoin is the maximum random delay before a JOIN packet is sent. It keeps the
	// nodes of a large cluster from all sending at once.
	SendJoin time.Duration
	// Consensus is the time after which unresponsive nodes are left out of the next
	// membership. If it is 0, it is set to Token*1.2.
	Consensus time.Duration
	// Merge is the interval between merge detect packets, which announce this ring to
	// other rings.
	Merge time.Duration

	// FailToReceive limits how long a node waits for missing messages, in token rotations. If the node makes no
	// progress for that many rotations, and for at least one token timeout, it leaves the ring.
	FailToReceive int
	// SeqnoUnchanged is the number of token rotations without new messages after which the ring
	// counts as idle. On an idle ring, the most recent sender holds the token. The default in
	// corosync is 30.
	SeqnoUnchanged int
	// Window limits the number of packets that all nodes together send in one token
	// rotation. With a small window, sending takes more rotations. With a large window,
	// the other nodes wait longer for the token. The default in corosync is only 50, but
	// corosync's packets are up to 64 KiB long, whereas Quorate's fit the network MTU.
	Window int
	// MaxMessages limits the number of packets that one node sends in one token visit. The default in corosync is
	// 17. A node sends fewer packets if the network is too slow to carry the full number in time.
	MaxMessages int
	// MissCount is the number of token visits after which a missing message is
	// requested. At least MissTime must also have passed.
	MissCount int
	// MissTime is how long a message must have been missing before its retransmission is requested.
	MissTime time.Duration
	// NoHoldOnRetransmit is corosync's cancel_token_hold_on_retransmit. If it is true, no node holds the token
	// while a member is missing messages. This speeds up recovery when a retransmitted message is lost too,
	// because the member needs the token to request the message again.
	NoHoldOnRetransmit bool

	// MTU is the maximum size of a packet in bytes. In very large clusters, tokens, JOIN
	// packets and commit tokens may exceed it.
	MTU int
	// SendQueue limits the size of the send queue in bytes. Each message counts as its size plus
	// messageCost. A message of any size is accepted while the queue is less than half full. A long
	// queue adds latency, so the default is only slightly more than a node can send in two token
	// visits.
	SendQueue int
	// If HoldForSync is set, ordinary messages are held back after a new ring is
	// installed, until a [SyncDone] event arrives.
	HoldForSync bool
	// Seed seeds the random jitter of SendJoin.
	Seed uint64
	// Speaks is the range of protocol versions that this node supports.
	Speaks protocol.Range
}

// TokenFor returns the default token timeout for a cluster of the given size.
func TokenFor(nodes int) time.Duration {
	const base, coefficient = 1000 * time.Millisecond, 125 * time.Millisecond
	return base + time.Duration(max(nodes-2, 0))*coefficient
}

// DefaultConfig returns the default configuration for node self in a cluster of the
// given size.
func DefaultConfig(self messaging.NodeID, nodes int) Config {
	return Config{
		Self:                       self,
		Token:                      TokenFor(nodes),
		TokenRetransmitsBeforeLoss: 4,
		Join:                       50 * time.Millisecond,
		Merge:                      200 * time.Millisecond,
		FailToReceive:              2500,
		SeqnoUnchanged:             1,
		Window:                     512,
		MaxMessages:                256,
		MissCount:                  5,
		MissTime:                   time.Millisecond,
		NoHoldOnRetransmit:         true,
		MTU:                        1350,
		SendQueue:                  768 << 10,
		Speaks:                     protocol.Spoken(),
	}
}

// Derive computes TokenRetransmit, Hold and Consensus from the token timeout. It changes only those
// of the three fields that are zero.
func (c *Config) Derive() {
	if c.TokenRetransmit == 0 && c.TokenRetransmitsBeforeLoss > 0 {
		ms := float64(c.Token.Milliseconds()) / (float64(c.TokenRetransmitsBeforeLoss) + 0.2)
		c.TokenRetransmit = time.Duration(ms) * time.Millisecond
	}
	if c.Hold == 0 {
		ms := float64(c.TokenRetransmit.Milliseconds())*0.8 - 10
		c.Hold = max(time.Duration(ms)*time.Millisecond, minHold)
	}
	if c.Consensus == 0 {
		c.Consensus = time.Duration(c.Token.Milliseconds()*12/10) * time.Millisecond
	}
}

// validate checks the configuration and reports all errors at once.
func (c *Config) validate() error {
	var faults []error
	bad := func(cond bool, format string, args ...any) {
		if cond {
			faults = append(faults, fmt.Errorf("totem: "+format, args...))
		}
	}
	bad(c.Self == 0, "node id must not be 0")
	timer := func(name string, d, least time.Duration) {
		bad(d < least, "%s is %v, but the minimum is %v", name, d, least)
	}
	timer("token", c.Token, minTimer)
	timer("token_retransmit", c.TokenRetransmit, minTimer)
	timer("hold", c.Hold, minHold)
	timer("join", c.Join, minTimer)
	timer("consensus", c.Consensus, minTimer)
	timer("merge", c.Merge, minTimer)
	bad(c.Consensus < c.Join, "consensus (%v) must not be less than join (%v)", c.Consensus, c.Join)
	bad(c.TokenRetransmit >= c.Token, "token_retransmit (%v) must be less than token (%v)", c.TokenRetransmit, c.Token)
	bad(c.Hold >= c.TokenRetransmit, "hold (%v) must be less than token_retransmit (%v)", c.Hold, c.TokenRetransmit)
	bad(c.Patience < 0, "the token timeout extension must not be negative")
	bad(c.SendJoin < 0, "send_join must not be negative")
	bad(c.FailToReceive < 1, "fail_recv_const must be at least 1")
	bad(c.SeqnoUnchanged < 1, "seqno_unchanged_const must be at least 1")
	bad(c.Window < 1 || c.Window > maxUnreleased/4, "window_size is %d, but must be between 1 and %d", c.Window, maxUnreleased/4)
	bad(c.MaxMessages < 1 || c.MaxMessages > maxUnreleased/4, "max_messages is %d, but must be between 1 and %d",
		c.MaxMessages, maxUnreleased/4)
	bad(c.MissCount < 0, "miss_count_const must not be negative")
	bad(c.MTU < minMTU || c.MTU > wire.MaxPacket, "mtu is %d, but must be between %d and %d", c.MTU, minMTU, wire.MaxPacket)
	bad(c.SendQueue < 1, "the send queue size must be positive")
	bad(!c.Speaks.Valid(), "there is no protocol version in the range %v", c.Speaks)
	return errors.Join(faults...)
}
