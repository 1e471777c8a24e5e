// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"bytes"
	"strconv"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/compress"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
)

// This test checks that two nodes can exchange messages if only one of them compresses messages, as can happen
// during a reload.
func TestNodesWithAndWithoutCompressionInteroperate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 2)
		l.Tune = func(c *engine.Config) {
			c.Transport = "knet"
			if c.Self != 1 {
				return
			}
			var err error
			if c.Packer, err = compress.New("lz4", 0, 0); err != nil {
				t.Fatal(err)
			}
		}
		l.StartAll()
		defer l.StopAll()
		l.Await(1, true, 1, 2)
		l.Await(2, true, 1, 2)
		body := bytes.Repeat([]byte("long and dull "), 10000)
		var groups [2]messaging.Group
		for i := range groups {
			var err error
			if groups[i], err = l.Nodes[messaging.NodeID(i+1)].Bus.Join(t.Context(), "g"); err != nil {
				t.Fatal(err)
			}
		}
		for _, g := range groups {
			conformance.Read(t, g, func(ev messaging.Event) bool { return conformance.Members(ev) == 2 })
		}
		for _, sender := range groups {
			if err := sender.Multicast(t.Context(), body); err != nil {
				t.Fatal(err)
			}
			for _, g := range groups {
				conformance.Read(t, g, func(ev messaging.Event) bool {
					m, ok := ev.(*messaging.Message)
					if ok && !bytes.Equal(m.Body, body) {
						t.Errorf("got %d bytes from %d bytes of input", len(m.Body), len(body))
					}
					return ok
				})
			}
		}
		for node, want := range map[messaging.NodeID]string{1: "1 1", 2: "0 1"} {
			es, err := l.Nodes[node].Bus.Cmap(t.Context(), "stats.knet.handle.")
			if err != nil {
				t.Fatal(err)
			}
			stat := map[string]uint64{}
			for _, e := range es {
				stat[e.Key[len("stats.knet.handle."):]], _ = strconv.ParseUint(e.Value, 10, 64)
			}
			if got := strconv.FormatUint(stat["tx_compressed_packets"], 10) + " " + strconv.FormatUint(stat["rx_compressed_packets"], 10); got != want {
				t.Errorf("node %d: packed and unpacked %s, want %s", node, got, want)
			}
			if stat["rx_compressed_original_bytes"] != uint64(len(body)) || stat["rx_compressed_size_bytes"] > uint64(len(body))/10 {
				t.Errorf("node %d: %v", node, stat)
			}
		}
	})
}
