// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/dlm"
	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
)

func joinRequest(group string, pid, flags uint32) qb.Message {
	return setGroupName(qb.NewRequest(0, 168), 16, group).Set32(152, pid).Set32(160, flags)
}

func multicastOf(body []byte) qb.Message {
	return append(qb.NewRequest(multicastRequest, multicastBody).Set32(32, uint32(len(body))), body...)
}

func (c *testClient) multicast(body []byte) {
	c.t.Helper()
	if err := c.Send(c.ctx, multicastOf(body)); err != nil {
		c.t.Fatal(err)
	}
}

// describeGroupEvent writes a member as NODE/PID, followed by the reason if there is one.
func describeGroupEvent(m qb.Message) string {
	switch m.ID() {
	case messageEvent:
		return fmt.Sprintf("message from %d/%d: %s", m.Uint32(168), m.Uint32(176), m.Bytes(184, int(m.Uint32(160))))
	case ringEvent:
		return "ring " + nodeList(m, 44, m.Uint32(40))
	case changeEvent:
		at := 184
		list := func(countOffset int) (members []string) {
			for range m.Uint32(countOffset) {
				members = append(members, strings.TrimSuffix(fmt.Sprintf("%d/%d:%d", m.Uint32(at), m.Uint32(at+8), m.Uint32(at+16)), ":0"))
				at += 24
			}
			return members
		}
		return fmt.Sprintf("members %v left %v joined %v", list(160), list(176), list(168))
	}
	return fmt.Sprint("event ", m.ID())
}

func nodeList(m qb.Message, offset int, count uint32) string {
	var ids []uint32
	for i := range int(count) {
		ids = append(ids, m.Uint32(offset+4*i))
	}
	return fmt.Sprint(ids)
}

func (c *testClient) expectEvents(want ...string) {
	c.t.Helper()
	for _, w := range want {
		if got := describeGroupEvent(c.event()); got != w {
			c.t.Fatalf("got %q, want %q", got, w)
		}
	}
}

func TestMemberSeesItsGroupFromItsJoinToItsOwnLeave(t *testing.T) {
	c := startCluster(t, 1, nil)
	a, b := c.dial(t, 1, "cpg"), c.dial(t, 1, "cpg")
	leave := qb.NewRequest(1, 160)
	a.call(leave, errNotExist)
	a.multicast([]byte("dropped"))
	a.call(joinRequest("g\x00", 20, wantsInitialRing), ok)
	a.expectEvents("members [1/20] left [] joined [1/20:1]", "ring [1]")
	a.call(joinRequest("other", 20, 0), errExist)
	b.call(joinRequest("g\x00", 20, 0), errExist)
	b.call(joinRequest("g\x00", 10, 0), ok)
	b.expectEvents("members [1/10 1/20] left [] joined [1/10:1]")
	b.multicast([]byte("last words"))
	b.multicast(nil)
	b.call(leave, ok)
	b.multicast([]byte("too late"))
	rest := []string{"message from 1/10: last words", "message from 1/10: ", "members [1/20] left [1/10:2] joined []"}
	b.expectEvents(rest...)
	a.expectEvents(append([]string{"members [1/10 1/20] left [] joined [1/10:1]"}, rest...)...)

	// A process that disconnects without leaving is down, but its last messages still arrive.
	b.call(joinRequest("g\x00", 10, 0), ok)
	b.multicast([]byte("again"))
	b.Close()
	a.expectEvents("members [1/10 1/20] left [] joined [1/10:1]", "message from 1/10: again", "members [1/20] left [1/10:5] joined []")
}

func TestLostNodeIsFollowedByARingEventOnEveryConnection(t *testing.T) {
	c := startCluster(t, 2, nil)
	a, b, idle, quorum := c.dial(t, 1, "cpg"), c.dial(t, 2, "cpg"), c.dial(t, 1, "cpg"), c.dial(t, 1, "quorum")
	idle.call(qb.NewRequest(4, qb.RequestHeader), ok)
	quorum.call(qb.NewRequest(4, 24).Set32(16, 1), ok)
	quorum.call(qb.NewRequest(1, 24).Set32(16, trackChangesOnly), ok)
	a.call(joinRequest("g", 10, 0), ok)
	a.expectEvents("members [1/10] left [] joined [1/10:1]")
	b.call(joinRequest("g", 20, 0), ok)
	a.expectEvents("members [1/10 2/20] left [] joined [2/20:1]")
	c.Stop(2)
	a.expectEvents("members [1/10] left [2/20:3] joined []", "ring [1]")
	ring := idle.event()
	for {
		m := quorum.event()
		if m.ID() == nodeListEvent && m.Uint64(32) == ring.Uint64(32) {
			if got := nodeList(m, 60, m.Uint32(40)+m.Uint32(48)+m.Uint32(56)); got != "[1 2]" || m.Uint32(56) != 1 {
				t.Errorf("the node list event has the IDs %s, of which %d have left", got, m.Uint32(56))
			}
			break
		}
	}
	if m := quorum.event(); m.ID() != quorumEventV1 || m.Uint64(40) != ring.Uint64(32) || m.Uint32(24) != 0 {
		t.Errorf("the quorum event does not report the loss of quorum in the new ring: %v", m)
	}
}

