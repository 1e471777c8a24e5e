// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/totem"
)

// newTestSource creates a node's configuration files under dir.
func newTestSource(t testing.TB, dir, name, text string, key byte) Source {
	t.Helper()
	s := Source{
		ConfPath: filepath.Join(dir, "corosync.conf"), KeyPath: filepath.Join(dir, "authkey"), StateDir: filepath.Join(dir, "state"),
		Abs:     func(p string) string { return filepath.Join(dir, p) },
		Machine: conf.Machine{NodeName: name, Hostname: name}, Clock: clock.Boottime(), Log: slog.New(slog.DiscardHandler),
	}
	if err := os.WriteFile(s.ConfPath, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(s.KeyPath, bytes.Repeat([]byte{key}, 256), 0o600); err != nil {
		t.Fatal(err)
	}
	return s
}

// confText returns a corosync.conf that lists the given number of nodes, with addresses
// 127.0.<net>.x.
func confText(net, count int, totem string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "totem {\n version: 2\n cluster_name: c\n transport: udpu\n%s}\nnodelist {\n", totem)
	for i := 1; i <= count; i++ {
		fmt.Fprintf(&b, "node {\n ring0_addr: 127.0.%d.%d\n nodeid: %d\n name: node%d\n}\n", net, i, i, i)
	}
	b.WriteString("}\nquorum {\n provider: corosync_votequorum\n}\n")
	return b.String()
}

// A realNode is a messaging engine that uses real network sockets.
type realNode struct {
	*engine.Engine
	stop func()
}

func startReal(t testing.TB, net, count, id int, key byte, log *slog.Logger) *realNode {
	t.Helper()
	return startText(t, confText(net, count, ""), id, key, log)
}

func startText(t testing.TB, text string, id int, key byte, log *slog.Logger) *realNode {
	t.Helper()
	s := newTestSource(t, t.TempDir(), fmt.Sprintf("node%d", id), text, key)
	if log != nil {
		s.Log = log
	}
	c, err := Load(s)
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := Build(s, c)
	if err != nil {
		t.Fatal(err)
	}
	e, err := engine.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- e.Run(ctx) }()
	var once sync.Once
	n := &realNode{Engine: e, stop: func() {
		once.Do(func() {
			cancel()
			if err := <-ended; err != nil {
				t.Error(err)
			}
		})
	}}
	t.Cleanup(n.stop)
	return n
}

