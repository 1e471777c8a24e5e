// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
)

func kindOf(name string) uint8 { return uint8(slices.Index(valueTypes, name)) }

func setRequest(key string, kind uint8, value []byte) qb.Message {
	m := setKey(qb.NewRequest(0, 296+len(value)), 16, key).Set64(280, uint64(len(value)))
	m[288] = kind
	copy(m[296:], value)
	return m
}

func deleteRequest(key string) qb.Message { return setKey(qb.NewRequest(1, 280), 16, key) }

func getRequest(key string, room uint64) qb.Message {
	return setKey(qb.NewRequest(2, 288), 16, key).Set64(280, room)
}

func adjustRequest(key string, step int32) qb.Message {
	return setKey(qb.NewRequest(3, 288), 16, key).Set32(280, uint32(step))
}

func iterateRequest(prefix string) qb.Message { return setKey(qb.NewRequest(4, 280), 16, prefix) }

func trackRequest(key string, mask uint32, cookie uint64) qb.Message {
	return setKey(qb.NewRequest(7, 296), 16, key).Set32(280, mask).Set64(288, cookie)
}

func handleRequest(id uint32, handle uint64) qb.Message {
	return qb.NewRequest(id, 24).Set64(16, handle)
}

func chooseMapRequest(choice uint32) qb.Message { return qb.NewRequest(9, 24).Set32(16, choice) }

const anyChange = keyAdded | keyModified | keyDeleted

func (c *testClient) keys(prefix string) (keys []string) {
	c.t.Helper()
	handle := c.call(iterateRequest(prefix), ok).Uint64(24)
	defer c.call(handleRequest(6, handle), ok)
	for {
		m, err := c.Call(c.ctx, handleRequest(5, handle))
		if err != nil {
			c.t.Fatal(err)
		}
		if code(m.Code()) == errNoSections {
			return keys
		}
		keys = append(keys, keyAt(m, 24))
	}
}

// keyChange waits for an event, and formats it as "COOKIE KIND KEY OLD>NEW".
func (c *testClient) keyChange() string {
	c.t.Helper()
	m := c.event()
	split := 336 + m.Uint64(320)
	current, _ := decodeValue("", m[304], m[336:split])
	old, _ := decodeValue("", m[312], m[split:split+m.Uint64(328)])
	kind := map[uint32]string{keyAdded: "add", keyModified: "modify", keyDeleted: "delete"}[m.Uint32(296)]
	return fmt.Sprintf("%d %s %s %s>%s", m.Uint64(24), kind, keyAt(m, 32), old.Value, current.Value)
}

func (c *testClient) expectKeyChanges(want ...string) {
	c.t.Helper()
	for _, w := range want {
		if got := c.keyChange(); got != w {
			c.t.Fatalf("got the event %q, want %q", got, w)
		}
	}
}

func TestValuesOfEveryTypeAreTheSameForBothInterfaces(t *testing.T) {
	c := startCluster(t, 1, nil)
	a := c.dial(t, 1, "cmap")
	for _, tc := range []struct {
		kind, text string
		raw        []byte
	}{
		{"i8", "-128", []byte{0x80}},
		{"u8", "255", []byte{0xff}},
		{"i16", "-2", encodeInteger(0xfffe, 2)},
		{"u16", "513", encodeInteger(513, 2)},
		{"i32", "-2", encodeInteger(0xfffffffe, 4)},
		{"u32", "4294967294", encodeInteger(0xfffffffe, 4)},
		{"i64", "-9223372036854775808", encodeInteger(1<<63, 8)},
		{"u64", "9223372036854775808", encodeInteger(1<<63, 8)},
		{"flt", "0.1", encodeInteger(0x3dcccccd, 4)},
		{"dbl", "5e-324", encodeInteger(1, 8)},
		{"str", "caf\xe9", []byte("caf\xe9\x00")},
		{"str", "", []byte{0}},
		{"bin", strings.Repeat("00ff", maxValue/2), bytes.Repeat([]byte{0, 0xff}, maxValue/2)},
	} {
		a.call(setRequest("my.key", kindOf(tc.kind), tc.raw), ok)
		want := []messaging.CmapEntry{{Key: "my.key", Type: tc.kind, Value: tc.text}}
		if got, err := c.Nodes[1].Bus.Cmap(t.Context(), "my."); !slices.Equal(got, want) {
			t.Errorf("the engine has %.80v (%v), want %.80v", got, err, want)
		}
		// The library cannot read a response that is longer than the room it has offered.
		for room, want := range map[int][]byte{0: {}, len(tc.raw): tc.raw, 1 << 40: tc.raw} {
			m := a.call(getRequest("my.key", uint64(room)), ok)
			if m.Uint64(24) != uint64(len(tc.raw)) || m[32] != kindOf(tc.kind) || !bytes.Equal(m[40:], want) {
				t.Errorf("%s with room for %d bytes: got %.64x", tc.kind, room, m)
			}
		}
	}
}

