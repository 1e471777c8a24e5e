// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem"
	"github.com/quorate/quorate/messaging/transport"
)

var (
	_ messaging.Detector        = (*Bus)(nil)
	_ transport.RefusalVerifier = (*Engine)(nil)
)

// These constants limit the description of evidence, and how many descriptions a sync message holds.
const (
	maxSource   = 32
	maxDetail   = 128
	maxFindings = 64
)

// A finding is the evidence on which a member was removed. Only one node may have seen it, so it is passed to the
// others in the next sync message.
type finding struct {
	Node           messaging.NodeID
	Source, Detail string
}

// detection holds the engine's state for failure detection by evidence.
type detection struct {
	found     map[messaging.NodeID]finding // this node's evidence about members whose loss has not been logged yet
	lost      map[messaging.NodeID]bool    // the members that have dropped out since the last synchronization
	silences  silenceBox
	unnoticed unnoticedLosses
}

func (d *detection) init() {
	d.found, d.lost = map[messaging.NodeID]finding{}, map[messaging.NodeID]bool{}
	d.silences.changed = make(chan struct{})
}

// ReportGone makes the ring remove a silent member; see [messaging.Detector].
func (b *Bus) ReportGone(ctx context.Context, evidence messaging.Evidence) error {
	if !isValidSource(evidence.Source) {
		return fmt.Errorf("%w: the source of evidence must be 1 to %d lowercase letters and underscores", messaging.ErrInvalid, maxSource)
	}
	evidence.Period -= b.e.periodBase()
	evidence.Detail = cleanDetail(evidence.Detail)
	var accepted bool
	if err := b.e.call(ctx, func() { accepted = b.e.links.Gone(evidence) }); err != nil {
		return err
	}
	if !accepted {
		return fmt.Errorf("%w (node %d)", messaging.ErrStale, evidence.Node)
	}
	return nil
}

// periodBase returns the random number that is added to the link monitor's periods of silence. It keeps a restarted
// daemon from accepting evidence that was meant for its predecessor.
func (e *Engine) periodBase() uint64 {
	boot := e.guard.Boot()
	return binary.LittleEndian.Uint64(boot[:])
}

func isValidSource(source string) bool {
	return source != "" && len(source) <= maxSource && strings.Trim(source, "abcdefghijklmnopqrstuvwxyz_") == ""
}

