// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package tape

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cpg"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/quorum"
	"github.com/quorate/quorate/messaging/recorder"
	"github.com/quorate/quorate/messaging/reload"
	"github.com/quorate/quorate/messaging/totem"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// testNode is a single node whose state machines the test drives in the same way as the
// engine does.
type testNode struct {
	*Tape
	ring   *totem.Core
	groups *Groups
	votes  *Votes
	lease  *Lease
	links  *Links
	reload *Reload
	now    time.Duration
}

func newTestNode(t testing.TB, rec *recorder.Recorder) *testNode {
	t.Helper()
	ring, errRing := totem.New(totem.DefaultConfig(1, 1))
	votes, errVotes := quorum.New(quorum.Config{Self: 1, Votes: 1, ExpectedVotes: 1, Device: quorum.Device{Name: "net", Votes: 1}})
	links, errLinks := link.New(link.DefaultConfig(time.Second))
	if err := errors.Join(errRing, errVotes, errLinks); err != nil {
		t.Fatal(err)
	}
	l := &testNode{now: time.Second, ring: ring}
	l.Tape = New(rec, func() time.Duration { return l.now }, ring)
	l.groups, l.votes, l.lease, l.links = l.Groups(cpg.New(1)), l.Votes(votes), l.Lease(quorum.NewLease(time.Second, l.now)), l.Links(links)
	l.reload = l.Reload(reload.New(1, reload.Digest{1}))
	l.step(&totem.Start{SavedRingSeq: 4, Durable: 9000})
	for range 30 {
		l.step(&totem.Timer{ID: totem.TimerJoin})
	}
	if ring.State() != totem.Operational || l.groups.Syncing() {
		t.Fatalf("no ring: %v", ring.State())
	}
	return l
}

func (l *testNode) step(ev totem.Event) {
	l.now += 7 * time.Millisecond
	var next []totem.Event
	for _, a := range l.Step(l.now, ev) {
		var as []cpg.Action
		switch a := a.(type) {
		case *totem.Deliver:
			as = l.groups.Deliver(a.From, a.Body)
		case *totem.ConfChange:
			if a.Kind == totem.Transitional {
				l.groups.Transitional(a.Members)
			} else {
				as = l.groups.Regular(a.Ring, a.Members)
			}
		}
		for _, a := range as {
			switch a := a.(type) {
			case *cpg.Submit:
				next = append(next, &totem.Submit{Body: a.Body, Sync: a.Sync})
			case *cpg.SyncDone:
				next = append(next, &totem.SyncDone{})
			}
		}
	}
	for _, ev := range next {
		l.step(ev)
	}
}

// makeRecording returns a recording of a single-node ring that sends some messages and makes
// every kind of recorded call.
func makeRecording(t testing.TB, size, messages int) *testNode {
	t.Helper()
	l := newTestNode(t, recorder.New(size))
	join, err := l.groups.Join(5, 50, "g")
	if err != nil {
		t.Fatal(err)
	}
	l.step(&totem.Submit{Body: join})
	for i := range messages {
		body, err := l.groups.Multicast(5, bytes.Repeat([]byte{byte(i)}, 100), i%2 == 1)
		if err != nil {
			t.Fatal(err)
		}
		l.step(&totem.Submit{Body: body})
	}
	l.makeAllCalls()
	l.step(&totem.Recv{From: 2, Packet: (&wire.Join{RingSeq: 3, Proc: []messaging.NodeID{2}}).Append(nil)})
	l.step(&totem.SuspectDown{Nodes: []messaging.NodeID{2, 3}})
	l.step(&totem.SuspectCleared{Node: 3})
	l.step(&totem.SyncDone{})
	cfg := totem.DefaultConfig(1, 1)
	cfg.Window = 20
	l.step(&totem.Reconfigure{Config: cfg})
	l.step(&totem.ForceGather{})
	l.step(&totem.Persisted{Seq: 9001})
	return l
}