// await waits until a node's quorum view has the given number of members. It returns the time that it waited.
func await(t testing.TB, n *realNode, members int) time.Duration {
	t.Helper()
	begin := time.Now()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	w, err := n.Bus(1).WatchQuorum(ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	for {
		v, err := w.Next(ctx)
		if err != nil {
			t.Fatalf("no view with %d members: %v", members, err)
		}
		have := 0
		for _, x := range v.Nodes {
			if x.Member {
				have++
			}
		}
		if have == members {
			return time.Since(begin)
		}
	}
}

func TestThreeNodesFormRingOverRealSockets(t *testing.T) {
	var nodes []*realNode
	for id := 1; id <= 3; id++ {
		nodes = append(nodes, startReal(t, 31, 3, id, 1, nil))
	}
	for i, n := range nodes {
		t.Logf("node %d has three members after %s", i+1, await(t, n, 3))
	}
	// Stop node 3, and start it again at the same address but with the wrong cluster key.
	nodes[2].stop()
	t.Logf("a clean leave is seen after %s", await(t, nodes[0], 2))
	var mu sync.Mutex
	var text bytes.Buffer
	log := slog.New(slog.NewTextHandler(writerFunc(func(p []byte) (int, error) {
		mu.Lock()
		defer mu.Unlock()
		return text.Write(p)
	}), nil))
	stranger := startReal(t, 31, 3, 3, 2, log)
	await(t, stranger, 1)
	for {
		mu.Lock()
		said := bytes.Contains(text.Bytes(), []byte("authkey or totem.cluster_name differs"))
		mu.Unlock()
		if said {
			break
		}
		if err := stranger.Healthy(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	stranger.stop()
	await(t, nodes[0], 2)
	nodes[2] = startReal(t, 31, 3, 3, 1, nil)
	t.Logf("a node that comes back is in after %s", await(t, nodes[2], 3))
}

func TestNodesFormRingUsingBroadcast(t *testing.T) {
	text := confText(35, 3, " transport: udp\n interface {\n linknumber: 0\n mcastport: 15435\n broadcast: yes\n }\n")
	var nodes []*realNode
	for id := 1; id <= 3; id++ {
		nodes = append(nodes, startText(t, text, id, 1, nil))
	}
	for _, n := range nodes {
		await(t, n, 3)
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// With transport knet, window_size and max_messages count frames of up to 64 KiB.
func TestWindowSizeAndMaxMessagesCountLargeFramesWithKnet(t *testing.T) {
	usual := totem.DefaultConfig(1, 1)
	for _, tc := range []struct {
		transport, lines string
		window, messages int
	}{
		{"knet", "", usual.Window, usual.MaxMessages},
		{"udpu", "", usual.Window, usual.MaxMessages},
		{"knet", " window_size: 50\n max_messages: 20\n", usual.Window, usual.MaxMessages},
		{"knet", " window_size: 4\n max_messages: 2\n", 4 * 65536 / usual.MTU, 2 * 65536 / usual.MTU},
		{"udpu", " window_size: 50\n max_messages: 20\n", 50, 20},
	} {
		s := newTestSource(t, t.TempDir(), "node2", strings.Replace(confText(37, 3, tc.lines), "udpu", tc.transport, 1), 1)
		c, err := Load(s)
		if err != nil {
			t.Fatal(err)
		}
		if got := totemConfig(c, 2); got.Window != tc.window || got.MaxMessages != tc.messages {
			t.Errorf("%s with %q: window %d, %d messages; want %d, %d", tc.transport, tc.lines, got.Window, got.MaxMessages, tc.window, tc.messages)
		}
	}
}

func TestConfiguredTimersAreApplied(t *testing.T) {
	s := newTestSource(t, t.TempDir(), "node2",
		confText(32, 4, " token: 5000\n consensus: 7000\n join: 60\n window_size: 80\n max_messages: 20\n netmtu: 9000\n token_coefficient: 0\n"), 1)
	c, err := Load(s)
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := Build(s, c)
	if err != nil {
		t.Fatal(err)
	}
	if cfg.Self != 2 || cfg.Name != "node2" || len(cfg.Nodes) != 4 || cfg.Quorum.ExpectedVotes != 4 {
		t.Errorf("self %d %q, %d nodes, %d votes", cfg.Self, cfg.Name, len(cfg.Nodes), cfg.Quorum.ExpectedVotes)
	}
	tc := cfg.Totem
	if tc.Token != 5*time.Second || tc.Consensus != 7*time.Second ||
		tc.Join != 60*time.Millisecond || tc.Window != 80 || tc.MaxMessages != 20 || tc.MTU != 8192 {
		t.Errorf("totem %+v", tc)
	}
	if cfg.Link.Limit != 3*time.Second {
		t.Errorf("limit %s, want 60%% of token", cfg.Link.Limit)
	}
	if e, ok := cfg.Cmap.Get("runtime.config.totem.token"); !ok || e.Value != "5000" {
		t.Errorf("map has %v", e)
	}
}

func TestInvalidConfigurationsAreRejected(t *testing.T) {
	text := confText(33, 2, "")
	for _, tc := range []struct {
		name, text, node, want string
		resolve                map[string]string
	}{
		{name: "not listed", text: text, node: "nodeX", want: `no node is named "nodeX"`},
		{name: "no such name", text: strings.ReplaceAll(text, "127.0.33.2", "far"), node: "node1", want: `ring0_addr "far" of node 2`},
		{
			name: "own name on loopback", text: strings.ReplaceAll(strings.ReplaceAll(text, "127.0.33.1", "near"), "127.0.33.2", "192.0.2.2"), node: "node1",
			resolve: map[string]string{"near": "127.0.1.1"}, want: "the other nodes cannot reach",
		},
		{
			name: "two families", text: strings.ReplaceAll(strings.ReplaceAll(text, "127.0.33.1", "fd00::1"), "127.0.33.2", "192.0.2.2"), node: "node1",
			want: "has no IPv4 address",
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := newTestSource(t, t.TempDir(), tc.node, tc.text, 1)
			s.Machine.Resolve = func(name string) ([]netip.Addr, error) {
				if a, ok := tc.resolve[name]; ok {
					return []netip.Addr{netip.MustParseAddr(a)}, nil
				}
				return nil, fmt.Errorf("no such host")
			}
			c, err := Load(s)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := Build(s, c); err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("%v, want %q", err, tc.want)
			}
		})
	}
}
