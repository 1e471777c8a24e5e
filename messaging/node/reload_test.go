// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/auth"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
)

// reloadableNode is a test node with real sockets and with configuration files that can be
// reloaded.
type reloadableNode struct {
	*realNode
	source  Source
	logging chan conf.Logging
}

func startReloadable(t *testing.T, id int, text string, key byte) *reloadableNode {
	t.Helper()
	return startWithEdit(t, id, text, text, key)
}

// startWithEdit starts a node with the configuration in text. As soon as the node has read its configuration file,
// startWithEdit overwrites the file with the edited text.
func startWithEdit(t *testing.T, id int, text, edited string, key byte) *reloadableNode {
	t.Helper()
	f := &reloadableNode{source: newTestSource(t, t.TempDir(), fmt.Sprintf("node%d", id), text, key), logging: make(chan conf.Logging, 8)}
	f.source.Machine.Prefixes = []netip.Prefix{netip.MustParsePrefix("127.0.0.1/8")}
	f.source.Logging = func(l conf.Logging) { f.logging <- l }
	c, err := Load(f.source)
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := Build(f.source, c)
	if err != nil {
		t.Fatal(err)
	}
	f.write(t, edited)
	r := NewReader(f.source, c, &cfg)
	cfg.Read, cfg.ReadKey, cfg.Stranded = r.Read, r.ReadKey, r.Stranded
	e, err := engine.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- e.Run(ctx) }()
	f.realNode = &realNode{Engine: e, stop: func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}}
	t.Cleanup(f.stop)
	return f
}

func (f *reloadableNode) write(t *testing.T, text string) {
	t.Helper()
	if err := os.WriteFile(f.source.ConfPath, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func (f *reloadableNode) key(t *testing.T, key string) string {
	t.Helper()
	es, err := f.Bus(1).Cmap(t.Context(), key)
	if err != nil || len(es) == 0 || es[0].Key != key {
		t.Fatalf("key %s: %v, %v", key, es, err)
	}
	return es[0].Value
}

func TestKeyFileIsComparedWithTheKeyInUse(t *testing.T) {
	n := startReloadable(t, 1, confText(36, 1, ""), 1)
	await(t, n.realNode, 1)
	expect := func(after string, err error, want string) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		es, err := n.Bus(1).Cmap(t.Context(), "runtime.totem.key_file")
		if err != nil || (len(es) == 0) != (want == "") || !strings.Contains(fmt.Sprint(es), want) {
			t.Errorf("after %s: got %v, %v, want %q", after, es, err, want)
		}
	}
	expect("the start", nil, "")
	expect("a new key", os.WriteFile(n.source.KeyPath, bytes.Repeat([]byte{7}, 256), 0o600), "differs from the key in use")
	_, err := n.Bus(1).Reload(t.Context())
	expect("a reload", err, "")
	expect("chmod", os.Chmod(n.source.KeyPath, 0o644), "has mode 0644")
	expect("removal", os.Remove(n.source.KeyPath), "no such file")
}

func TestHungKeyFileIsReadOnlyOnceAtATime(t *testing.T) {
	entered, release := make(chan struct{}, 2), make(chan struct{})
	n := startAdjusted(t, 1, confText(36, 1, ""), func(c *engine.Config) {
		c.ReadKey = func() (auth.Key, error) {
			entered <- struct{}{}
			<-release
			return auth.Key{}, os.ErrNotExist
		}
	})
	var wg sync.WaitGroup
	defer wg.Wait()
	defer close(release)
	wg.Go(func() { _, _ = n.Bus(1).Cmap(t.Context(), "runtime.totem.key_file") })
	<-entered
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := n.Bus(2).Cmap(ctx, "runtime.totem.key_file"); !errors.Is(err, context.Canceled) || len(entered) > 0 {
		t.Errorf("the second request ended with %v after %d reads", err, len(entered))
	}
}

func TestReloadRequiresValidMatchingFilesOnAllNodes(t *testing.T) {
	old := confText(36, 2, "")
	a, b := startReloadable(t, 1, old, 1), startReloadable(t, 2, old, 1)
	await(t, a.realNode, 2)
	await(t, b.realNode, 2)
	next := confText(36, 3, " token: 2500\n netmtu: 1300\n")

	// If one node's file has an error, the reload must fail and report the node and the line.
	a.write(t, next)
	b.write(t, strings.Replace(next, "transport: udpu", "transport: tcp", 1))
	_, err := a.Bus(1).Reload(t.Context())
	want := "node 2: parser error: " + b.source.ConfPath + ":4: Invalid transport type"
	if !errors.Is(err, messaging.ErrRefused) || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %s", err, want)
	}
	// If one node still has the old file, the reload must fail and report the setting that differs.
	b.write(t, old)
	_, err = a.Bus(1).Reload(t.Context())
	want = "node 2: " + b.source.ConfPath + ": nodelist.node.2.name is not set on this node, but node3 on node 1"
	if !errors.Is(err, messaging.ErrRefused) || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %s", err, want)
	}
	// If one node still has the old authkey, the reload must fail and report that the keys differ.
	b.write(t, next)
	if err := os.WriteFile(a.source.KeyPath, bytes.Repeat([]byte{7}, 256), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err = b.Bus(1).Reload(t.Context())
	if want = ": authkey is "; !errors.Is(err, messaging.ErrRefused) || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %s", err, want)
	}
	if got := a.key(t, "runtime.config.totem.token") + " " + b.key(t, "runtime.config.totem.token"); got != "3000 3000" {
		t.Errorf("after three refusals the timeouts are %s", got)
	}

	if err := os.WriteFile(b.source.KeyPath, bytes.Repeat([]byte{7}, 256), 0o600); err != nil {
		t.Fatal(err)
	}
	w, err := a.Bus(1).WatchCmap(t.Context(), "runtime.config.totem.token")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Next(t.Context()); err != nil {
		t.Fatal(err)
	}
	report, err := b.Bus(1).Reload(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	got := strings.Join(append(report.Changed, report.Kept...), "\n")
	for _, want := range []string{"nodelist.node.2.nodeid: (unset) → 3", "totem.token: (unset) → 2500", "authkey: changed", "totem.netmtu: (unset) → 1300"} {
		if !strings.Contains(got, want) {
			t.Errorf("the report is\n%s\nand lacks %s", got, want)
		}
	}
	if len(report.Kept) != 1 {
		t.Errorf("kept %q", report.Kept)
	}
	// The effective token timeout is the configured 2500 ms plus 650 ms for the third node.
	cs, err := w.Next(t.Context())
	if err != nil || cs[0] != (messaging.CmapChange{
		Event: messaging.CmapModified,
		Entry: messaging.CmapEntry{Key: "runtime.config.totem.token", Type: "u32", Value: "3150"},
	}) {
		t.Errorf("%+v, %v", cs, err)
	}
	if l := <-a.logging; l.Timestamp != "hires" {
		t.Errorf("logging %+v", l)
	}
	c := startReloadable(t, 3, next, 7)
	await(t, c.realNode, 3)
	await(t, a.realNode, 3)
}