// makeAllCalls makes each recorded call at least once, with arguments that have an effect.
func (l *testNode) makeAllCalls() {
	v, ring, members := l.votes, l.ring.Ring(), []messaging.NodeID{1, 2}
	v.Synced(ring.Seq, members, map[messaging.NodeID]quorum.Info{1: v.Info(), 2: {Votes: 1, Expected: 2}})
	rule := quorum.Rule{ID: quorum.RuleID{Ring: ring.Seq, Step: 1}, Expected: 2, Voters: map[messaging.NodeID]uint32{1: 1, 2: 1}}
	v.Proposed(1, rule)
	v.Confirmed(1, rule.ID)
	l.links.SetMembers(members)
	l.links.Gone(messaging.Evidence{Node: 2, Period: 1, Source: messaging.EvidencePowerOff})
	v.Left(members[1:])
	v.Update(2, quorum.Info{Votes: 2})
	v.WindowExpired()
	v.CancelWaitForAll()
	v.SetExpected(3)
	v.SetVotes(2, 1)
	v.Poll(true)
	v.DeviceStale()
	v.DeviceAnswered(true)
	v.DeviceLost()
	v.Unregister()
	v.Reconfigure(quorum.Config{Self: 1, Votes: 3, ExpectedVotes: 5, TieBreakers: members})
	v.CatchUp(quorum.Config{Self: 1, Votes: 2, ExpectedVotes: 4})

	l.lease.Token(l.now + 1)
	l.lease.Part()
	l.lease.Install(l.now+2, true, false)
	l.lease.Extend(l.now + 3)
	l.lease.View()
	l.lease.SetLength(l.now+4, time.Minute)

	l.links.Add(2, 0)
	l.links.Add(2, 1)
	l.links.Remove(2, 1)
	cfg := link.DefaultConfig(2 * time.Second)
	cfg.MTU = 9000
	_ = l.links.Reconfigure(cfg)
	l.links.Heard(2, 0)
	l.links.Sent(2, 0)
	l.links.Tick(l.now + 3)
	l.links.Heard(2, 0)
	l.links.Beat(l.now+4, 2, 0, link.Beat{Hears: true, Probe: true, Seq: 1, Stamp: 7, Size: 1280})
	l.links.TooBig(2, 0, 700)
	l.links.Refused(2, 0)
	cfg.Group[0] = true
	_ = l.links.Reconfigure(cfg)
	l.links.HeardGroup(2, 0)

	l.reload.Synced(ring, members, map[messaging.NodeID]reload.Stamp{2: {Number: 7, Digest: []byte{2}}})
	l.reload.Follow(reload.Behind{Node: 2, Stamp: reload.Stamp{Number: 7, Digest: []byte{2}}}, reload.Result{Faults: []string{"a fault"}})
	l.reload.Ask()
	round := reload.Round{Origin: 1, Count: 1, Rep: ring.Rep, Seq: ring.Seq}
	l.reload.Read(round, reload.Result{Digest: reload.Digest{3}, Text: []byte("text")})
	l.reload.Deliver(1, reload.Message{Kind: reload.Prepare, Round: round})
	l.reload.Expired(round)
	l.reload.Changing(ring)
}

func dump(l *testNode) []byte {
	return l.Dump(recorder.Header{Node: 1, Program: "test", Wall: time.Unix(1, 0), Why: "test"}, true)
}

