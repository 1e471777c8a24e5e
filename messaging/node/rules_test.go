// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"net/netip"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/quorum"
)

func withQuorumLines(text, lines string) string {
	return strings.Replace(text, "quorum {\n", "quorum {\n"+lines+"\n", 1)
}

func TestReloadRefusesOnlyTheViolationsThatItIntroduces(t *testing.T) {
	safe := confText(41, 3, "")
	unsafe := withQuorumLines(safe, "expected_votes: 1")
	n := startReloadable(t, 1, unsafe, 1)
	await(t, n.realNode, 1)
	if v := n.View(); v.ExpectedVotes != 3 || !strings.Contains(n.key(t, messaging.RefusedPrefix+"low-expected-votes"), "meanwhile") {
		t.Errorf("the node started with %d expected votes", v.ExpectedVotes)
	}
	for _, step := range []struct{ text, refusal string }{
		{unsafe, ""},
		{safe, ""},
		{unsafe, "rule low-expected-votes"},
		{withQuorumLines(safe, "allow_downscale: 1\nwait_for_all: 0"), "rule shrink-without-wait"},
		{withQuorumLines(unsafe, "waived_rules: low-expected-votes"), "rule reload-while-absent"},
		{withQuorumLines(unsafe, "waived_rules: low-expected-votes reload-while-absent"), ""},
	} {
		n.write(t, step.text)
		if _, err := n.Bus(1).Reload(t.Context()); (err == nil) != (step.refusal == "") || err != nil && !strings.Contains(err.Error(), step.refusal) {
			t.Fatalf("got %v, want %q for:\n%s", err, step.refusal, step.text)
		}
	}
	if got := n.key(t, messaging.UnprotectedKey); got != "waived rule low-expected-votes, waived rule reload-while-absent" {
		t.Errorf("the status shows %q", got)
	}
}

func TestNodeStartsBesideArbitrationServerOnlyIfItHasUsedIt(t *testing.T) {
	for _, host := range []string{"node2", "127.0.9.2", "alias"} {
		text := withQuorumLines(confText(9, 2, ""), "device {\nmodel: net\nnet {\nhost: "+host+"\n}\n}")
		s := newTestSource(t, t.TempDir(), "node1", text, 1)
		s.Machine.Resolve = func(string) ([]netip.Addr, error) { return []netip.Addr{netip.MustParseAddr("127.0.9.2")}, nil }
		c, err := Load(s)
		if err != nil {
			t.Fatal(err)
		}
		cfg, err := Build(s, c)
		if err == nil || !strings.Contains(err.Error(), "rule arbiter-on-node") {
			t.Fatalf("%s: the first start gave %v", host, err)
		}
		if err := os.MkdirAll(s.StateDir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := cfg.SaveDevice(quorum.DeviceTerms{ID: cfg.Quorum.DeviceID, Votes: 1}); err != nil {
			t.Fatal(err)
		}
		if cfg, err = Build(s, c); err != nil || len(cfg.Cmap.Prefix(messaging.RefusedPrefix)) != 1 {
			t.Errorf("%s: a later start gave %v, or does not report the violation", host, err)
		}
	}
}
