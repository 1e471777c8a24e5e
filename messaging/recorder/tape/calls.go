// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package tape

import (
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/quorum"
	"github.com/quorate/quorate/messaging/recorder/image"
	"github.com/quorate/quorate/messaging/reload"
)

// A method describes a call that changes a state machine.
type method struct {
	name string
	// f is a method expression. If the method's first argument is a time, a replay passes the record's timestamp for
	// that argument.
	f any
}

// methods lists all recorded calls. A record identifies its call by the index in this
// list.
var methods = [...]method{
	ringEvent: {"ring", nil},

	{"votes.Synced", (*quorum.Core).Synced},
	{"votes.Left", (*quorum.Core).Left},
	{"votes.Update", (*quorum.Core).Update},
	{"votes.WindowExpired", (*quorum.Core).WindowExpired},
	{"votes.CancelWaitForAll", (*quorum.Core).CancelWaitForAll},
	{"votes.SetExpected", (*quorum.Core).SetExpected},
	{"votes.SetVotes", (*quorum.Core).SetVotes},
	{"votes.Poll", (*quorum.Core).Poll},
	{"votes.DeviceStale", (*quorum.Core).DeviceStale},
	{"votes.DeviceAnswered", (*quorum.Core).DeviceAnswered},
	{"votes.DeviceLost", (*quorum.Core).DeviceLost},
	{"votes.Unregister", (*quorum.Core).Unregister},
	{"votes.Reconfigure", (*quorum.Core).Reconfigure},
	{"votes.CatchUp", (*quorum.Core).CatchUp},
	{"votes.Proposed", (*quorum.Core).Proposed},
	{"votes.Confirmed", (*quorum.Core).Confirmed},

	{"lease.Token", (*quorum.Lease).Token},
	{"lease.Part", (*quorum.Lease).Part},
	{"lease.Install", (*quorum.Lease).Install},
	{"lease.View", (*quorum.Lease).View},

	{"links.Add", (*link.Core).Add},
	{"links.Remove", (*link.Core).Remove},
	{"links.Reconfigure", (*link.Core).Reconfigure},
	{"links.Tick", (*link.Core).Tick},
	{"links.Heard", (*link.Core).Heard},
	{"links.HeardGroup", (*link.Core).HeardGroup},
	{"links.Sent", (*link.Core).Sent},
	{"links.Beat", (*link.Core).Beat},
	{"links.Refused", (*link.Core).Refused},
	{"links.TooBig", (*link.Core).TooBig},

	{"reload.Ask", (*reload.Core).Ask},
	{"reload.Read", (*reload.Core).Read},
	{"reload.Deliver", (*reload.Core).Deliver},
	{"reload.Expired", (*reload.Core).Expired},
	{"reload.Changing", (*reload.Core).Changing},
	{"reload.Synced", (*reload.Core).Synced},
	{"reload.Follow", (*reload.Core).Follow},

	{"lease.Extend", (*quorum.Lease).Extend},
	{"links.SetMembers", (*link.Core).SetMembers},
	{"links.Gone", (*link.Core).Gone},
	{"lease.SetLength", (*quorum.Lease).SetLength},
}

// ringEvent is the first byte of a record that holds an event for the Totem state machine. All other records describe
// method calls, and start with the method's index in the table of recorded methods.
const ringEvent = 0

var methodIndex = func() map[string]byte {
	out := map[string]byte{}
	for i, m := range methods {
		out[m.name] = byte(i)
	}
	return out
}()

// recordCall calls a method of a state machine and records the call, even if the call
// panics.
func recordCall[R any](t *Tape, now time.Duration, name string, f func() R, args ...any) (answer R) {
	if t.rec == nil {
		return f()
	}
	defer func() {
		t.rec.Event(now, func(b []byte) ([]byte, []byte) {
			b = append(b, methodIndex[name])
			for _, a := range args {
				b = image.Append(b, a)
			}
			return b, nil
		}, sumOf(answer))
	}()
	return f()
}

// recordVoidCall is like recordCall, but for a method without a result.
func recordVoidCall(t *Tape, now time.Duration, name string, f func(), args ...any) {
	recordCall(t, now, name, func() any { f(); return nil }, args...)
}

// Votes wraps a [quorum.Core] and records the calls that change it.
type Votes struct {
	*quorum.Core
	t *Tape
}

