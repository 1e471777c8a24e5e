// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/link"
)

// buildTestConfig builds the configuration of node1 in a two-node cluster, with the given lines added to the totem
// section. It also returns the log output.
func buildTestConfig(t *testing.T, totem string) (cfg engine.Config, log string) {
	t.Helper()
	var b strings.Builder
	s := newTestSource(t, t.TempDir(), "node1", confText(9, 2, totem), 1)
	s.Log = slog.New(slog.NewTextHandler(&b, nil))
	c, err := Load(s)
	if err == nil {
		cfg, err = Build(s, c)
	}
	if err != nil {
		t.Fatal(err)
	}
	return cfg, b.String()
}

func TestHeartbeatsUsePingSettingsOfKnet(t *testing.T) {
	iface := func(lines string) string { return " interface {\n linknumber: 0\n" + lines + " }\n" }
	for _, tc := range []struct {
		name, lines string
		want        link.Tuning
	}{
		{"not set", "", link.Tuning{}},
		{
			"all", "knet_ping_interval: 60\nknet_ping_timeout: 200\nknet_pong_count: 2\nknet_ping_precision: 100\n",
			link.Tuning{Interval: 60 * time.Millisecond, Limit: 200 * time.Millisecond, Beats: 2, Samples: 100},
		},
		{
			"a timeout of less than three heartbeats", "knet_ping_interval: 200\nknet_ping_timeout: 300\n",
			link.Tuning{Interval: 200 * time.Millisecond, Limit: 600 * time.Millisecond},
		},
		{"interval alone", "knet_ping_interval: 500\n", link.Tuning{Interval: 500 * time.Millisecond, Limit: 1800 * time.Millisecond}},
		{"more pongs than are kept", "knet_pong_count: 99\n", link.Tuning{Beats: link.MaxBeats}},
	} {
		cfg, _ := buildTestConfig(t, iface(tc.lines))
		if d := cmp.Diff(tc.want, cfg.Link.Tuned[0]); d != "" {
			t.Errorf("%s:\n%s", tc.name, d)
		}
		if _, err := link.New(cfg.Link); err != nil {
			t.Errorf("%s: %v", tc.name, err)
		}
	}
	// A longer heartbeat interval must also lengthen the time after which a silent node is declared down.
	usual, _ := buildTestConfig(t, "")
	slow, _ := buildTestConfig(t, iface("knet_ping_interval: 500\n"))
	if d, want := slow.Link.NodeLimit-usual.Link.NodeLimit, 500*time.Millisecond-usual.Link.Interval; d != want {
		t.Errorf("the longer interval extends the node timeout by %s, want %s", d, want)
	}
	cfg, _ := buildTestConfig(t, " transport: knet\n"+iface("knet_ping_interval: 60\nknet_ping_timeout: 200\n"))
	for key, want := range map[string]string{"knet_ping_interval": "60", "knet_ping_timeout": "200"} {
		if e, ok := cfg.Cmap.Get("runtime.config.totem.interface.0." + key); !ok || e.Value != want {
			t.Errorf("%s: %v, want %s", key, e, want)
		}
	}
}

func TestAllowedHeartbeatFailuresDetermineTokenTimeout(t *testing.T) {
	cfg, _ := buildTestConfig(t, " heartbeat_failures_allowed: 2\n")
	usual, _ := buildTestConfig(t, "")
	usual.Totem.Derive()
	// The retransmit interval is 3000 ms / 4.2 = 714 ms. The timeout is two such intervals
	// plus 50 ms of network delay.
	if cfg.Totem.Token != 1478*time.Millisecond || cfg.Totem.TokenRetransmit != usual.Totem.TokenRetransmit || cfg.Totem.Consensus != usual.Totem.Consensus {
		t.Errorf("token %s, sent again after %s, consensus %s", cfg.Totem.Token, cfg.Totem.TokenRetransmit, cfg.Totem.Consensus)
	}
	cfg, log := buildTestConfig(t, " heartbeat_failures_allowed: 4\n max_network_delay: 150\n")
	if cfg.Totem.Token != conf.DefaultToken || !strings.Contains(log, "must be less than the token timeout") {
		t.Errorf("token %s, log %s", cfg.Totem.Token, log)
	}
}