func TestReloadRejectsNonLocalAddress(t *testing.T) {
	old := confText(38, 2, "")
	a, b := startReloadable(t, 1, old, 1), startReloadable(t, 2, old, 1)
	await(t, a.realNode, 2)
	await(t, b.realNode, 2)
	wrong := strings.Replace(old, "127.0.38.2", "192.0.2.2", 1)
	a.write(t, wrong)
	b.write(t, wrong)
	_, err := a.Bus(1).Reload(t.Context())
	want := "node 2: parser error: " + b.source.ConfPath +
		":12: ring0_addr of this node is 192.0.2.2, but no local interface has that address"
	if !errors.Is(err, messaging.ErrRefused) || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %s", err, want)
	}
	a.write(t, old)
	b.write(t, old)
	if _, err := a.Bus(1).Reload(t.Context()); err != nil {
		t.Errorf("reload of the corrected files: %v", err)
	}
}

func TestNodeAppliesCorrectedAddressWithoutManualReload(t *testing.T) {
	good := confText(39, 2, "")
	a := startReloadable(t, 1, good, 1)
	b := startWithEdit(t, 2, strings.Replace(good, "127.0.39.2", "192.0.2.2", 1), good, 1)
	await(t, a.realNode, 2)
	await(t, b.realNode, 2)
}

func TestReloadEnablesCompression(t *testing.T) {
	a := startReloadable(t, 1, confText(37, 1, " transport: knet\n"), 1)
	await(t, a.realNode, 1)
	g, err := a.Bus(1).Join(t.Context(), "g")
	if err != nil {
		t.Fatal(err)
	}
	body := make([]byte, 1000)
	send := func() {
		t.Helper()
		if err := g.Multicast(t.Context(), body); err != nil {
			t.Fatal(err)
		}
		conformance.Read(t, g, func(ev messaging.Event) bool {
			m, ok := ev.(*messaging.Message)
			return ok && bytes.Equal(m.Body, body)
		})
	}
	send()
	before := a.key(t, "stats.knet.handle.tx_compressed_packets")
	a.write(t, confText(37, 1, " transport: knet\n knet_compression_model: lz4\n"))
	if _, err := a.Bus(1).Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	send()
	if got := before + " " + a.key(t, "stats.knet.handle.tx_compressed_packets"); got != "0 1" {
		t.Errorf("compressed packets before and after the reload: %s", got)
	}
}
