// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/quorate/quorate/internal/dlm"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/cpg"
	"github.com/quorate/quorate/messaging/totem"
)

// These constants limit what local clients can queue.
const (
	// maxMemberBacklog limits how many bytes one group member may queue for sending. A message that exceeds the
	// limit is accepted only if the member's queue is empty. The limit is small, because a long queue adds
	// latency. It is roughly the amount that a node can send in a few rotations of the token.
	maxMemberBacklog = 1 << 20
	// maxWaiting limits the total size of the unsent messages of all local group members. It leaves room for two
	// messages of the maximum size. Messages pile up in the engine while the ring is synchronizing or has lost the
	// token.
	maxWaiting = 2 * (messaging.MaxMessage + sendOverhead)
	// maxJoins limits how many join requests may be waiting to be multicast. Leave requests
	// need no separate limit, because there is at most one for each join.
	maxJoins = cpg.MaxLocal
	// sendOverhead is added to the size of each message when the message is counted
	// against maxMemberBacklog and maxWaiting.
	sendOverhead = 1024
	// maxPendingOps limits the administrative operations in progress.
	maxPendingOps = 64
)

var (
	_ messaging.Bus   = (*Bus)(nil)
	_ messaging.Admin = (*Bus)(nil)
)

// A Bus is one local client of the engine.
type Bus struct {
	e      *Engine
	pid    uint32
	mu     sync.Mutex
	groups map[*member]bool // guarded by mu
	closed bool             // guarded by mu
}

// Bus creates a local client. Status tools show pid as its process ID.
func (e *Engine) Bus(pid uint32) *Bus {
	return &Bus{e: e, pid: pid, groups: map[*member]bool{}}
}

// A member represents a local client in one process group.
type member struct {
	e       *Engine
	bus     *Bus
	id      uint64
	pid     uint32
	group   string
	queue   *eventQueue
	backlog *semaphore.Weighted
	flow    uint64   // see [flowOf]
	session *Session // nil unless the member belongs to a session

	// These fields are guarded by the engine's lock (see engineLock).
	admitted bool // the member's join has been delivered
	leaving  bool // the member has asked to leave, and still receives events
	left     bool

	// The remaining fields are used for statistics.
	procname        string
	dispatched      uint64 // number of events delivered; guarded by the engine's lock
	requests, waits atomic.Uint64
}

// flowOf returns the [totem.Submit] flow of a group's local members. They share one flow so that their messages stay in
// order. Otherwise the join of a restarted daemon could overtake the last messages and the exit of its predecessor.
func flowOf(group string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(group))
	return h.Sum64() | 1 // The flow 0 never overtakes.
}

// Join makes the caller a member of a group.
func (b *Bus) Join(ctx context.Context, group string) (messaging.Group, error) {
	m := &member{
		e:        b.e,
		bus:      b,
		pid:      b.pid,
		group:    group,
		flow:     flowOf(group),
		queue:    newEventQueue(),
		backlog:  semaphore.NewWeighted(maxMemberBacklog),
		procname: procname(b.pid),
	}
	var failed error
	err := b.e.call(ctx, func() { failed = b.e.addMember(m) })
	if err == nil {
		err = failed
	}
	if err == nil && !b.addMember(m) {
		err = messaging.ErrClosed
	}
	if err != nil {
		// The engine might still perform the join after ctx is canceled. Remove the new member, because nobody
		// would read its events.
		b.e.abandonJoin(m)
		return nil, fmt.Errorf("join group %q: %w", group, err)
	}
	return m, nil
}

func (b *Bus) addMember(m *member) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.closed {
		b.groups[m] = true
	}
	return !b.closed
}

func (b *Bus) removeMember(m *member) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.groups, m)
}