func TestTokenWarningIsPercentageOfTokenTimeout(t *testing.T) {
	for lines, want := range map[string]time.Duration{
		"":                                   2250 * time.Millisecond,
		" token: 3000\n token_warning: 50\n": 1500 * time.Millisecond,
		" token_warning: 0\n":                0,
	} {
		if cfg, _ := buildTestConfig(t, lines); cfg.TokenWarning != want {
			t.Errorf("%q: %s, want %s", lines, cfg.TokenWarning, want)
		}
	}
}

func TestCompressionFollowsConfiguration(t *testing.T) {
	for _, tc := range []struct{ lines, model, log string }{
		{"", "none", ""},
		{" knet_compression_model: lz4hc\n knet_compression_level: 9\n knet_compression_threshold: 500\n", "lz4hc", ""},
		{" knet_compression_model: lzma\n", "zstd", "lzma is not supported: zstd is used instead"},
	} {
		cfg, log := buildTestConfig(t, " transport: knet\n"+tc.lines)
		if e, ok := cfg.Cmap.Get("runtime.config.totem.knet_compression_model"); !ok || e.Value != tc.model ||
			(cfg.Packer != nil) != (tc.model != "none") || !strings.Contains(log, tc.log) {
			t.Errorf("%q: %v, packer %t, log %s", tc.lines, e, cfg.Packer != nil, log)
		}
	}
}

func TestExplicitConsensusExtendsTolerance(t *testing.T) {
	const margin = 416 * time.Millisecond // one heartbeat interval and two ticks
	for lines, want := range map[string]time.Duration{
		" token: 3000\n":                                             0,
		" token: 3000\n consensus: 6000\n":                           9*time.Second + margin,
		" token: 3000\n consensus: 6000\n node_down_timeout: 4000\n": 0,
	} {
		if cfg, _ := buildTestConfig(t, lines); cfg.Link.Tolerance.Truncate(time.Millisecond) != want || cfg.Link.IgnoreRefusals {
			t.Errorf("%q: the tolerance is %s, want %s", lines, cfg.Link.Tolerance, want)
		}
	}
	if cfg, log := buildTestConfig(t, " port_closed_evidence: no\n"); !cfg.Link.IgnoreRefusals || strings.Contains(log, "unknown key") {
		t.Errorf("port_closed_evidence has no effect: %s", log)
	}
}

func TestToleranceEndsBeforeQuorumLease(t *testing.T) {
	for lease, isShortened := range map[time.Duration]bool{0: false, 9500 * time.Millisecond: true, 12 * time.Second: false} {
		cfg, _ := buildTestConfig(t, " token: 3000\n consensus: 6000\n")
		var log strings.Builder
		full := cfg.Link.Tolerance
		cfg.Lease = lease
		fitToleranceToLease(Source{Log: slog.New(slog.NewTextHandler(&log, nil))}, &cfg)
		if (cfg.Link.Tolerance < full) != isShortened || strings.Contains(log.String(), "too short") != isShortened {
			t.Errorf("lease %s: the tolerance is %s, and the log says %q", lease, cfg.Link.Tolerance, &log)
		}
	}
}

// The last packet before a pause can be one heartbeat interval and half a tick old.
func TestDefaultTimersToleratePauseOfThreeSeconds(t *testing.T) {
	for nodes, token := range map[int]time.Duration{2: 3000 * time.Millisecond, 3: 3650 * time.Millisecond, 5: 4950 * time.Millisecond} {
		s := newTestSource(t, t.TempDir(), "node1", confText(9, nodes, ""), 1)
		c, err := Load(s)
		if err != nil {
			t.Fatal(err)
		}
		cfg, err := Build(s, c)
		if err != nil {
			t.Fatal(err)
		}
		if cfg.Totem.Token != token || cfg.Totem.Hold != maxDefaultHold {
			t.Errorf("%d nodes: token is %s and hold is %s, want %s and %s", nodes, cfg.Totem.Token, cfg.Totem.Hold, token, maxDefaultHold)
		}
		// corosync needs token + consensus, which is 2.2 times the token timeout, and holds the token for longer.
		l := cfg.Link
		if least, most := 3*time.Second+l.Interval+l.Tick(), token*11/10+l.Interval/2; l.NodeLimit <= least || l.NodeLimit > most {
			t.Errorf("%d nodes: a node is lost after %s, want more than %s and at most %s", nodes, l.NodeLimit, least, most)
		}
	}
}