func TestCmapRefusesBadRequests(t *testing.T) {
	c := startCluster(t, 1, nil)
	a, stats := c.dial(t, 1, "cmap"), c.dial(t, 1, "cmap")
	stats.call(chooseMapRequest(1), ok)
	str, u8, one := kindOf("str"), kindOf("u8"), []byte{1}
	a.call(setRequest("my.text", str, []byte("no zero byte")), ok)
	if err := c.Nodes[1].Bus.SetCmap(t.Context(), cmap.Str("my.huge", strings.Repeat("x", maxMessage))); err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		client  *testClient
		request qb.Message
		want    code
	}{
		"unknown request":          {a, qb.NewRequest(99, 16), errInvalidParam},
		"short request":            {a, qb.NewRequest(2, 280), errInvalidParam},
		"no type":                  {a, setRequest("my.key", 0, one), errInvalidParam},
		"unknown type":             {a, setRequest("my.key", 13, one), errInvalidParam},
		"wrong size":               {a, setRequest("my.key", kindOf("u32"), one), errInvalidParam},
		"zero byte within text":    {a, setRequest("my.key", str, []byte("a\x00b\x00")), errInvalidParam},
		"large value":              {a, setRequest("my.key", kindOf("bin"), make([]byte, maxValue+1)), errInvalidParam},
		"length beyond the end":    {a, setRequest("my.key", str, one).Set64(280, 2), errInvalidParam},
		"negative length":          {a, setRequest("my.key", str, one).Set64(280, 1<<64-1), errInvalidParam},
		"bad name":                 {a, setRequest("my key", u8, one), errNameTooLong},
		"set a setting":            {a, setRequest("totem.token", u8, one), errAccess},
		"delete a setting":         {a, deleteRequest("runtime.votequorum.this_node_id"), errAccess},
		"adjust a setting":         {a, adjustRequest("runtime.votequorum.this_node_id", 1), errAccess},
		"adjust text":              {a, adjustRequest("my.text", 1), errInvalidParam},
		"adjust a missing key":     {a, adjustRequest("my.key", 1), errNotExist},
		"delete a missing key":     {a, deleteRequest("x"), errNotExist},
		"get a prefix":             {a, getRequest("my.te", 99), errNotExist},
		"get without a name":       {a, getRequest("", 99), errNotExist},
		"no room for a zero byte":  {a, getRequest("my.text", 12), errInvalidParam},
		"value above a message":    {a, getRequest("my.huge", 1<<30), errTooBig},
		"unknown iteration":        {a, handleRequest(5, 7), errBadHandle},
		"end an unknown iteration": {a, handleRequest(6, 7), errBadHandle},
		"unknown track":            {a, handleRequest(8, 7), errBadHandle},
		"unknown mask":             {a, trackRequest("my.key", 16, 0), errInvalidParam},
		"unknown map":              {a, chooseMapRequest(2), errNotExist},
		"statistic as a key":       {a, getRequest("stats.srp.mcast_tx", 8), errNotExist},
		"key as a statistic":       {stats, getRequest("my.text", 99), errNotExist},
		"set in the statistics":    {stats, setRequest("my.key", u8, one), errAccess},
		"clear an unknown part":    {stats, setRequest("stats.clear.x", u8, one), errNotSupported},
		"track changing values":    {stats, trackRequest("stats.", keyModified|keyIsPrefix, 0), errNotSupported},
	} {
		if m, err := tc.client.Call(a.ctx, tc.request); err != nil || code(m.Code()) != tc.want {
			t.Errorf("%s: got the code %d and the error %v, want the code %d", name, m.Code(), err, tc.want)
		}
	}
	if got := a.keys("my."); !slices.Equal(got, []string{"my.huge", "my.text"}) {
		t.Errorf("the refused requests left the keys %q", got)
	}
	if got := a.keys("stats"); got != nil {
		t.Errorf("the map of keys lists the statistics %q", got)
	}
}