func parse(t testing.TB, b []byte) *recorder.Recording {
	t.Helper()
	r, err := recorder.Parse(b)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func replay(r *recorder.Recording, show func(Played)) (Report, error) {
	return (&Player{Show: show}).Replay(r)
}

func TestReplayEndsInTheRecordedState(t *testing.T) {
	for _, size := range []int{0, recorder.MinSegment} {
		l := makeRecording(t, size, 300)
		r := parse(t, dump(l))
		var last totem.Event
		rep, err := replay(r, func(p Played) { last = p.Event })
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(rep.Cores.state(), l.cores.state()) || rep.Events < 20 || (size > 0) != (rep.Segments == 2) {
			t.Errorf("segments of %d bytes: %d events in %d segments, or the final state differs", size, rep.Events, rep.Segments)
		}
		if _, members := rep.Cores.Groups.Count(); members != 1 {
			t.Errorf("%d members are in groups", members)
		}
		if p, ok := last.(*totem.Persisted); !ok || p.Seq != 9001 {
			t.Errorf("the last event is %s", totem.EventString(last))
		}
	}
}

func TestOnlyNewestSegmentsAreKept(t *testing.T) {
	l := makeRecording(t, recorder.MinSegment, 3000)
	if b := dump(l); len(b) > 8*recorder.MinSegment {
		t.Errorf("%d bytes of segments of %d", len(b), recorder.MinSegment)
	}
	if from, events := l.Recorder().Span(); from < 10*time.Second || events == 0 {
		t.Errorf("%d events since %v", events, from)
	}
}

// This test checks that every call that changes a state machine is recorded. Each method of a
// state machine must be either in the table of recorded methods or on the test's list of
// read-only methods. Each method in the table must appear in a recording under the correct
// name.
func TestAllMutatingCallsAreRecorded(t *testing.T) {
	texts := map[string]bool{}
	for _, r := range parse(t, dump(makeRecording(t, 0, 1))).Segments[0].Records {
		name, _, _ := strings.Cut(Text(r), "(")
		texts[name] = true
	}
	quiet := map[string]string{
		"votes":  "CheckExpected CheckVotes DeviceAlive DeviceDecides Hopeless Info IsDeviceUnconfirmed KeepsQuorum PeersMayShrink Result Voters",
		"lease":  "Length Margin On Until Valid",
		"links":  "Alive Choose Down GroupSettled HasAnsweredWithin IsTickDue Late MTU NextTick NodeLimit Reached Route SafeMTU Settled Silences States Up Uses",
		"reload": "Catching Open Stamp Wants",
	}
	known := map[string]bool{}
	for _, m := range methods[1:] {
		known[m.name] = true
		if !texts[m.name] {
			t.Errorf("%s was called and is not recorded", m.name)
		}
	}
	for core, names := range quiet {
		for name := range strings.FieldsSeq(names) {
			known[core+"."+name] = true
		}
	}
	for core, typ := range map[string]reflect.Type{
		"votes": reflect.TypeFor[*quorum.Core](), "lease": reflect.TypeFor[*quorum.Lease](),
		"links": reflect.TypeFor[*link.Core](), "reload": reflect.TypeFor[*reload.Core](),
	} {
		for m := range typ.Methods() {
			if !known[core+"."+m.Name] {
				t.Errorf("%s.%s is neither recorded nor known to change nothing", core, m.Name)
			}
		}
	}
}

func TestReplayReportsDivergence(t *testing.T) {
	l := makeRecording(t, 0, 10)
	r := parse(t, dump(l))
	r.Segments[0].Records[5].Sum++
	if _, err := replay(r, nil); !errors.Is(err, ErrDiffers) || !strings.Contains(err.Error(), "segment 1, event 6 at ") {
		t.Errorf("a changed answer: %v", err)
	}
	r = parse(t, dump(l))
	r.Final = bytes.Clone(r.Final)
	r.Final[len(r.Final)-1] ^= 1
	if _, err := replay(r, nil); !errors.Is(err, ErrDiffers) {
		t.Errorf("a changed end: %v", err)
	}
	r = parse(t, dump(l))
	r.Segments[0].State = bytes.Clone(r.Segments[0].State)[:20]
	if _, err := replay(r, nil); !errors.Is(err, totem.ErrArchive) {
		t.Errorf("a state that is cut off: %v", err)
	}
}

// A replay must detect a difference in any of the state machines.
func TestReplayChecksEveryStateMachine(t *testing.T) {
	for name, change := range map[string]func(*testNode){
		"groups": func(l *testNode) { l.groups.Core.Transitional(nil); l.groups.Deliver(1, nil) },
		"votes":  func(l *testNode) { l.votes.Core.SetExpected(7) },
		"lease":  func(l *testNode) { l.lease.Lease.Token(l.now) },
		"links":  func(l *testNode) { l.links.Core.Add(9, 1) },
		"reload": func(l *testNode) { l.reload.Core.Changing(messaging.RingID{Rep: 9, Seq: 9}) },
	} {
		l := makeRecording(t, 0, 1)
		change(l) // bypassing the recorder
		if _, err := replay(parse(t, dump(l)), nil); !errors.Is(err, ErrDiffers) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// This test checks that a replay detects a difference in the output of the process group state machine, even
// though a recording stores only a checksum of that output. The test removes a group member during the replay. A
// message to that member is then not delivered, so the checksum differs from the recorded one.
func TestReplayDetectsDifferentProcessGroupOutput(t *testing.T) {
	l := makeRecording(t, 0, 3)
	r := parse(t, dump(l))
	_, err := replay(r, func(p Played) {
		if s, ok := p.Event.(*totem.Submit); ok && cpg.KindOf(s.Body) == cpg.KindJoin {
			p.Cores.Groups.Deliver(1, p.Cores.Groups.Leave(5, messaging.ReasonLeave))
		}
	})
	if !errors.Is(err, ErrDiffers) || !strings.Contains(err.Error(), "submit") {
		t.Errorf("got %v", err)
	}
}

func TestIncompatibleRecordingIsRejected(t *testing.T) {
	r := parse(t, dump(makeRecording(t, 0, 1)))
	r.Header.Layout++
	if _, err := replay(r, nil); !errors.Is(err, ErrLayout) || !strings.Contains(err.Error(), r.Header.Program) {
		t.Errorf("another layout: %v", err)
	}
	r.Header.Cores = "cib"
	if _, err := replay(r, nil); !errors.Is(err, ErrCores) {
		t.Errorf("other cores: %v", err)
	}
}

func TestEachRecordedEventHasTextDescription(t *testing.T) {
	var lines []string
	for _, r := range parse(t, dump(makeRecording(t, 0, 1))).Segments[0].Records {
		lines = append(lines, Text(r))
	}
	all := strings.Join(lines, "\n")
	for _, want := range []string{
		"start after ring seq 4", "timer join", "submit \"", "recv from 2 join proc=[2]", "suspect [2 3]",
		"clear 3", "sync done", "reconfigure token 1s window 20", "persisted ring seq 9001",
		"votes.SetVotes(2, 1)", "votes.Update(2, {Votes:2 ", "links.Tick(", "links.Heard(2, 0)", "lease.Install(", "s, true, false)", "reload.Follow({Node:2 ",
	} {
		if !strings.Contains(all, want) {
			t.Errorf("%q is missing in:\n%s", want, all)
		}
	}
	for event, want := range map[string]string{"\x00\x63": "kind 99", "\x63": "unknown event", "": "unknown event", "\x01": "votes.Synced"} {
		if s := Text(recorder.Record{Event: []byte(event)}); !strings.Contains(s, want) {
			t.Errorf("an unknown event: %s", s)
		}
	}
}

// This test checks that an event is recorded even if it makes a state machine panic. The event must be the last
// one in the recording, whichever state machine panicked.
func TestEventIsRecordedDespitePanic(t *testing.T) {
	for want, die := range map[string]func(*testNode){
		"submit sync \"\"": func(l *testNode) { l.cores.Ring = nil; l.Step(time.Hour, &totem.Submit{Sync: true}) },
		"votes.Poll(true)": func(l *testNode) { l.now = time.Hour; l.votes.Core = nil; l.votes.Poll(true) },
	} {
		l := makeRecording(t, 0, 1)
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("%s: no panic", want)
				}
			}()
			die(l)
		}()
		records := parse(t, l.Dump(recorder.Header{}, false)).Segments[0].Records
		if last := records[len(records)-1]; Text(last) != want || last.At != time.Hour {
			t.Errorf("the last event is %s at %v, not %s", Text(last), last.At, want)
		}
	}
}