// Votes adds the quorum state machine to the recording.
func (t *Tape) Votes(c *quorum.Core) *Votes {
	t.cores.Votes = c
	return &Votes{c, t}
}

// Synced calls [quorum.Core.Synced] and records the call.
func (v *Votes) Synced(seq uint64, members []messaging.NodeID, infos map[messaging.NodeID]quorum.Info) []quorum.Action {
	return recordCall(v.t, v.t.now(), "votes.Synced",
		func() []quorum.Action { return v.Core.Synced(seq, members, infos) }, seq, members, infos)
}

// Left calls [quorum.Core.Left] and records the call.
func (v *Votes) Left(ids []messaging.NodeID) []quorum.Action {
	return recordCall(v.t, v.t.now(), "votes.Left", func() []quorum.Action { return v.Core.Left(ids) }, ids)
}

// Update calls [quorum.Core.Update] and records the call.
func (v *Votes) Update(from messaging.NodeID, in quorum.Info) []quorum.Action {
	return recordCall(v.t, v.t.now(), "votes.Update", func() []quorum.Action { return v.Core.Update(from, in) }, from, in)
}

// WindowExpired calls [quorum.Core.WindowExpired] and records the call.
func (v *Votes) WindowExpired() []quorum.Action {
	return recordCall(v.t, v.t.now(), "votes.WindowExpired", v.Core.WindowExpired)
}

// CancelWaitForAll calls [quorum.Core.CancelWaitForAll] and records the call.
func (v *Votes) CancelWaitForAll() []quorum.Action {
	return recordCall(v.t, v.t.now(), "votes.CancelWaitForAll", v.Core.CancelWaitForAll)
}

// SetExpected calls [quorum.Core.SetExpected] and records the call.
func (v *Votes) SetExpected(votes uint32) []quorum.Action {
	return recordCall(v.t, v.t.now(), "votes.SetExpected", func() []quorum.Action { return v.Core.SetExpected(votes) }, votes)
}

// SetVotes calls [quorum.Core.SetVotes] and records the call.
func (v *Votes) SetVotes(id messaging.NodeID, votes uint32) []quorum.Action {
	return recordCall(v.t, v.t.now(), "votes.SetVotes", func() []quorum.Action { return v.Core.SetVotes(id, votes) }, id, votes)
}

// Poll calls [quorum.Core.Poll] and records the call.
func (v *Votes) Poll(cast bool) []quorum.Action {
	return recordCall(v.t, v.t.now(), "votes.Poll", func() []quorum.Action { return v.Core.Poll(cast) }, cast)
}

// DeviceStale calls [quorum.Core.DeviceStale] and records the call.
func (v *Votes) DeviceStale() {
	recordVoidCall(v.t, v.t.now(), "votes.DeviceStale", v.Core.DeviceStale)
}

// DeviceAnswered calls [quorum.Core.DeviceAnswered] and records the call.
func (v *Votes) DeviceAnswered(cast bool) {
	recordVoidCall(v.t, v.t.now(), "votes.DeviceAnswered", func() { v.Core.DeviceAnswered(cast) }, cast)
}

// DeviceLost calls [quorum.Core.DeviceLost] and records the call.
func (v *Votes) DeviceLost() []quorum.Action {
	return recordCall(v.t, v.t.now(), "votes.DeviceLost", v.Core.DeviceLost)
}

// Unregister calls [quorum.Core.Unregister] and records the call.
func (v *Votes) Unregister() []quorum.Action {
	return recordCall(v.t, v.t.now(), "votes.Unregister", v.Core.Unregister)
}

// CatchUp calls [quorum.Core.CatchUp] and records the call.
func (v *Votes) CatchUp(cfg quorum.Config) []quorum.Action {
	return recordCall(v.t, v.t.now(), "votes.CatchUp", func() []quorum.Action { return v.Core.CatchUp(cfg) }, cfg)
}

// Reconfigure calls [quorum.Core.Reconfigure] and records the call.
func (v *Votes) Reconfigure(cfg quorum.Config) []quorum.Action {
	return recordCall(v.t, v.t.now(), "votes.Reconfigure", func() []quorum.Action { return v.Core.Reconfigure(cfg) }, cfg)
}