// cleanDetail turns a description of evidence into one short line.
func cleanDetail(detail string) string {
	words := strings.FieldsFunc(detail[:min(len(detail), maxDetail)], func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	return strings.ToValidUTF8(strings.Join(words, " "), "")
}

// IsOwnPacket reports whether an ICMP error quotes a packet that this process has sent. Each packet's header contains
// the random boot ID, which nobody can guess who does not see the cluster's traffic.
func (e *Engine) IsOwnPacket(quoted []byte) bool {
	boot := e.guard.Boot()
	return bytes.Contains(quoted, boot[:])
}

// Rejected handles a "port unreachable" error that says nothing about the peer's daemon.
func (e *Engine) Rejected(link int, dst netip.Addr) {
	e.post(func() { e.recordLinkFault(link, dst, portClosed) })
}

// noteEvidence remembers the first evidence that a member is gone.
func (e *Engine) noteEvidence(f finding) {
	isAwaited := slices.Contains(e.ringSet, f.Node) || slices.Contains(e.detection.unnoticed.nodes, f.Node)
	if _, known := e.detection.found[f.Node]; !known && isAwaited {
		e.detection.found[f.Node] = f
	}
}

// noteNewBoot is called when a peer's daemon has started. If the peer is a member, its previous daemon is gone. The ring
// needs no prompting, because the new daemon's first packets make it form again.
func (e *Engine) noteNewBoot(id messaging.NodeID) {
	e.noteEvidence(finding{id, messaging.EvidenceNewBoot, "its messaging daemon has started again"})
}

// noteDepartures records which members a transitional configuration has lost.
func (e *Engine) noteDepartures(c *totem.ConfChange) {
	d := &e.detection
	for _, id := range c.Left {
		if slices.Contains(c.LeftClean, id) {
			delete(d.found, id)
		} else {
			d.lost[id] = true
		}
	}
}

// updateMonitoredMembers passes the ring's members to the link monitor, together with the lost members that it still tolerates.
func (e *Engine) updateMonitoredMembers() {
	e.links.SetMembers(slices.Sorted(slices.Values(slices.Concat(e.ringSet, e.detection.unnoticed.nodes))))
}

// findings returns this node's evidence about the lost members, for its sync message.
func (d *detection) findings() (out []finding) {
	for _, id := range slices.Sorted(maps.Keys(d.found)) {
		if d.lost[id] && len(out) < maxFindings {
			out = append(out, d.found[id])
		}
	}
	return out
}

// adoptFindings processes the parts of the members' sync messages that concern failure detection. It reports the
// evidence about each lost member, whichever node has seen it.
func (e *Engine) adoptFindings(payloads map[messaging.NodeID]*syncPayload) {
	d := &e.detection
	for _, witness := range slices.Sorted(maps.Keys(payloads)) {
		for _, f := range payloads[witness].Findings {
			if !d.lost[f.Node] || !isValidSource(f.Source) {
				continue
			}
			delete(d.lost, f.Node)
			delete(d.found, f.Node)
			detail := cleanDetail(f.Detail)
			e.setCmapStr(evidenceKey(f.Node), f.Source+": "+detail)
			e.cfg.Log.Warn("a member was removed on evidence", "node", uint32(f.Node), "name", e.nameOf(f.Node),
				"evidence", f.Source, "detail", detail, "witness", uint32(witness))
		}
	}
	for id := range d.lost {
		e.cfg.Cmap.Delete(evidenceKey(id))
		delete(d.found, id)
	}
	clear(d.lost)
}

// evidenceKey returns the cmap key that holds the evidence for a node's latest loss.
func evidenceKey(id messaging.NodeID) string { return fmt.Sprintf("runtime.members.%d.evidence", id) }

// publishSilences passes the list of silent members to the watchers.
func (e *Engine) publishSilences() {
	list := e.links.Silences()
	for i := range list {
		list[i].Period += e.periodBase()
	}
	b := &e.detection.silences
	b.mu.Lock()
	defer b.mu.Unlock()
	if !slices.Equal(list, b.list) {
		close(b.changed)
		b.list, b.changed = list, make(chan struct{})
	}
}

// A silenceBox holds the latest list of silent members.
type silenceBox struct {
	mu      sync.Mutex
	list    []messaging.Silence // guarded by mu
	changed chan struct{}       // guarded by mu; closed at the next change
}

// WatchSilence watches the list of silent members; see [messaging.Detector].
func (b *Bus) WatchSilence(context.Context) (messaging.SilenceWatch, error) {
	w := &silenceWatch{e: b.e, changed: make(chan struct{})}
	w.closed, w.cancel = context.WithCancel(context.Background())
	close(w.changed)
	return w, nil
}

type silenceWatch struct {
	e       *Engine
	changed chan struct{} // closed once there is a list that Next has not returned
	closed  context.Context
	cancel  context.CancelFunc
}

// Next returns the latest list, or waits for a new one if the caller has already seen it.
func (w *silenceWatch) Next(ctx context.Context) ([]messaging.Silence, error) {
	select {
	case <-w.changed:
	case <-w.closed.Done():
		return nil, messaging.ErrClosed
	case <-w.e.done:
		return nil, messaging.ErrClosed
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	b := &w.e.detection.silences
	b.mu.Lock()
	defer b.mu.Unlock()
	w.changed = b.changed
	return slices.Clone(b.list), nil
}

// Close ends the watch.
func (w *silenceWatch) Close() error {
	w.cancel()
	return nil
}