func TestNodeThatReturnsBetweenTwoViewsHasLeftAndJoined(t *testing.T) {
	view := func(joinedRing uint64) messaging.QuorumView {
		return messaging.QuorumView{Nodes: []messaging.Node{{ID: 1, Member: true, JoinedRing: 4}, {ID: 2, Member: true, JoinedRing: joinedRing}, {ID: 3}}}
	}
	for _, got := range [][]messaging.NodeID{absentFrom(view(4), view(9)), absentFrom(view(9), view(4))} {
		if !slices.Equal(got, []messaging.NodeID{2}) {
			t.Errorf("got %v, want node 2", got)
		}
	}
}

func fragmentOf(kind uint32, total int, part []byte) qb.Message {
	return append(qb.NewRequest(12, 56).Set32(32, uint32(total)).Set32(40, uint32(len(part))).Set32(48, kind), part...)
}

func TestLargeMessageTravelsInFragments(t *testing.T) {
	a := startCluster(t, 1, nil).dial(t, 1, "cpg")
	body := make([]byte, 2*maxBody+1)
	rand.Read(body)
	a.call(joinRequest("g", 10, 0), ok)
	a.event()
	a.call(fragmentOf(lastFragment, 1, body[:1]), errInvalidParam)
	a.call(fragmentOf(firstFragment, messaging.MaxMessage+1, body[:1]), errTooBig)
	a.call(fragmentOf(firstFragment, 3, body[:1]), ok)
	a.call(fragmentOf(lastFragment, 3, body[:1]), errInvalidParam)
	parts := slices.Collect(slices.Chunk(body, maxBody))
	for i, part := range parts {
		a.call(fragmentOf(uint32(i+1), len(body), part), ok)
	}
	for i, part := range parts {
		m := a.event()
		if m.ID() != fragmentEvent || m.Uint32(192) != uint32(i+1) || int(m.Uint32(160)) != len(body) || !bytes.Equal(m[200:], part) {
			t.Fatalf("fragment %d has the header %v", i, m[:200])
		}
	}
}