func TestAdjustIsAtomicAndWrapsAround(t *testing.T) {
	c := startCluster(t, 1, nil)
	a, b := c.dial(t, 1, "cmap"), c.dial(t, 1, "cmap")
	for kind, want := range map[string]string{"u8": "112", "i8": "112", "u16": "65136", "i32": "-400", "u64": "18446744073709551216"} {
		a.call(setRequest("my.key", kindOf(kind), make([]byte, numberSize(kind))), ok)
		clients := slices.Repeat([]*testClient{a, b}, 200)
		for _, x := range clients {
			if err := x.Send(x.ctx, adjustRequest("my.key", -1)); err != nil {
				t.Fatal(err)
			}
		}
		for _, x := range clients {
			if _, err := x.Response(x.ctx); err != nil {
				t.Fatal(err)
			}
		}
		if got, _ := c.Nodes[1].Bus.Cmap(t.Context(), "my.key"); got[0].Value != want {
			t.Errorf("got %v, want %s", got, want)
		}
	}
}

func TestHandlesAndTracksAreLimited(t *testing.T) {
	a := startCluster(t, 1, nil).dial(t, 1, "cmap")
	for _, tc := range []struct {
		open  qb.Message
		close uint32
		limit int
	}{{iterateRequest("runtime.members."), 6, maxHandles}, {trackRequest("my.key", anyChange, 0), 8, maxTracks}} {
		var handles []uint64
		for range tc.limit {
			if err := a.Send(a.ctx, tc.open); err != nil {
				t.Fatal(err)
			}
		}
		for range tc.limit {
			m, err := a.Response(a.ctx)
			if err != nil || code(m.Code()) != ok {
				t.Fatalf("got the code %d and the error %v", m.Code(), err)
			}
			handles = append(handles, m.Uint64(24))
		}
		a.call(tc.open, errNoMemory)
		a.call(chooseMapRequest(0), errBusy)
		a.call(handleRequest(tc.close, handles[0]), ok)
		a.call(handleRequest(tc.close, handles[0]), errBadHandle)
		handles[0] = a.call(tc.open, ok).Uint64(24)
		for _, h := range handles {
			a.call(handleRequest(tc.close, h), ok)
		}
		a.call(chooseMapRequest(0), ok)
	}
}

func TestTracksReportOnlyLaterChangesWithBothValues(t *testing.T) {
	a := startCluster(t, 1, nil).dial(t, 1, "cmap")
	set := func(key, value string) { a.call(setRequest(key, kindOf("str"), []byte(value)), ok) }
	set("my.a", "before")
	a.call(trackRequest("my.a", keyModified, 1), ok)
	set("my.b", "early")
	handle := a.call(trackRequest("my.", anyChange|keyIsPrefix, 2), ok).Uint64(24)
	set("my.a", "after")
	set("my.a", "after")
	set("my.ab", "x")
	set("other", "x")
	a.call(deleteRequest("my.a"), ok)
	a.expectKeyChanges("1 modify my.a before>after", "2 modify my.a before>after", "2 add my.ab >x", "2 delete my.a after>")
	if cookie := a.call(handleRequest(8, handle), ok).Uint64(24); cookie != 2 {
		t.Errorf("the end of the track returned the cookie %d", cookie)
	}
	set("my.a", "again")
	set("my.a", "last")
	a.expectKeyChanges("1 modify my.a again>last")
}

func TestTrackerThatDoesNotReadIsCutOffWithoutAGapOrAStall(t *testing.T) {
	c := startCluster(t, 1, nil)
	a, bus := c.dial(t, 1, "cmap"), c.Nodes[1].Bus
	a.call(setRequest("my.key", kindOf("u32"), make([]byte, 4)), ok)
	a.call(trackRequest("my.key", keyModified, 1), ok)
	for range 3 * maxChanges {
		if err := bus.AdjustCmap("my.key", 1); err != nil {
			t.Fatal(err)
		}
	}
	c.dial(t, 1, "votequorum").call(qb.NewRequest(0, 24), ok)
	for want := uint32(1); ; want++ {
		m, err := a.Event(a.ctx)
		if errors.Is(err, qb.ErrClosed) {
			return
		}
		if err != nil || m.Uint32(336) != want {
			t.Fatalf("got the value %d and the error %v, want the value %d", m.Uint32(336), err, want)
		}
	}
}

