// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/cpg"
	"github.com/quorate/quorate/messaging/tokengap"
	"github.com/quorate/quorate/messaging/totem"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// packetTypes is one more than the highest ring packet type.
const packetTypes = int(wire.TypeHoldCancel) + 1

// trafficStats counts ring packets and lost tokens. It observes the Totem state machine from
// outside, so that the state machine needs no code for these statistics.
type trafficStats struct {
	rx, tx  [packetTypes]uint64
	lost    [totem.Recovery + 1]uint64 // lost tokens, by protocol state
	tokenAt time.Duration              // when the last token arrived
	warned  time.Duration              // number of warnings since the last token
	taken   uint64                     // number of tokens that the core accepted
	gaps    tokengap.Record            // the intervals between accepted tokens
	advised time.Duration              // when the log last suggested a longer token timeout, or 0
	// These fields are a snapshot of two counters, consensus timeouts and send errors, taken when the current ring
	// was formed.
	consensus, errors uint64
	// The services field counts all delivered messages by kind. The ownServices field counts only the messages that
	// this node sent.
	services, ownServices [serviceKinds]uint64
}

// typeAt is the offset of the type in a ring packet.
const typeAt = 1

func count(counts *[packetTypes]uint64, packet []byte) {
	if len(packet) > typeAt && int(packet[typeAt]) < packetTypes {
		counts[packet[typeAt]]++
	}
}

// afterStep updates the counters after the Totem state machine has processed an event. The caller passes in the
// protocol state and the count of lost tokens from before the event.
func (t *trafficStats) afterStep(now time.Duration, before totem.State, lost uint64, ev totem.Event, core *totem.Core) {
	late := false
	switch ev := ev.(type) {
	case *totem.Recv:
		count(&t.rx, ev.Packet)
		if len(ev.Packet) > typeAt && wire.Type(ev.Packet[typeAt]) == wire.TypeToken {
			t.tokenAt = now
			t.recordTokenGap(now, before, core.Stats().TokensReceived)
		}
	case *totem.Timer:
		if ev.ID == totem.TimerToken {
			n := core.Stats().TokenLost - lost
			t.lost[before] += n
			late = n > 0
		}
	}
	if before == totem.Operational && core.State() != before {
		t.gaps.Break(now, late)
	}
}

// recordTokenGap records the time that has passed between the previous token and a newly accepted token. It
// ignores a duplicate of an earlier token, because a duplicate does not show that the ring is working.
func (t *trafficStats) recordTokenGap(now time.Duration, before totem.State, taken uint64) {
	if taken != t.taken && before == totem.Operational {
		t.gaps.Token(now)
	}
	t.taken = taken
}

// onRingFormed saves the current number of consensus timeouts and the current number of send errors. The saved
// values make it possible to count the timeouts and errors that occur after the new ring was formed.
func (e *Engine) onRingFormed() {
	e.traffic.consensus = e.core.Stats().ConsensusLost
	if e.wire != nil {
		e.traffic.errors = e.wire.Stats().TxErrors
	}
}

// warnIfTokenOverdue logs a warning while the token is overdue.
func (e *Engine) warnIfTokenOverdue() {
	t, every := &e.traffic, e.cfg.TokenWarning
	if every <= 0 || len(e.ringSet) < 2 || e.core.State() != totem.Operational {
		return
	}
	silence := e.now - t.tokenAt
	if due := silence / every; due > t.warned {
		e.announce("notice", "TOTEM", "Token has not been received in %d ms ", silence.Milliseconds())
	}
	t.warned = silence / every
}

// These constants are the thresholds for corosync's statistic firewall_enabled_or_nic_failure. The engine sets that
// statistic after more than maxGathers consensus timeouts, or more than maxSendErrors send errors. Both counts
// restart with each new ring.
const (
	maxGathers    = 3
	maxSendErrors = 30
)

// trafficStatistics returns the statistics that are kept in e.traffic.
func (e *Engine) trafficStatistics() []statistic {
	t, s := &e.traffic, e.core.Stats()
	var out []statistic
	for key, v := range map[string]uint64{
		"orf_token_tx":           t.tx[wire.TypeToken],
		"memb_merge_detect_tx":   t.tx[wire.TypeMergeDetect],
		"memb_merge_detect_rx":   t.rx[wire.TypeMergeDetect],
		"memb_commit_token_tx":   t.tx[wire.TypeCommit],
		"memb_commit_token_rx":   t.rx[wire.TypeCommit],
		"token_hold_cancel_rx":   t.rx[wire.TypeHoldCancel],
		"operational_token_lost": t.lost[totem.Operational], "gather_token_lost": t.lost[totem.Gather],
		"commit_token_lost": t.lost[totem.Commit], "recovery_token_lost": t.lost[totem.Recovery],
	} {
		out = append(out, statistic{statsPrefix + "srp." + key, 64, v, true})
	}
	gauge := func(key string, bits int, v uint64) {
		out = append(out, statistic{key: statsPrefix + "srp." + key, bits: bits, value: v})
	}
	gathers, failures := s.ConsensusLost-t.consensus, uint64(0)
	if e.wire != nil && e.core.State() != totem.Operational {
		failures = e.wire.Stats().TxErrors - t.errors
	}
	blocked := uint64(0)
	if gathers > maxGathers || failures > maxSendErrors {
		blocked = 1
	}
	gauge("continuous_gather", 32, gathers)
	gauge("continuous_sendmsg_failures", 32, failures)
	gauge("firewall_enabled_or_nic_failure", 8, blocked)
	gauge("time_since_token_last_received", 64, uint64((e.cfg.Clock.Now()-t.tokenAt)/time.Millisecond))
	gauge("avg_backlog_calc", 32, uint64(s.QueuedMessages))
	gauge("avg_token_workload", 32, 0) // always 0, because a token is forwarded in the step that receives it
	return out
}