// FuzzReplay replays recordings with mutated states and events.
func FuzzReplay(f *testing.F) {
	r := parse(f, dump(makeRecording(f, 0, 3)))
	records := r.Segments[0].Records
	f.Add(r.Segments[0].State, []byte{0, 3, 3})
	f.Add(r.Final, []byte{0, 3, 0})
	for i := range records {
		if i%5 == 0 {
			f.Add(r.Final, records[i].Event)
		}
	}
	f.Fuzz(func(t *testing.T, state, event []byte) { checkReplay(t, state, event) })
}

func checkReplay(t testing.TB, state, event []byte) {
	t.Helper()
	rec := &recorder.Recording{Header: recorder.Header{Cores: coresName, Layout: layout()}}
	s := recorder.Segment{State: state}
	for i := range 4 {
		s.Records = append(s.Records, recorder.Record{At: time.Duration(i) * time.Second, Event: event})
	}
	rec.Segments = []recorder.Segment{s}
	rep, _ := replay(rec, nil)
	if rep.Cores.Ring == nil {
		return
	}
	now := rep.Cores.state()
	if again, err := restore(now); err == nil && !bytes.Equal(again.state(), now) {
		t.Error("the restored state differs from the original")
	}
}

// FuzzEvent decodes events.
func FuzzEvent(f *testing.F) {
	for _, r := range parse(f, dump(makeRecording(f, 0, 1))).Segments[0].Records {
		f.Add(r.Event)
	}
	f.Fuzz(func(t *testing.T, b []byte) { checkDecodeEvent(t, b) })
}

