// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/transport"
)

// A configFile represents a node's corosync.conf and authkey in these tests.
type configFile struct {
	nodes []messaging.NodeID
	token time.Duration
	net   byte // the nodes' addresses are 127.0.net.id
	key   byte
	pair  bool   // two_node
	fault string // if set, reading the file fails with this error
}

// appliedConfigKey is the cmap key whose value identifies the configuration file that the
// last reload applied.
const appliedConfigKey = "totem.text"

func (f configFile) text() []byte {
	return fmt.Appendf(nil, "%v %v %v %v", f.nodes, f.token, f.net, f.key)
}

func (f configFile) addr(id messaging.NodeID) netip.Addr {
	return netip.AddrFrom4([4]byte{127, 0, f.net, byte(id)})
}

// applyTo copies the file's values into a configuration.
func (f configFile) applyTo(t testing.TB, c *engine.Config) {
	c.Nodes = nil
	for _, id := range f.nodes {
		c.Nodes = append(c.Nodes, engine.Node{ID: id, Name: fmt.Sprintf("node%d", id), Votes: 1, Addrs: map[int]netip.Addr{0: f.addr(id)}})
	}
	c.Links = []engine.Link{{Number: 0, Local: f.addr(c.Self), Port: 5405}}
	c.Totem.Token = f.token
	c.Link = link.DefaultConfig(f.token)
	c.Quorum.ExpectedVotes = uint32(len(f.nodes))
	c.Quorum.TwoNode, c.Quorum.WaitForAll = f.pair, f.pair
	c.Key = conformance.TestKey(t, f.key)
	c.Digest = sha256.Sum256(f.text())
}

// A fileLab is a lab whose nodes read their configuration from files.
type fileLab struct {
	*conformance.Lab
	t     testing.TB
	mu    sync.Mutex
	files map[messaging.NodeID]configFile    // guarded by mu
	gates map[messaging.NodeID]chan any      // guarded by mu; reading a node's file blocks on that node's channel
	bases map[messaging.NodeID]engine.Config // guarded by mu; the configurations that the nodes started with
}

func newFileLab(t testing.TB, f configFile, start ...messaging.NodeID) *fileLab {
	l := &fileLab{
		Lab: conformance.NewLab(t, 4), t: t, files: map[messaging.NodeID]configFile{},
		gates: map[messaging.NodeID]chan any{}, bases: map[messaging.NodeID]engine.Config{},
	}
	l.write(f, 1, 2, 3, 4)
	l.Tune = func(c *engine.Config) {
		self := c.Self
		l.mu.Lock()
		f := l.files[self]
		l.mu.Unlock()
		f.applyTo(t, c)
		c.Cmap = cmap.New()
		c.Wire = func(h transport.Handler) (transport.Wire, error) { return l.Hub.Attach(h, f.addr(self)), nil }
		c.Read = func(ctx context.Context) (*engine.Draft, error) { return l.read(ctx, self) }
		l.mu.Lock()
		defer l.mu.Unlock()
		l.bases[self] = *c
	}
	for _, id := range start {
		l.Start(id)
	}
	return l
}

func (l *fileLab) write(f configFile, ids ...messaging.NodeID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range ids {
		l.files[id] = f
	}
}

func (l *fileLab) gate(id messaging.NodeID) chan any {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.gates[id] = make(chan any)
	return l.gates[id]
}