func (e *Engine) addMember(m *member) error {
	if len(e.members) >= cpg.MaxLocal {
		return fmt.Errorf("%w: %d group memberships are already open", messaging.ErrInvalid, len(e.members))
	}
	if e.joins >= maxJoins {
		return fmt.Errorf("%w: %d requests to join a group are already pending", messaging.ErrInvalid, e.joins)
	}
	e.nextID++
	body, err := e.groups.Join(e.nextID, m.pid, m.group)
	if err != nil {
		return err
	}
	m.id = e.nextID
	e.members[m.id] = m
	if m.isConnection() {
		e.reportAdded(m.entries)
	}
	e.joins++
	e.submit(submission{body: body, from: m, release: func() { e.joins-- }})
	return nil
}

// abandonJoin undoes a join whose caller has given up.
func (e *Engine) abandonJoin(m *member) {
	go e.post(func() {
		if m.id != 0 {
			e.dropMember(m, messaging.ReasonProcDown)
		}
	})
}

// dropMember removes a member from its group. The caller must hold the engine's lock.
func (e *Engine) dropMember(m *member, why messaging.Reason) {
	if m.left {
		return
	}
	m.queue.end(messaging.ErrClosed)
	e.removeMember(m)
	if !m.leaving {
		e.submit(submission{body: e.groups.Leave(m.id, why), from: m})
	}
}

func (e *Engine) removeMember(m *member) {
	m.left = true
	m.bus.removeMember(m)
	delete(e.members, m.id)
	if m.group == dlm.Group {
		e.cfg.Cmap.DeletePrefix(dlm.FailurePrefix) // Only a running dlm_controld keeps these keys current.
	}
	if m.isConnection() {
		e.stats.closed++
		e.reportDeleted(m.entries)
	}
}

// endMembers is called when the engine stops. It makes all reads from groups and all pending operations fail with
// ErrClosed.
func (e *Engine) endMembers() {
	for _, m := range e.members {
		m.queue.end(messaging.ErrClosed)
	}
	for s := range e.sessions {
		s.queue.end(messaging.ErrClosed)
	}
	for f := range e.feeds {
		f.queue.end(messaging.ErrClosed)
	}
	for id, ask := range e.pendingOps {
		ask <- messaging.ErrClosed
		delete(e.pendingOps, id)
	}
}

// Self returns the ID of this member.
func (m *member) Self() messaging.MemberID {
	return messaging.MemberID{Node: m.e.cfg.Self, Client: m.id}
}

// Multicast submits body for delivery in total order. It blocks while the member has too
// many bytes waiting for the ring.
func (m *member) Multicast(ctx context.Context, body []byte) error {
	if len(body) > messaging.MaxMessage {
		return fmt.Errorf("%w: %d bytes", messaging.ErrTooBig, len(body))
	}
	if m.queue.isBacklogged() {
		if err := m.waitForReader(ctx); err != nil {
			return err
		}
	}
	body, packed := m.e.pack(body)
	weight := int64(len(body) + sendOverhead)
	if err := m.acquire(ctx, weight); err != nil {
		return err
	}
	msg, err := m.e.groups.Multicast(m.id, body, packed)
	if err != nil {
		m.release(weight)
		return err
	}
	f := func() {
		if m.left || m.leaving {
			m.release(weight)
			return
		}
		m.e.submit(submission{body: msg, from: m, release: func() { m.release(weight) }})
	}
	if m.e.tryHandleInline(f) {
		return nil
	}
	if err := m.e.enqueue(ctx, f); err != nil {
		m.release(weight)
		return err
	}
	return nil
}