func checkDecodeEvent(t testing.TB, b []byte) {
	t.Helper()
	if text := Text(recorder.Record{Event: b}); text == "" {
		t.Error("an event without a text")
	}
	if len(b) == 0 || b[0] != ringEvent {
		return
	}
	ev, err := totem.DecodeEvent(b[1:])
	if err != nil {
		return
	}
	head, body := totem.AppendEventHead(nil, ev)
	again, err := totem.DecodeEvent(slices.Concat(head, body))
	if err != nil || totem.EventString(again) != totem.EventString(ev) {
		t.Errorf("%s comes back as %v, %v", totem.EventString(ev), again, err)
	}
}

// FuzzParse parses files that have a valid checksum. The seeds are short, because the
// fuzzer spends a minute minimizing each long input that it finds.
func FuzzParse(f *testing.F) {
	rec := recorder.New(0)
	for _, text := range []string{"abc", "d"} {
		rec.Begin(time.Second, func(b []byte) []byte { return append(b, text...) })
		rec.Event(2*time.Second, func(b []byte) (head, body []byte) { return append(b, 3), []byte{3} }, 7)
		rec.Event(time.Second, func(b []byte) (head, body []byte) { return b, nil }, 8)
	}
	for _, r := range []*recorder.Recorder{nil, rec} {
		b := r.Dump(recorder.Header{Cores: coresName, Node: 1, Why: "x", Wall: time.Unix(1, 0)}, []byte("end"))
		f.Add(b[:len(b)-4])
	}
	f.Fuzz(func(t *testing.T, b []byte) { checkParse(t, b) })
}

func checkParse(t testing.TB, b []byte) {
	t.Helper()
	b = binary.LittleEndian.AppendUint32(bytes.Clone(b), crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)))
	r, err := recorder.Parse(b)
	if err != nil {
		return
	}
	for _, s := range r.Segments {
		for _, e := range s.Records {
			if len(e.Event) > len(b) {
				t.Error("an event larger than the file")
			}
		}
	}
}

// benchmarkRing sends 1 KiB messages to a group through a single-node ring.
func benchmarkRing(b *testing.B, rec *recorder.Recorder) {
	l := newTestNode(b, rec)
	join, err := l.groups.Join(5, 50, "g")
	if err != nil {
		b.Fatal(err)
	}
	l.step(&totem.Submit{Body: join})
	body := make([]byte, 1024)
	b.ReportAllocs()
	for b.Loop() {
		msg, err := l.groups.Multicast(5, body, false)
		if err != nil {
			b.Fatal(err)
		}
		l.step(&totem.Submit{Body: msg})
	}
}

func BenchmarkStep(b *testing.B)         { benchmarkRing(b, nil) }
func BenchmarkStepRecorded(b *testing.B) { benchmarkRing(b, recorder.New(0)) }