func (l *fileLab) read(ctx context.Context, id messaging.NodeID) (*engine.Draft, error) {
	l.mu.Lock()
	f, gate, base := l.files[id], l.gates[id], l.bases[id]
	l.mu.Unlock()
	if gate != nil {
		select {
		case <-gate:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	if f.fault != "" {
		return nil, errors.New(f.fault)
	}
	d := &engine.Draft{Config: base, Text: f.text(), Publish: func() error { return base.Cmap.Set(cmap.Str(appliedConfigKey, string(f.text()))) }}
	f.applyTo(l.t, &d.Config)
	d.Digest = d.Config.Digest
	d.Wire = []transport.LinkConfig{{Link: 0, Bind: netip.AddrPortFrom(f.addr(id), 5405)}}
	d.Compare = func(node messaging.NodeID, theirs []byte) []string {
		return []string{fmt.Sprintf("%q here, %q on node %d", f.text(), theirs, node)}
	}
	d.Report.Changed = []string{string(f.text())}
	return d, nil
}

func (l *fileLab) get(id messaging.NodeID, key string) string {
	l.t.Helper()
	es, err := l.Nodes[id].Bus.Cmap(l.t.Context(), key)
	if err != nil || len(es) != 1 {
		return ""
	}
	return es[0].Value
}

// awaitExpectedVotes waits until the given nodes report the given expected votes.
func (l *fileLab) awaitExpectedVotes(votes uint32, ids ...messaging.NodeID) {
	l.t.Helper()
	for _, id := range ids {
		w, err := l.Nodes[id].Bus.WatchQuorum(l.t.Context())
		if err != nil {
			l.t.Fatal(err)
		}
		for {
			v, err := w.Next(l.t.Context())
			if err != nil {
				l.t.Fatalf("node %d never expected %d votes: %v", id, votes, err)
			}
			if v.ExpectedVotes == votes && v.Quorate {
				break
			}
		}
		if err := w.Close(); err != nil {
			l.t.Error(err)
		}
	}
}

// The reload method asks a node to reload the configuration. It retries a few times if that node is
// still finishing the previous reload.
func (l *fileLab) reload(id messaging.NodeID) error {
	for tries := 0; ; tries++ {
		_, err := l.Nodes[id].Bus.Reload(l.t.Context())
		if tries == 10 || !errors.Is(err, messaging.ErrAgain) {
			return err
		}
		<-time.After(10 * time.Millisecond)
	}
}

func threeNodeConfig() configFile {
	return configFile{nodes: []messaging.NodeID{1, 2, 3}, token: time.Second, net: 9, key: 1}
}

func awaitAll(l *fileLab, ids ...messaging.NodeID) {
	l.t.Helper()
	for _, id := range ids {
		l.Await(id, true, ids...)
	}
}

func TestReloadAddsNewNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFileLab(t, threeNodeConfig(), 1, 2, 3)
		defer l.StopAll()
		awaitAll(l, 1, 2, 3)
		f := threeNodeConfig()
		f.nodes = append(f.nodes, 4)
		l.write(f, 1, 2, 3, 4)
		l.Start(4)
		l.Await(4, false, 4)
		l.Await(1, true, 1, 2, 3) // the new node is not admitted yet
		report, err := l.Nodes[2].Bus.Reload(t.Context())
		if err != nil || !slices.Equal(report.Changed, []string{string(f.text())}) {
			t.Fatalf("%v, %v", report, err)
		}
		awaitAll(l, 1, 2, 3, 4)
		l.awaitExpectedVotes(4, 1, 2, 3, 4)
		if s := l.get(1, "config.reload_status") + l.get(3, "config.reload_in_progress"); s != "10" {
			t.Errorf("status and progress are %q", s)
		}
	})
}

func TestReloadAddsSecondNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := threeNodeConfig()
		f.nodes = f.nodes[:1]
		l := newFileLab(t, f, 1)
		defer l.StopAll()
		awaitAll(l, 1)
		f.nodes = append(f.nodes, 2)
		l.write(f, 1, 2)
		if err := l.reload(1); !errors.Is(err, messaging.ErrRefused) {
			t.Fatalf("without two_node: %v", err)
		}
		f.pair = true
		l.write(f, 1, 2)
		if err := l.reload(1); err != nil {
			t.Fatal(err)
		}
		l.awaitExpectedVotes(2, 1)
		l.Start(2)
		awaitAll(l, 1, 2)
	})
}

func TestReloadShrinksClusterToTwoNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFileLab(t, threeNodeConfig(), 1, 2)
		defer l.StopAll()
		awaitAll(l, 1, 2)
		f := threeNodeConfig()
		f.nodes, f.pair = f.nodes[:2], true
		l.write(f, 1, 2)
		if err := l.reload(1); err != nil {
			t.Fatal(err)
		}
		l.awaitExpectedVotes(2, 1, 2)
		l.Stop(2)
		awaitAll(l, 1)
	})
}