func TestClientThatDoesNotReadIsCutOffWithoutAGapOrAStall(t *testing.T) {
	c := startCluster(t, 1, nil)
	deaf := c.dial(t, 1, "cpg")
	deaf.call(joinRequest("g", 10, 0), ok)
	deaf.event()
	sender, err := c.Nodes[1].Bus.Join(t.Context(), "g")
	if err != nil {
		t.Fatal(err)
	}
	for n, isCutOff := 0, false; !isCutOff; {
		event, err := sender.Next(deaf.ctx)
		if change, ok := event.(*messaging.ConfigChange); ok && len(change.Left) > 0 {
			isCutOff = true
		} else if err == nil {
			err = sender.Multicast(deaf.ctx, fmt.Append(nil, n))
			n++
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	deaf.event() // the sender's join
	for n := 0; ; n++ {
		m, err := deaf.Event(deaf.ctx)
		if errors.Is(err, qb.ErrClosed) && n > 0 {
			return
		}
		if want := fmt.Sprint("message from 1/100: ", n); err != nil || describeGroupEvent(m) != want {
			t.Fatalf("got %q and %v, want %q", describeGroupEvent(m), err, want)
		}
	}
}

func TestGroupWithTooManyMembersEndsTheConnection(t *testing.T) {
	c := startCluster(t, 1, nil)
	a := c.dial(t, 1, "cpg")
	a.call(joinRequest("g", 1, 0), ok)
	a.event()
	for range maxListed {
		if _, err := c.Nodes[1].Bus.Join(t.Context(), "g"); err != nil {
			t.Fatal(err)
		}
	}
	for {
		m, err := a.Event(a.ctx)
		if errors.Is(err, qb.ErrClosed) {
			return
		}
		if err != nil || m.Uint32(160) > maxListed {
			t.Fatalf("got a list of %d members, and %v", m.Uint32(160), err)
		}
	}
}

func TestIterationListsASnapshotOfTheGroups(t *testing.T) {
	c := startCluster(t, 1, nil)
	var a *testClient
	for i, group := range []string{"b", "a\xff", "b"} {
		a = c.dial(t, 1, "cpg")
		a.call(joinRequest(group, uint32(9-i), 0), ok)
		a.event()
	}
	for kind, want := range map[uint32]string{iterateNames: "a\xff 0/0,b 0/0,", iterateOneGroup: "b 1/7,b 1/9,", iterateAll: "a\xff 1/8,b 1/7,b 1/9,"} {
		handle := a.call(setGroupName(qb.NewRequest(5, 160), 16, "b").Set32(152, kind), ok).Uint64(24)
		next, got := qb.NewRequest(6, 24).Set64(16, handle), ""
		for range strings.Count(want, ",") {
			m := a.call(next, ok)
			name, _ := groupName(m, 24)
			got += fmt.Sprintf("%s %d/%d,", name, m.Uint32(160), m.Uint32(164))
		}
		if got != want {
			t.Errorf("kind %d: got %q, want %q", kind, got, want)
		}
		a.call(next, errNoSections)
		a.call(qb.NewRequest(7, 24).Set64(16, handle), ok)
		a.call(next, errBadHandle)
	}
}

func TestOnlyAdministratorsMayJoinTheClustersGroups(t *testing.T) {
	c := startCluster(t, 1, nil)
	bus := c.Nodes[1].Bus
	for group, want := range map[string]code{
		"crmd": errAccess, "cib": errAccess, dlm.Group: errAccess, "dlm:ls:data\x00": errAccess, "sbd:cluster\x00": errAccess,
		"attrd\x00": errAccess, "cib\x00": errAccess, "crmd\x00": errAccess, "pacemakerd\x00": errAccess, "stonith-ng\x00": errAccess,
		"asterisk": ok, "crmd-records\x00": ok,
	} {
		session, err := bus.OpenSession(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer session.Close()
		// The zero policy makes nobody an administrator.
		s := &server{memberships: memberships{holders: map[membership]*cpgClient{}}}
		g := &cpgClient{client: &client{Conn: &qb.Conn{}, server: s, bus: bus}, session: session}
		if got := g.join(t.Context(), joinRequest(group, 1, 0), nil); got != want {
			t.Errorf("joining %q: got the code %d, want %d", group, got, want)
		}
	}
}

func TestZeroCopyBufferMustBeAPlainFileOfTheClient(t *testing.T) {
	a := startCluster(t, 1, nil).dial(t, 1, "cpg")
	a.call(joinRequest("g", 10, 0), ok)
	a.event()
	path := "/dev/shm/corosync_zerocopy-" + rand.Text()[:6]
	open := func(path string) qb.Message { return qb.NewRequest(9, 152).SetText(24, 128, path) }
	victim := t.TempDir() + "/victim"
	if err := errors.Join(os.WriteFile(victim, nil, 0o600), os.Symlink(victim, path)); err != nil {
		t.Fatal(err)
	}
	defer os.Remove(path)
	a.call(open(victim), errInvalidParam)
	a.call(open(path), errAccess)
	if err := errors.Join(os.Remove(path), os.WriteFile(path, append(make([]byte, requestOffset), multicastOf([]byte("shared"))...), 0o600)); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	a.call(open(path), ok)
	token := make(qb.Message, 8)
	if _, err := f.ReadAt(token, tokenOffset); err != nil {
		t.Fatal(err)
	}
	send := qb.NewRequest(11, 24).Set64(16, token.Uint64(0))
	a.call(send, ok)
	a.expectEvents("message from 1/10: shared")
	if err := f.Truncate(requestOffset + multicastBody); err != nil {
		t.Fatal(err)
	}
	a.call(send, errInvalidParam)
	a.call(qb.NewRequest(10, 32).Set64(24, token.Uint64(0)), ok)
	a.call(send, errBadHandle)
}

// Whatever a client sends, the server either answers with a complete response or ends that connection.
func FuzzGroupAndQuorumRequests(f *testing.F) {
	for _, seed := range []qb.Message{
		joinRequest("g", 1, 1), multicastOf([]byte("x")), fragmentOf(firstFragment, 9, []byte("x")), qb.NewRequest(3, 152),
		qb.NewRequest(5, 160).Set32(152, iterateAll), qb.NewRequest(1, 24).Set32(16, trackChanges), qb.NewRequest(8, 16), qb.NewRequest(99, 16),
	} {
		f.Add(true, []byte(seed), []byte(seed))
		f.Add(false, []byte(seed), []byte(seed[:qb.RequestHeader]))
	}
	c := startCluster(f, 1, nil)
	f.Fuzz(func(t *testing.T, isCPG bool, first, second []byte) {
		a := c.dial(t, 1, map[bool]string{true: "cpg", false: "quorum"}[isCPG])
		for _, request := range []qb.Message{first, second} {
			if len(request) > maxMessage || a.Send(a.ctx, request) != nil || isCPG && request.ID() == multicastRequest {
				continue
			}
			if m, err := a.Response(a.ctx); !errors.Is(err, qb.ErrClosed) && (err != nil || int(m.Uint32(8)) != len(m)) {
				t.Fatalf("got the response %v and the error %v", m, err)
			}
		}
	})
}