// Proposed calls [quorum.Core.Proposed] and records the call.
func (v *Votes) Proposed(from messaging.NodeID, r quorum.Rule) []quorum.Action {
	return recordCall(v.t, v.t.now(), "votes.Proposed", func() []quorum.Action { return v.Core.Proposed(from, r) }, from, r)
}

// Confirmed calls [quorum.Core.Confirmed] and records the call.
func (v *Votes) Confirmed(from messaging.NodeID, id quorum.RuleID) []quorum.Action {
	return recordCall(v.t, v.t.now(), "votes.Confirmed", func() []quorum.Action { return v.Core.Confirmed(from, id) }, from, id)
}

// Lease wraps a [quorum.Lease] and records the calls that change it.
type Lease struct {
	*quorum.Lease
	t *Tape
}

// Lease adds the quorum lease to the recording.
func (t *Tape) Lease(l quorum.Lease) *Lease {
	t.cores.Lease = &l
	return &Lease{&l, t}
}

// Token calls [quorum.Lease.Token] and records the call.
func (l *Lease) Token(now time.Duration) {
	recordVoidCall(l.t, now, "lease.Token", func() { l.Lease.Token(now) })
}

// Part calls [quorum.Lease.Part] and records the call.
func (l *Lease) Part() {
	recordVoidCall(l.t, l.t.now(), "lease.Part", l.Lease.Part)
}

// Install calls [quorum.Lease.Install] and records the call.
func (l *Lease) Install(now time.Duration, lost, alone bool) time.Duration {
	return recordCall(l.t, now, "lease.Install", func() time.Duration { return l.Lease.Install(now, lost, alone) }, lost, alone)
}

// Extend calls [quorum.Lease.Extend] and records the call.
func (l *Lease) Extend(now time.Duration) {
	recordVoidCall(l.t, now, "lease.Extend", func() { l.Lease.Extend(now) })
}

// SetLength calls [quorum.Lease.SetLength] and records the call.
func (l *Lease) SetLength(now, length time.Duration) {
	recordVoidCall(l.t, now, "lease.SetLength", func() { l.Lease.SetLength(now, length) }, length)
}

// View calls [quorum.Lease.View] and records the call.
func (l *Lease) View() {
	recordVoidCall(l.t, l.t.now(), "lease.View", l.Lease.View)
}

// Links wraps a [link.Core] and records the calls that change it.
type Links struct {
	*link.Core
	t *Tape
}

// Links adds the link monitor to the recording.
func (t *Tape) Links(c *link.Core) *Links {
	t.cores.Links = c
	return &Links{c, t}
}

// Add calls [link.Core.Add] and records the call.
func (l *Links) Add(peer messaging.NodeID, n int) {
	recordVoidCall(l.t, l.t.now(), "links.Add", func() { l.Core.Add(peer, n) }, peer, n)
}

// Remove calls [link.Core.Remove] and records the call.
func (l *Links) Remove(peer messaging.NodeID, n int) []link.Action {
	return recordCall(l.t, l.t.now(), "links.Remove", func() []link.Action { return l.Core.Remove(peer, n) }, peer, n)
}

// Reconfigure calls [link.Core.Reconfigure] and records the call.
func (l *Links) Reconfigure(cfg link.Config) error {
	return recordCall(l.t, l.t.now(), "links.Reconfigure", func() error { return l.Core.Reconfigure(cfg) }, cfg)
}

// Tick calls [link.Core.Tick] and records the call.
func (l *Links) Tick(now time.Duration) []link.Action {
	return recordCall(l.t, now, "links.Tick", func() []link.Action { return l.Core.Tick(now) })
}

// Heard calls [link.Core.Heard] and records the call. It runs for every batch of
// packets, so it skips calls that would change nothing.
func (l *Links) Heard(peer messaging.NodeID, n int) []link.Action {
	if heard, _ := l.Settled(peer, n); heard {
		return nil
	}
	return recordCall(l.t, l.t.now(), "links.Heard", func() []link.Action { return l.Core.Heard(peer, n) }, peer, n)
}

// HeardGroup calls [link.Core.HeardGroup] and records the call. It skips calls that
// would change nothing.
func (l *Links) HeardGroup(peer messaging.NodeID, n int) {
	if !l.GroupSettled(peer, n) {
		recordVoidCall(l.t, l.t.now(), "links.HeardGroup", func() { l.Core.HeardGroup(peer, n) }, peer, n)
	}
}