// A serviceKind classifies an ordered message by the corosync service that would send it.
type serviceKind int

const (
	cpgJoin serviceKind = iota
	cpgLeave
	cpgMessage
	syncMessage // a node's group members, votes and configuration version, sent after a ring change
	voteInfo
	voteChange
	cfgKill
	cfgReload
	serviceKinds
)

// countDelivered counts a delivered message.
func (e *Engine) countDelivered(from messaging.NodeID, kind serviceKind) {
	e.traffic.services[kind]++
	if from == e.cfg.Self {
		e.traffic.ownServices[kind]++
	}
}

// countGroupMessage counts a delivered message of the process group layer.
func (e *Engine) countGroupMessage(from messaging.NodeID, body []byte) {
	switch cpg.KindOf(body) {
	case cpg.KindMcast:
		e.countDelivered(from, cpgMessage)
	case cpg.KindJoin:
		e.countDelivered(from, cpgJoin)
	case cpg.KindLeave:
		e.countDelivered(from, cpgLeave)
	case cpg.KindSync:
		e.countDelivered(from, syncMessage)
	}
}

// opKinds maps each of the engine's own operations to the serviceKind under which it is counted in
// the statistics.
var opKinds = map[uint8]serviceKind{
	opExpected: voteChange, opVotes: voteChange, opCancelWFA: voteChange, opReload: cfgReload, opKill: cfgKill, opInfo: voteInfo,
}

// A corosyncService describes how to present Quorate's message counters as the cmap statistics of one corosync service,
// such as cpg. Corosync has one counter for each numbered message type of a service. Corosync's counter for type n is
// the sum of Quorate's counters for the message kinds in messages[n].
type corosyncService struct {
	id       uint64
	name     string
	messages [][]serviceKind
}

// The services table lists the corosync services that appear in the statistics. An empty entry, {}, stands for a
// corosync message type that Quorate does not have.
var services = []corosyncService{
	{0, "cmap", [][]serviceKind{{syncMessage}}},
	{1, "cfg", [][]serviceKind{{}, {cfgKill}, {}, {cfgReload}, {}}},
	{2, "cpg", [][]serviceKind{{cpgJoin}, {cpgLeave}, {syncMessage}, {cpgMessage}, {}, {syncMessage}, {}}},
	{3, "quorum", nil},
	{5, "votequorum", [][]serviceKind{{syncMessage, voteInfo}, {voteChange}, {}, {}}},
}

// servicesPrefix is the prefix of the cmap keys that count each service's messages.
const servicesPrefix = "runtime.services."

// serviceEntries computes the cmap keys below servicesPrefix.
func (e *Engine) serviceEntries() []messaging.CmapEntry {
	var out []messaging.CmapEntry
	for _, s := range services {
		key := servicesPrefix + s.name + "."
		out = append(out, cmap.Uint(key+"service_id", 16, s.id))
		for i, kinds := range s.messages {
			var all, own uint64
			for _, k := range kinds {
				all, own = all+e.traffic.services[k], own+e.traffic.ownServices[k]
			}
			out = append(out, cmap.Uint(fmt.Sprintf("%s%d.rx", key, i), 64, all), cmap.Uint(fmt.Sprintf("%s%d.tx", key, i), 64, own))
		}
	}
	return out
}

// publishServices stores the list of services in cmap.
func (e *Engine) publishServices() {
	for _, s := range services {
		key := fmt.Sprintf("internal_configuration.service.%d.", s.id)
		e.setCmapStr(key+"name", "corosync_"+s.name)
		e.setCmapUint(key+"ver", 32, 0)
	}
}

// publishTriggers creates the cmap keys that trigger an action when they are set.
func (e *Engine) publishTriggers() {
	for _, key := range []string{dumpKey, "runtime.blackbox.dump_state", gatherKey} {
		e.setCmapStr(key, "no")
	}
}

// maxProcname is the longest process name that the kernel stores.
const maxProcname = 15

// procname returns the name of a process, or "" if it is unknown.
func procname(pid uint32) string {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
	if err != nil {
		return ""
	}
	name := strings.TrimSpace(string(b))
	return name[:min(len(name), maxProcname)]
}
