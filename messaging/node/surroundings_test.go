// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging/engine"
)

// The ring's event loop writes to the log, so a write must return even if the file accepts nothing. A named pipe that
// nobody reads stands in for a file on a hung file system.
func TestHungLogFileDoesNotBlockWrites(t *testing.T) {
	path := filepath.Join(t.TempDir(), "corosync.log")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	pipe, err := syscall.Open(path, syscall.O_RDWR|syscall.O_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(pipe)
	log := NewClassicLog(slog.New(slog.DiscardHandler), time.Now, "node2")
	if err := log.OpenFile(path); err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() {
		for range 2 * maxQueuedLines {
			log.Write(engine.Announcement{Level: "notice", Subsys: "QUORUM", Text: strings.Repeat("x", 200)})
		}
		done <- log.Close()
	}()
	select {
	case err := <-done:
		if err == nil {
			t.Error("Close does not report that messages were lost")
		}
	case <-time.After(time.Minute):
		t.Fatal("the log blocks")
	}
}

// The nodes compare only the text of their files during a reload. A node must therefore keep the addresses in use, unless
// the name service has clearly replaced them. The ring uses IPv6 here.
func TestReloadKeepsAddressUnlessItWasReplaced(t *testing.T) {
	for name, c := range map[string]struct{ answer, want string }{
		"another order":           {"2001:db8::13 2001:db8::3 192.0.2.3", "2001:db8::3"},
		"one query is unanswered": {"192.0.2.3", "2001:db8::3"},
		"the lookup fails":        {"", "2001:db8::3"},
		"a new address":           {"192.0.2.3 2001:db8::13", "2001:db8::13"},
	} {
		t.Run(name, func(t *testing.T) {
			answers := map[string]string{
				"host1": "192.0.2.1 2001:db8::1", "host2": "192.0.2.2 2001:db8::2", "host3": "192.0.2.3 2001:db8::3 2001:db8::13",
			}
			s := newTestSource(t, t.TempDir(), "node1", strings.ReplaceAll(confText(73, 3, ""), "127.0.73.", "host"), 1)
			s.Machine.Resolve = func(name string) (list []netip.Addr, err error) {
				for a := range strings.FieldsSeq(answers[name]) {
					list = append(list, netip.MustParseAddr(a))
				}
				if list == nil {
					err = errors.New("no name server answers")
				}
				return list, err
			}
			running, err := Load(s)
			if err != nil {
				t.Fatal(err)
			}
			cfg, err := Build(s, running)
			if err != nil {
				t.Fatal(err)
			}
			answers["host3"] = c.answer
			d, err := NewReader(s, running, &cfg).Read(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if got := d.Config.Nodes[2].Addrs[0].String(); got != c.want {
				t.Errorf("node 3 has the address %s after the reload, want %s", got, c.want)
			}
		})
	}
}

// startAdjusted starts a reloadable node. The function may change the configuration of its engine.
func startAdjusted(t *testing.T, id int, text string, config func(*engine.Config)) *reloadableNode {
	t.Helper()
	f := &reloadableNode{source: newTestSource(t, t.TempDir(), fmt.Sprintf("node%d", id), text, 1)}
	c, err := Load(f.source)
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := Build(f.source, c)
	if err != nil {
		t.Fatal(err)
	}
	r := NewReader(f.source, c, &cfg)
	cfg.Read, cfg.Stranded = r.Read, r.Stranded
	config(&cfg)
	e, err := engine.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- e.Run(ctx) }()
	f.realNode = &realNode{Engine: e, stop: sync.OnceFunc(func() { cancel(); <-ended })}
	t.Cleanup(f.stop)
	return f
}

// A hangingTracker is a file of expected votes on a disk that can hang until the test ends.
type hangingTracker struct {
	engine.Tracker
	hangs atomic.Bool
	began chan uint32 // receives the values that are saved while the disk hangs
	ended <-chan struct{}
}

func (h *hangingTracker) Save(votes uint32) error {
	if h.hangs.Load() {
		h.began <- votes
		<-h.ended
	}
	return h.Tracker.Save(votes)
}

// With expected_votes_tracking, a reload adds a node while the local disk hangs. The engine must keep working.
func TestHungSaveOfExpectedVotesDoesNotStallEngine(t *testing.T) {
	text := func(count int) string {
		return strings.Replace(confText(74, count, ""), "quorum {\n", "quorum {\n expected_votes_tracking: 1\n", 1)
	}
	disk := &hangingTracker{began: make(chan uint32, 8), ended: t.Context().Done()}
	n := startAdjusted(t, 1, text(2), func(c *engine.Config) { disk.Tracker, c.Tracker = c.Tracker, disk })
	peer := startAdjusted(t, 2, text(2), func(*engine.Config) {})
	await(t, n.realNode, 2)
	n.write(t, text(3))
	peer.write(t, text(3))
	disk.hangs.Store(true)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	if _, err := n.Bus(1).Reload(ctx); err != nil {
		t.Fatal(err)
	}
	select {
	case <-disk.began:
	case <-ctx.Done():
		t.Fatal("the expected votes are not saved")
	}
	if _, err := n.Bus(1).Reload(ctx); err != nil {
		t.Errorf("the engine does not answer while the disk hangs: %v", err)
	}
}