func TestLoneNodeCannotDisableTwoNodeMode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := threeNodeConfig()
		f.nodes, f.pair = f.nodes[:2], true
		l := newFileLab(t, f, 1, 2)
		defer l.StopAll()
		awaitAll(l, 1, 2)
		l.Stop(2)
		awaitAll(l, 1)
		l.write(threeNodeConfig(), 1)
		if err := l.reload(1); err == nil || !strings.Contains(err.Error(), "turns off two_node") {
			t.Errorf("a third node is added: %v", err)
		}
	})
}

func TestReloadRemovesOfflineNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFileLab(t, threeNodeConfig(), 1, 2, 3)
		defer l.StopAll()
		awaitAll(l, 1, 2, 3)
		f := threeNodeConfig()
		f.nodes = f.nodes[:2]
		l.write(f, 1, 2, 3)
		err := l.reload(1)
		if !errors.Is(err, messaging.ErrRefused) ||
			!strings.Contains(err.Error(), "node 3 is missing from the new nodelist but is still a member of the ring: stop it first") {
			t.Fatalf("a member is removed: %v", err)
		}
		l.awaitExpectedVotes(3, 1, 2, 3)
		l.Stop(3)
		awaitAll(l, 1, 2)
		if err := l.reload(1); err != nil {
			t.Fatal(err)
		}
		l.awaitExpectedVotes(2, 1, 2)
		s, err := l.Nodes[2].Bus.Status(t.Context())
		if err != nil || len(s.View.Nodes) != 2 || len(s.Links) != 1 {
			t.Errorf("node 2 still knows %v, %v, %v", s.View.Nodes, s.Links, err)
		}
		// Node 3, which the reload removed, starts again with its old file. The other nodes must never admit it.
		l.write(threeNodeConfig(), 3)
		l.Start(3)
		l.Await(3, false, 3)
		<-time.After(2 * engine.Overlap) // simulated time
		l.Await(1, true, 1, 2)
	})
}

func TestReloadCanChangeTimersWhileMessagesAreSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFileLab(t, threeNodeConfig(), 1, 2, 3)
		defer l.StopAll()
		awaitAll(l, 1, 2, 3)
		fl := startFlow(t, l, 1, 2, 3)
		f := threeNodeConfig()
		f.token = 4 * time.Second
		l.write(f, 1, 2, 3)
		if err := l.reload(3); err != nil {
			t.Fatal(err)
		}
		<-time.After(2 * time.Second) // simulated time
		f.token = 5 * time.Second
		l.write(f, 1, 2, 3)
		if err := l.reload(1); err != nil {
			t.Fatal(err)
		}
		if n := fl.end(); n < 300 {
			t.Errorf("only %d messages", n)
		}
		l.Kill(3)
		took := l.Await(1, true, 1, 2)
		if want := link.DefaultConfig(f.token).NodeLimit; took < want-time.Second || took > want+2*time.Second {
			t.Errorf("the death is noticed after %s, want about %s", took, want)
		}
	})
}

func TestInvalidFileAbortsReloadOnAllNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFileLab(t, threeNodeConfig(), 1, 2, 3)
		defer l.StopAll()
		awaitAll(l, 1, 2, 3)
		f := threeNodeConfig()
		f.token = 4 * time.Second
		l.write(f, 1, 2)
		bad := f
		bad.fault = "parser error: /etc/corosync/corosync.conf:14: Missing closing brace\nanother fault"
		l.write(bad, 3)
		err := l.reload(1)
		if !errors.Is(err, messaging.ErrRefused) {
			t.Fatal(err)
		}
		for _, want := range []string{"node 3: parser error: /etc/corosync/corosync.conf:14: Missing closing brace\n", "node 3: another fault"} {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%v, want %q", err, want)
			}
		}
		// Give node 3 a valid file that differs from the file of the other nodes. The reload must fail with an
		// error that shows the differences.
		l.write(threeNodeConfig(), 3)
		if err := l.reload(2); !errors.Is(err, messaging.ErrRefused) ||
			!strings.Contains(err.Error(), `node 3: "[1 2 3] 1s 9 1" here, "[1 2 3] 4s 9 1" on node 2`) {
			t.Error(err)
		}
		for id := messaging.NodeID(1); id <= 3; id++ {
			if s := l.get(id, "config.reload_status"); s != "2" {
				t.Errorf("node %d: status %q", id, s)
			}
		}
		for id := messaging.NodeID(1); id <= 3; id++ {
			if now := l.get(id, appliedConfigKey); now != "" {
				t.Errorf("node %d has changed: %q", id, now)
			}
		}
		l.Kill(3)
		if took := l.Await(1, true, 1, 2); took > 2*time.Second {
			t.Errorf("the death is noticed after %s: the timers have changed", took)
		}
	})
}

func TestReloadIsAbortedIfInitiatorCrashes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFileLab(t, threeNodeConfig(), 1, 2, 3)
		defer l.StopAll()
		awaitAll(l, 1, 2, 3)
		f := threeNodeConfig()
		f.token = 4 * time.Second
		l.write(f, 1, 2, 3)
		gate := l.gate(2)
		asked := make(chan error, 1)
		bus := l.Nodes[1].Bus
		go func() {
			_, err := bus.Reload(context.Background())
			asked <- err
		}()
		<-time.After(500 * time.Millisecond) // by now, all other nodes have voted
		if s := l.get(3, "config.reload_in_progress"); s != "1" {
			t.Errorf("no reload is in progress on node 3: %q", s)
		}
		l.Kill(1)
		if err := <-asked; !errors.Is(err, messaging.ErrClosed) {
			t.Errorf("the caller got %v", err)
		}
		awaitAll(l, 2, 3)
		close(gate)
		<-time.After(30 * time.Second) // simulated time
		if two, three := l.get(2, appliedConfigKey), l.get(3, appliedConfigKey); two+three != "" {
			t.Errorf("nodes 2 and 3 have changed: %q, %q", two, three)
		}
		if err := l.reload(2); err != nil { // a second reload must succeed without node 1
			t.Fatal(err)
		}
		if two, three := l.get(2, appliedConfigKey), l.get(3, appliedConfigKey); two != string(f.text()) || three != two {
			t.Errorf("nodes 2 and 3 run %q, %q", two, three)
		}
	})
}

func TestReloadTimesOutOnSlowNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFileLab(t, threeNodeConfig(), 1, 2, 3)
		defer l.StopAll()
		awaitAll(l, 1, 2, 3)
		l.gate(2)
		begin := time.Now()
		err := l.reload(1)
		if !errors.Is(err, messaging.ErrRefused) || !strings.Contains(err.Error(), "node 2: context deadline exceeded") {
			t.Error(err)
		}
		if took := time.Since(begin); took > 10*time.Second {
			t.Errorf("it took %s", took)
		}
	})
}

func TestReloadChangesKeyWithoutMessageLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var text bytes.Buffer
		l := newFileLab(t, threeNodeConfig())
		l.Log = slog.New(slog.NewTextHandler(&lockedWriter{mu: &mu, w: &text}, nil))
		for id := messaging.NodeID(1); id <= 3; id++ {
			l.Start(id)
		}
		defer l.StopAll()
		awaitAll(l, 1, 2, 3)
		ring := viewOf(t, l, 1).Ring
		fl := startFlow(t, l, 1, 2, 3)
		f := threeNodeConfig()
		f.key = 2
		l.write(f, 1, 2, 3)
		if err := l.reload(2); err != nil {
			t.Fatal(err)
		}
		<-time.After(2 * engine.Overlap) // simulated time
		if n := fl.end(); n < 300 {
			t.Errorf("only %d messages", n)
		}
		if now := viewOf(t, l, 1).Ring; now != ring {
			t.Errorf("the ring changed from %s to %s", ring, now)
		}
		// Restart node 3 with the old key. The other nodes must not admit it, and the log must give the reason.
		l.Stop(3)
		l.write(threeNodeConfig(), 3)
		l.Start(3)
		l.Await(3, false, 3)
		l.Await(1, true, 1, 2)
		<-time.After(time.Second) // simulated time
		mu.Lock()
		defer mu.Unlock()
		// Both sides reject packets: node 3 does not know the new key, and node 1 no
		// longer accepts the old one.
		for _, self := range []string{"self=1", "self=3"} {
			if !regexp.MustCompile(`msg="packet refused" ` + self + ` .*reason=other_cluster`).Match(text.Bytes()) {
				t.Errorf("%s does not say that a node has another key", self)
			}
		}
	})
}