// waitForReader slows down a member that sends faster than it reads. It waits, for at most
// throttleTimeout, while the member has too many unread events.
func (m *member) waitForReader(ctx context.Context) error {
	timeout := m.e.cfg.Clock.NewTimer(throttleTimeout)
	defer timeout.Stop()
	for m.queue.isBacklogged() {
		select {
		case <-m.queue.drained: // the signal may be stale, so check again
		case <-timeout.C():
			return nil
		case <-m.e.done:
			return messaging.ErrClosed
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// acquire reserves queue space for a message, and waits if there is not enough. It fails
// if ctx is canceled or the engine stops.
func (m *member) acquire(ctx context.Context, weight int64) error {
	if err := m.queue.closeReason(); err != nil {
		return err
	}
	m.requests.Add(1)
	own := min(weight, maxMemberBacklog)
	if m.backlog.TryAcquire(own) {
		if m.e.sendBudget.TryAcquire(weight) {
			return nil
		}
		m.backlog.Release(own)
	}
	m.waits.Add(1)
	wait, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(m.e.lifetimeContext(), cancel)
	defer stop()
	err := m.backlog.Acquire(wait, own)
	if err == nil {
		if err = m.e.sendBudget.Acquire(wait, weight); err != nil {
			m.backlog.Release(own)
		}
	}
	switch {
	case err != nil && ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return messaging.ErrClosed
	}
	if err = m.queue.closeReason(); err != nil {
		m.release(weight)
	}
	return err
}

// release frees the queue space that the acquire method reserved.
func (m *member) release(weight int64) {
	m.backlog.Release(min(weight, maxMemberBacklog))
	m.e.sendBudget.Release(weight)
}

// Leave removes the member from its group.
func (m *member) Leave(ctx context.Context) error {
	return m.e.call(ctx, func() { m.e.dropMember(m, messaging.ReasonLeave) })
}

// Close leaves all groups that were joined through this client.
func (b *Bus) Close() error {
	b.mu.Lock()
	b.closed = true
	groups := slices.Collect(maps.Keys(b.groups))
	clear(b.groups)
	b.mu.Unlock()
	b.e.post(func() {
		for _, m := range groups {
			b.e.dropMember(m, messaging.ReasonProcDown)
		}
	})
	return nil
}

// WatchQuorum watches the quorum view.
func (b *Bus) WatchQuorum(context.Context) (messaging.QuorumWatch, error) {
	return &watch{e: b.e, stop: make(chan struct{})}, nil
}

// expiryRecheck is a polling interval. After the lease or the quorum device's vote has expired, a quorum watch checks
// this often whether quorum has returned. Polling stops when the engine publishes the next quorum view.
const expiryRecheck = 100 * time.Millisecond

type watch struct {
	e       *Engine
	version uint64
	quorate bool // the quorum flag of the view that was returned last
	once    sync.Once
	stop    chan struct{}
}

// Next returns the current view on the first call, and waits for a change on later calls.
func (w *watch) Next(ctx context.Context) (messaging.QuorumView, error) {
	for {
		v, version, changed := w.e.currentView()
		if version != w.version || v.Quorate != w.quorate {
			w.version, w.quorate = version, v.Quorate
			return v, nil
		}
		// The watch can notice an expired lease or an expired device vote before the engine does. The watch then
		// reports a loss of quorum while the engine's published view is still quorate. In that situation, poll for the
		// return of quorum. If the lease or the vote is renewed soon, the engine's view never changes, so the watch
		// gets no notification.
		var recheck <-chan time.Time
		if published, _, _ := w.e.views.get(); published.Quorate && !v.Quorate {
			recheck = w.e.cfg.Clock.NewTimer(expiryRecheck).C()
		}
		select {
		case <-changed:
		case <-recheck:
		case <-ctx.Done():
			return messaging.QuorumView{}, ctx.Err()
		case <-w.stop:
			return messaging.QuorumView{}, messaging.ErrClosed
		case <-w.e.done:
			return messaging.QuorumView{}, messaging.ErrClosed
		}
	}
}

// Close stops the watch.
func (w *watch) Close() error {
	w.once.Do(func() { close(w.stop) })
	return nil
}

// runOperation multicasts an operation to all nodes and waits until the local node has
// executed it.
func (b *Bus) runOperation(ctx context.Context, op operation) error {
	answer := make(chan error, 1)
	var failed error
	err := b.e.call(ctx, func() {
		if len(b.e.pendingOps) >= maxPendingOps {
			failed = fmt.Errorf("%w: too many operations are in progress", messaging.ErrInvalid)
			return
		}
		if failed = b.e.checkOperation(&op); failed != nil {
			return
		}
		b.e.nextAsk++
		op.Ask = b.e.nextAsk
		body, err := encodeMsgpack(&op)
		if err != nil {
			failed = err
			return
		}
		b.e.pendingOps[op.Ask] = answer
		b.e.submit(submission{body: b.e.groups.ServiceMessage(body)})
	})
	if err == nil {
		err = failed
	}
	if err != nil {
		return err
	}
	select {
	case err := <-answer:
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-b.e.done:
		return messaging.ErrClosed
	}
}

// SetExpectedVotes changes the expected votes on all nodes.
func (b *Bus) SetExpectedVotes(ctx context.Context, votes uint32) error {
	return b.runOperation(ctx, operation{Op: opExpected, Value: votes})
}

// SetVotes changes the votes of one node on all nodes.
func (b *Bus) SetVotes(ctx context.Context, node messaging.NodeID, votes uint32) error {
	return b.runOperation(ctx, operation{Op: opVotes, Node: node, Value: votes})
}

// SetCmap sets a cmap key on this node. The key quorum.cancel_wait_for_all is an exception: setting
// it cancels wait_for_all on all nodes.
func (b *Bus) SetCmap(ctx context.Context, entry messaging.CmapEntry) error {
	if entry.Key == "quorum.cancel_wait_for_all" && entry.Value == "1" {
		return b.runOperation(ctx, operation{Op: opCancelWFA})
	}
	if entry.Key == "quorum.unregister_device" && entry.Value == "1" {
		return b.UnregisterDevice(ctx)
	}
	switch entry.Key {
	case dumpKey:
		if _, err := b.Dump(ctx); err != nil {
			return err
		}
		return b.e.cfg.Cmap.Set(entry)
	case messaging.ForceKey:
		return b.e.call(ctx, func() { b.e.refusals.isArmed = entry.Value == "1" })
	case messaging.FencingKey:
		return b.setFencing(ctx, entry)
	case gatherKey:
		if entry.Value == "yes" {
			return b.e.call(ctx, func() { b.e.step(&totem.ForceGather{}) })
		}
		return nil
	}
	if part, ok := strings.CutPrefix(entry.Key, clearKeys); ok {
		return b.ClearStats(ctx, part)
	}
	if err := cmap.CheckKey(entry.Key); err != nil {
		return err
	}
	if isReadOnlyKey(entry.Key) {
		return fmt.Errorf("%w: %s comes from corosync.conf: change the file and reload", messaging.ErrReadOnly, entry.Key)
	}
	if entry.Type == "" {
		if !b.e.cfg.Cmap.Delete(entry.Key) {
			return fmt.Errorf("%w: %s", messaging.ErrNoKey, entry.Key)
		}
		return nil
	}
	return b.e.cfg.Cmap.Set(entry)
}

// gatherKey is the cmap key that forces a new membership negotiation when it is set to
// "yes".
const gatherKey = "runtime.force_gather"

// isReadOnlyKey reports whether clients are forbidden to set a cmap key. Such keys only reflect
// the configuration or the cluster's state, so setting them would have no effect.
func isReadOnlyKey(key string) bool {
	for _, p := range []string{
		"totem.", "nodelist.", "quorum.", "logging.", "system.", "config.",
		"internal_configuration.", "runtime.config.", "runtime.members.",
		"runtime.services.", "runtime.votequorum.", "runtime.totem.", protocolPrefix, "uidgid.config.", statsPrefix,
		dlm.FailurePrefix,
	} {
		if strings.HasPrefix(key, p) {
			return true
		}
	}
	return false
}

// Shutdown makes this node leave the ring and [Engine.Run] return.
func (b *Bus) Shutdown(ctx context.Context) error {
	return b.e.call(ctx, func() { b.e.stop() })
}