func TestStatisticsReportConnectionsLinksAndCounters(t *testing.T) {
	c := startCluster(t, 2, nil)
	a := c.dial(t, 1, "cmap")
	a.call(chooseMapRequest(1), ok)
	handle := a.call(trackRequest("stats.ipcs.", keyAdded|keyDeleted|keyIsPrefix, 1), ok).Uint64(24)
	name, err := os.ReadFile("/proc/self/comm")
	if err != nil {
		t.Fatal(err)
	}
	awaitName := func(kind string) {
		t.Helper()
		got := a.keyChange()
		for !strings.Contains(got, ".procname ") {
			got = a.keyChange()
		}
		if !strings.HasPrefix(got, fmt.Sprintf("1 %s stats.ipcs.service2.%d.0x", kind, os.Getpid())) ||
			!strings.HasSuffix(got, ">"+strings.TrimSpace(string(name))) {
			t.Fatalf("got %q, want the event %s with this process's name as the new value", got, kind)
		}
	}
	// A member of a group is one connection, not two.
	b := c.dial(t, 1, "cpg")
	b.call(joinRequest("g", 1, 0), ok)
	awaitName("add")
	if n := a.call(getRequest("stats.ipcs.global.active", 8), ok).Uint64(40); n != 2 {
		t.Errorf("%d connections are active, want 2", n)
	}
	b.Close()
	awaitName("delete")
	a.call(handleRequest(8, handle), ok)

	a = c.dial(t, 1, "cmap")
	a.call(chooseMapRequest(1), ok)
	const link = "stats.knet.node2.link0.connected"
	a.call(trackRequest(link, keyModified, 2), ok)
	c.Kill(2)
	a.expectKeyChanges("2 modify " + link + " 1>0")
	a.call(trackRequest("stats.ipcs.global.closed", keyModified, 3), ok)
	a.call(setRequest("stats.clear.ipc", kindOf("u32"), make([]byte, 4)), ok)
	a.expectKeyChanges("3 modify stats.ipcs.global.closed 1>0")
}

func FuzzCmapCfgAndVotequorumRequests(f *testing.F) {
	services := []string{"cmap", "cfg", "votequorum"}
	for _, seed := range []qb.Message{
		setRequest("my.key", kindOf("dbl"), encodeInteger(1<<64-1, 8)), adjustRequest("my.key", 1), iterateRequest(""),
		trackRequest("", anyChange, 1), chooseMapRequest(1),
	} {
		f.Add(uint8(0), []byte(seed), []byte(getRequest("my.key", 8)))
		f.Add(uint8(0), []byte(seed), []byte(handleRequest(5, 1)))
		f.Add(uint8(0), []byte(chooseMapRequest(1)), []byte(seed))
	}
	for id := range uint32(13) {
		for service := range uint8(3) {
			f.Add(service, []byte(qb.NewRequest(id, 304).Set32(16, 1).Set32(24, 1)), []byte(qb.NewRequest(id, qb.RequestHeader)))
		}
	}
	c := startCluster(f, 1, nil)
	f.Fuzz(func(t *testing.T, service uint8, first, second []byte) {
		name := services[int(service)%len(services)]
		a := c.dial(t, 1, name)
		for _, request := range []qb.Message{first, second} {
			endsDaemon := name == "cfg" && (request.ID() == 2 && request.Uint32(16) == 1 || request.ID() == 3 && request.Uint32(16) <= shutdownAtOnce)
			if endsDaemon || len(request) > maxMessage || a.Send(a.ctx, request) != nil {
				continue
			}
			if m, err := a.Response(a.ctx); !errors.Is(err, qb.ErrClosed) && (err != nil || int(m.Uint32(8)) != len(m) || m.Code() == 0) {
				t.Fatalf("got the response %v and the error %v", m, err)
			}
		}
		if err := c.Nodes[1].Healthy(a.ctx); err != nil {
			t.Fatalf("the engine has stopped: %v", err)
		}
	})
}
