// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"strings"
	"testing"
)

// This test checks the value of the cmap key runtime.config.quorum.hold. The value is the longest time for which
// message delivery can pause after a ring change. The cluster controller uses the value to compute how long it may
// keep feeding the watchdog.
func TestCmapShowsHowLongMessageDeliveryCanPause(t *testing.T) {
	const net = "device {\nmodel: net\nvotes: 1\nnet {\nhost: 192.0.2.1\n}\n"
	const disk = "device {\nmodel: disk\nvotes: 1\ndisk {\npath: /disk\n}\n"
	for lines, want := range map[string]string{
		"":                               "",
		"lease: 6400\n":                  "6500",
		net + "}\n":                      "3000",
		"lease: 6400\n" + net + "}\n":    "6500",
		disk + "}\n":                     "8308",
		disk + "sync_timeout: 7000\n}\n": "7000",
		net + "heuristics {\nmode: sync\nexec_true: /bin/true\n}\n}\n": "18000",
		disk + "heuristics {\nmode: on\nexec_true: /bin/true\n}\n}\n":  "13308",
	} {
		text := strings.Replace(confText(9, 2, ""), "corosync_votequorum\n", "corosync_votequorum\n"+lines, 1)
		s := newTestSource(t, t.TempDir(), "node1", text, 1)
		c, err := Load(s)
		if err != nil {
			t.Fatal(err)
		}
		cfg, err := Build(s, c)
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := cfg.Cmap.Get("runtime.config.quorum.hold"); got.Value != want {
			t.Errorf("%q: got %q, want %q", lines, got.Value, want)
		}
	}
}