func viewOf(t testing.TB, l *fileLab, id messaging.NodeID) messaging.QuorumView {
	t.Helper()
	s, err := l.Nodes[id].Bus.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return s.View
}

func TestReloadChangesAddressesWithoutMessageLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFileLab(t, threeNodeConfig(), 1, 2, 3)
		defer l.StopAll()
		awaitAll(l, 1, 2, 3)
		ring := viewOf(t, l, 1).Ring
		fl := startFlow(t, l, 1, 2, 3)
		f := threeNodeConfig()
		f.net = 10
		l.write(f, 1, 2, 3)
		if err := l.reload(1); err != nil {
			t.Fatal(err)
		}
		<-time.After(2 * engine.Overlap) // simulated time
		// Block the old addresses, which no node should need any more.
		l.Hub.SetDrop(func(src, dst netip.Addr) bool { return src.As4()[2] == 9 || dst.As4()[2] == 9 })
		<-time.After(5 * time.Second) // simulated time
		if n := fl.end(); n < 300 {
			t.Errorf("only %d messages", n)
		}
		if now := viewOf(t, l, 1).Ring; now != ring {
			t.Errorf("the ring changed from %s to %s", ring, now)
		}
		s, err := l.Nodes[1].Bus.Status(t.Context())
		if err != nil || s.Links[0].LocalAddr != "127.0.10.1" || s.Links[0].PeerAddr != "127.0.10.2" {
			t.Errorf("%+v, %v", s.Links, err)
		}
	})
}

// This test checks that a reload survives the loss of its final message, which is node 2's approval. The reload changes
// the addresses of all nodes. Node 3 misses that message and stays on its old address, while nodes 1 and 2 switch to
// their new addresses. Nodes 1 and 2 must still be able to retransmit the message to node 3.
func TestReloadChangesAddressesEvenIfItsLastMessageIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFileLab(t, threeNodeConfig(), 1, 2, 3)
		defer l.StopAll()
		awaitAll(l, 1, 2, 3)
		ring := viewOf(t, l, 1).Ring
		f := threeNodeConfig()
		f.net, f.key = 10, 2
		l.write(f, 1, 2, 3)
		gate := l.gate(2)
		asked := make(chan error, 1)
		go func() { asked <- l.reload(1) }()
		<-time.After(500 * time.Millisecond) // by now, all nodes but node 2 have voted
		var lost atomic.Int32
		l.Hub.SetDrop(func(src, dst netip.Addr) bool {
			// Drop the next two packets from node 2 to node 3: node 2's approval of the reload, and the token. Match
			// both the old and the new addresses.
			return src.As4()[3] == 2 && dst.As4()[3] == 3 && lost.Add(1) <= 2
		})
		close(gate)
		if err := <-asked; err != nil {
			t.Fatal(err)
		}
		<-time.After(2 * engine.Overlap) // simulated time
		for id := messaging.NodeID(1); id <= 3; id++ {
			if now := l.get(id, appliedConfigKey); now != string(f.text()) {
				t.Errorf("node %d runs %q", id, now)
			}
			if now := viewOf(t, l, id).Ring; now != ring {
				t.Errorf("node %d: the ring changed from %s to %s", id, ring, now)
			}
		}
	})
}