// Sent calls [link.Core.Sent] and records the call. It runs for every batch of packets,
// so it skips calls that would change nothing.
func (l *Links) Sent(peer messaging.NodeID, n int) {
	if _, sent := l.Settled(peer, n); sent {
		return
	}
	recordVoidCall(l.t, l.t.now(), "links.Sent", func() { l.Core.Sent(peer, n) }, peer, n)
}

// Beat calls [link.Core.Beat] and records the call.
func (l *Links) Beat(now time.Duration, peer messaging.NodeID, n int, b link.Beat) []link.Action {
	return recordCall(l.t, now, "links.Beat", func() []link.Action { return l.Core.Beat(now, peer, n, b) }, peer, n, b)
}

// Refused calls [link.Core.Refused] and records the call.
func (l *Links) Refused(peer messaging.NodeID, n int) []link.Action {
	return recordCall(l.t, l.t.now(), "links.Refused", func() []link.Action { return l.Core.Refused(peer, n) }, peer, n)
}

// SetMembers calls [link.Core.SetMembers] and records the call.
func (l *Links) SetMembers(members []messaging.NodeID) {
	recordVoidCall(l.t, l.t.now(), "links.SetMembers", func() { l.Core.SetMembers(members) }, members)
}

// Gone calls [link.Core.Gone] and records the call.
func (l *Links) Gone(e messaging.Evidence) bool {
	return recordCall(l.t, l.t.now(), "links.Gone", func() bool { return l.Core.Gone(e) }, e)
}

// TooBig calls [link.Core.TooBig] and records the call.
func (l *Links) TooBig(peer messaging.NodeID, n, size int) {
	recordVoidCall(l.t, l.t.now(), "links.TooBig", func() { l.Core.TooBig(peer, n, size) }, peer, n, size)
}

// Reload wraps a [reload.Core] and records the calls that change it.
type Reload struct {
	*reload.Core
	t *Tape
}

// Reload adds the reload state machine to the recording.
func (t *Tape) Reload(c *reload.Core) *Reload {
	t.cores.Reload = c
	return &Reload{c, t}
}

// Ask calls [reload.Core.Ask] and records the call.
func (r *Reload) Ask() []reload.Action {
	return recordCall(r.t, r.t.now(), "reload.Ask", r.Core.Ask)
}

// Read calls [reload.Core.Read] and records the call.
func (r *Reload) Read(round reload.Round, res reload.Result) []reload.Action {
	return recordCall(r.t, r.t.now(), "reload.Read", func() []reload.Action { return r.Core.Read(round, res) }, round, res)
}

// Deliver calls [reload.Core.Deliver] and records the call.
func (r *Reload) Deliver(from messaging.NodeID, m reload.Message) []reload.Action {
	return recordCall(r.t, r.t.now(), "reload.Deliver", func() []reload.Action { return r.Core.Deliver(from, m) }, from, m)
}

// Expired calls [reload.Core.Expired] and records the call.
func (r *Reload) Expired(round reload.Round) []reload.Action {
	return recordCall(r.t, r.t.now(), "reload.Expired", func() []reload.Action { return r.Core.Expired(round) }, round)
}

// Changing calls [reload.Core.Changing] and records the call.
func (r *Reload) Changing(ring messaging.RingID) []reload.Action {
	return recordCall(r.t, r.t.now(), "reload.Changing", func() []reload.Action { return r.Core.Changing(ring) }, ring)
}

// Synced calls [reload.Core.Synced] and records the call.
func (r *Reload) Synced(ring messaging.RingID, members []messaging.NodeID, stamps map[messaging.NodeID]reload.Stamp) []reload.Action {
	return recordCall(r.t, r.t.now(), "reload.Synced",
		func() []reload.Action { return r.Core.Synced(ring, members, stamps) }, ring, members, stamps)
}

// Follow calls [reload.Core.Follow] and records the call.
func (r *Reload) Follow(b reload.Behind, res reload.Result) []reload.Action {
	return recordCall(r.t, r.t.now(), "reload.Follow", func() []reload.Action { return r.Core.Follow(b, res) }, b, res)
}
