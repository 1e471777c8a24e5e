// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func netDevice(lines string) string {
	return "device {\nmodel: net\nvotes: 1\nnet {\n" + lines + "\n}\n}"
}

func TestUnsafeSettingIsReplacedUnlessItsRuleIsWaived(t *testing.T) {
	expected := func(c *Config) any { return c.Voting(1).ExpectedVotes }
	waits := func(c *Config) any { return c.Voting(1).WaitForAll }
	for _, tc := range []struct {
		nodes        int
		options      string
		rule         Rule
		value        func(*Config) any
		safe, waived string
	}{
		{5, "expected_votes: 3", LowExpectedVotes, expected, "5", "3"},
		{2, "expected_votes: 1", LowExpectedVotes, expected, "2", "1"},
		{5, "expected_votes: 4\nauto_tie_breaker: 1", LowExpectedVotes, expected, "5", "4"},
		{2, "expected_votes: 1\ntwo_node: 1\nauto_tie_breaker: 1", LowExpectedVotes, expected, "2", "1"},
		{3, "expected_votes: 1\ntwo_node: 1", LowExpectedVotes, expected, "3", "1"},
		{4, "expected_votes: 2\nprovider: ", LowExpectedVotes, expected, "4", "2"},
		{4, "expected_votes: 3\n" + netDevice("host: 192.0.2.9"), LowExpectedVotes, expected, "5", "3"},
		{5, "last_man_standing: 1\nwait_for_all: 0", ShrinkWithoutWait, waits, "true", "false"},
		{5, "allow_downscale: 1\nwait_for_all: 0", ShrinkWithoutWait, waits, "true", "false"},
		{
			2, netDevice("host: 192.0.2.9\nalgorithm: test"), TestAlgorithm,
			func(c *Config) any { return c.Quorum.Device.Net.Algorithm }, "lms", "test",
		},
		{
			3, "device {\nmodel: disk\nmaster_wins: 1\ndisk {\npath: /dev/x\n}\n}", MasterWins,
			func(c *Config) any { return c.Quorum.Device.MasterWins }, "false", "true",
		},
		{2, netDevice("host: 192.0.2.2"), ArbiterOnNode, expected, "3", "3"},
		{0, "provider: ", NoQuorumProvider, expected, "0", "0"},
	} {
		c := readVoting(t, tc.nodes, tc.options)
		if errs := c.Introduced(nil); len(errs) != 1 || !strings.Contains(errs[0].Error(), "rule "+string(tc.rule)) {
			t.Errorf("%q: the violations are %v, want %s", tc.options, errs, tc.rule)
		}
		if errs := c.Introduced(c); len(errs) > 0 {
			t.Errorf("%q: an unchanged file introduces %v", tc.options, errs)
		}
		waived := readVoting(t, tc.nodes, tc.options+"\nwaived_rules: "+string(tc.rule))
		if len(waived.Violations) > 0 || waived.ProtectionsOff()[0] != "waived rule "+string(tc.rule) {
			t.Errorf("%q: despite the waiver, got %v and %q", tc.options, waived.Violations, waived.ProtectionsOff())
		}
		if got, want := fmt.Sprint(tc.value(c), "/", tc.value(waived)), tc.safe+"/"+tc.waived; got != want {
			t.Errorf("%q: the values without and with the waiver are %s, want %s", tc.options, got, want)
		}
	}
}

func TestSafeSettingsBreakNoRule(t *testing.T) {
	for options, nodes := range map[string]int{
		"expected_votes: 4":              5,
		"expected_votes: 9":              5,
		"two_node: 1\nexpected_votes: 1": 2,
		"two_node: 1\nwait_for_all: 0":   2,
		"allow_downscale: 1":             5,
		"expected_votes: 3":              0,
		netDevice("host: 192.0.2.3"):     2,
	} {
		if c := readVoting(t, nodes, options); len(c.Violations) > 0 {
			t.Errorf("%q: %v", options, c.Violations)
		}
	}
}

func TestMistypedWaiverIsAnError(t *testing.T) {
	_, err := Read("f", []byte("quorum {\nwaived_rules: test-algorithm, master_wins\n}\n"))
	if err == nil || !strings.Contains(err.Error(), `did you mean "master-wins"`) {
		t.Errorf("got %v", err)
	}
}

func TestHostsAreComparedWithoutResolving(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"node3", "NODE3.example."}:            true,
		{"2001:db8::1", "2001:db8:0::1"}:       true,
		{"node3.a.example", "node3.b.example"}: false,
		{"192.0.2.1", "192"}:                   false,
		{"", ""}:                               false,
	} {
		if IsSameHost(pair[0], pair[1]) != want || IsSameHost(pair[1], pair[0]) != want {
			t.Errorf("%q: want %t", pair, want)
		}
	}
}

func TestManualListsEveryRule(t *testing.T) {
	page, err := os.ReadFile("../../docs/operations/quorum.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range Rules() {
		if !strings.Contains(string(page), "| `"+string(r)+"` |") {
			t.Errorf("the page has no row for %s", r)
		}
	}
}
