// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nearest"
)

// A Rule names a kind of quorum setting or change that is refused, because it would defeat a guarantee. An
// administrator waives a rule by listing it in quorum.waived_rules.
type Rule string

// These rules concern the file.
const (
	LowExpectedVotes  Rule = "low-expected-votes"
	MasterWins        Rule = "master-wins"
	TestAlgorithm     Rule = "test-algorithm"
	ShrinkWithoutWait Rule = "shrink-without-wait"
	NoQuorumProvider  Rule = "no-quorum-provider"
	ArbiterOnNode     Rule = "arbiter-on-node"
)

// These rules concern the running daemon, which applies them when it opens the disk or gets the request.
const (
	CachedQuorumDisk  Rule = "cached-quorum-disk"
	LoweredVotes      Rule = "lowered-votes"
	TemporaryVotes    Rule = "temporary-votes"
	ReloadWhileAbsent Rule = "reload-while-absent"
	CanceledWait      Rule = "canceled-wait"
)

// A quorumRule is one row of the table of rules.
type quorumRule struct {
	name           Rule
	hazard, remedy string
	// find returns the key of the quorum section that breaks the rule, or "". It is nil if the rule does not concern
	// the file.
	find func(*Config) string
	// repair replaces the setting with a safe one, as the field instead describes. It is nil if there is no safe value.
	repair  func(*Config)
	instead string
}

// quorumRules returns the table of rules. A repair can affect the rules that follow it.
func quorumRules() []quorumRule {
	const forceIfDown = "start the absent nodes, or make sure that they are down and "
	return []quorumRule{{
		name:   LowExpectedVotes,
		hazard: "expected_votes is so far below the sum of all votes that two partitions can be quorate",
		remedy: "remove expected_votes",
		find:   func(c *Config) string { return keyIf(c.expectsTooFewVotes(), "expected_votes") },
		repair: func(c *Config) { c.Quorum.ExpectedVotes = Number{} }, instead: "the sum of all votes is expected",
	}, {
		name:   MasterWins,
		hazard: "with master_wins, the partition with the device's vote is quorate even if another one has a majority",
		remedy: "remove master_wins, and give the device one vote less than there are nodes",
		find: func(c *Config) string {
			return keyIf(c.Quorum.Device.Model != "" && c.Quorum.Device.MasterWins, "device.master_wins")
		},
		repair: func(c *Config) { c.Quorum.Device.MasterWins = false }, instead: "master_wins is ignored",
	}, {
		name:   TestAlgorithm,
		hazard: "the algorithm test gives the device's vote to every partition",
		remedy: "use ffsplit or lms",
		find: func(c *Config) string {
			return keyIf(c.Quorum.Device.Model == ModelNet && c.Quorum.Device.Net.Algorithm == "test", "device.net.algorithm")
		},
		repair: func(c *Config) { c.Quorum.Device.Net.Algorithm = "lms" }, instead: "lms is used",
	}, {
		name:   ShrinkWithoutWait,
		hazard: "with last_man_standing or allow_downscale, restarted nodes can form a second quorate partition",
		remedy: "set wait_for_all: 1",
		find:   func(c *Config) string { return keyIf(c.canShrink() && !c.waitsForAll(), "wait_for_all") },
		repair: func(c *Config) { c.Quorum.WaitForAll = Number{Value: 1, Set: true} }, instead: "wait_for_all is on",
	}, {
		name:   NoQuorumProvider,
		hazard: "without a quorum provider or a nodelist, every partition is quorate and may run all resources",
		remedy: "add a quorum section with provider: corosync_votequorum and expected_votes",
		find:   func(c *Config) string { return keyIf(c.Quorum.Provider == "" && len(c.Nodes) == 0, "provider") },
	}, {
		name:   ArbiterOnNode,
		hazard: "the arbitration server is a node of this cluster, so the loss of that one machine can cost the others their quorum",
		remedy: "use another machine, or remove the device with 'crm cluster remove --qdevice'",
		find:   func(c *Config) string { return keyIf(c.listsArbiter(), "device.net.host") },
	}, {
		name:   CachedQuorumDisk,
		hazard: "the quorum disk does not support direct I/O, so a node can miss the other nodes' writes and share the vote with them",
		remedy: "use a block device, or a file system that supports O_DIRECT",
	}, {
		name:   LoweredVotes,
		hazard: "the absent nodes would keep the former expected votes, and could form a second quorate partition",
		remedy: forceIfDown + "add --force",
	}, {
		name:   TemporaryVotes,
		hazard: "nodes that are absent or restart would not know the new votes, and could form a second quorate partition",
		remedy: "change quorum_votes in corosync.conf and reload while all nodes are present, or add --force",
	}, {
		name:   ReloadWhileAbsent,
		hazard: "the absent nodes would keep counting votes by the former file, and could form a second quorate partition",
		remedy: forceIfDown + "will not start with that file, and run 'corosync-cfgtool -R --force'",
	}, {
		name:   CanceledWait,
		hazard: "the absent nodes may be quorate with lowered votes or with a former quorum device",
		remedy: forceIfDown + "first run 'corosync-cmapctl -s quorum.force_next_change u8 1'",
	}}
}

func keyIf(isBroken bool, key string) string {
	if isBroken {
		return key
	}
	return ""
}

// Rules returns the names of all rules.
func Rules() (names []Rule) {
	for _, r := range quorumRules() {
		names = append(names, r.name)
	}
	return names
}

// Refusal returns the message that names the rule, its hazard, the remedy and the waiver.
func (r Rule) Refusal() string {
	row := quorumRules()[slices.Index(Rules(), r)]
	return fmt.Sprintf("rule %s: %s: %s (quorum.waived_rules in corosync.conf can waive the rule)", r, row.hazard, row.remedy)
}

// A Violation is a setting in the file that breaks a rule which is not waived.
type Violation struct {
	Rule Rule
	File string
	Line int
	// Instead describes the safe value that the [Config] has in place of the setting. It is "" if there is none.
	Instead string
}

func (v Violation) Error() string {
	return fmt.Sprintf("%s:%d: refused by %s", v.File, v.Line, v.Rule.Refusal())
}

// parseWaivers interprets quorum.waived_rules.
func (b *builder) parseWaivers(k Key) {
	var known []string
	for _, r := range Rules() {
		known = append(known, string(r))
	}
	for name := range strings.FieldsSeq(strings.ReplaceAll(k.Value, ",", " ")) {
		if !slices.Contains(known, name) {
			b.addError(k.Line, "waived_rules: %q is not a rule%s: use any of %s", name, nearest.Aside(name, known), strings.Join(known, ", "))
		}
		b.cfg.Quorum.Waived = append(b.cfg.Quorum.Waived, Rule(name))
	}
}

// applyRules records the violations of the file, and replaces those settings with safe values if there are any.
func (c *Config) applyRules() {
	for _, r := range quorumRules() {
		if r.find == nil || c.Waives(r.name) {
			continue
		}
		if key := r.find(c); key != "" {
			c.addViolation(r.name, key, r.instead)
			if r.repair != nil {
				r.repair(c)
			}
		}
	}
}

func (c *Config) addViolation(r Rule, key, instead string) {
	if !c.Waives(r) && !c.violates(r) {
		c.Violations = append(c.Violations, Violation{Rule: r, File: c.File, Line: cmp.Or(c.Quorum.lines[key], 1), Instead: instead})
	}
}

func (c *Config) violates(r Rule) bool {
	return slices.ContainsFunc(c.Violations, func(v Violation) bool { return v.Rule == r })
}

// Waives reports whether the file waives a rule.
func (c *Config) Waives(r Rule) bool { return slices.Contains(c.Quorum.Waived, r) }

// Introduced returns an error for each rule that c breaks and before does not, so that a file which already breaks a
// rule can still be edited and reloaded. If before is nil, it returns all violations.
func (c *Config) Introduced(before *Config) (errs []error) {
	for _, v := range c.Violations {
		if before == nil || !before.violates(v.Rule) {
			errs = append(errs, v)
		}
	}
	return errs
}

// ProtectionsOff lists the waivers, and the settings under which no guarantee is given.
func (c *Config) ProtectionsOff() (off []string) {
	for _, r := range c.Quorum.Waived {
		off = append(off, "waived rule "+string(r))
	}
	if c.isLastManStanding() {
		off = append(off, "last_man_standing")
	}
	if c.Quorum.AllowDownscale {
		off = append(off, "allow_downscale")
	}
	return off
}

// expectsTooFewVotes reports whether two disjoint sets of voters can reach the quorum. It makes an exception for
// two_node, which allows that by design and relies on fencing.
func (c *Config) expectsTooFewVotes() bool {
	q, expected := &c.Quorum, c.ExpectedVotes()
	_, all := c.countVotes()
	all += c.DeviceVotes()
	if c.isTwoNode() && !q.AutoTieBreaker {
		return false
	}
	return 2*(expected/2+1) <= all || (q.LastManStanding || q.AutoTieBreaker) && expected < all
}

// listsArbiter reports whether the arbitration server has the name or an address of a node. A short name matches the
// same name with a domain.
func (c *Config) listsArbiter() bool {
	d := &c.Quorum.Device
	return d.Model == ModelNet && slices.ContainsFunc(c.Nodes, func(n NodeConf) bool {
		for _, addr := range n.Addrs {
			if IsSameHost(addr, d.Net.Host) {
				return true
			}
		}
		return IsSameHost(n.Name, d.Net.Host)
	})
}

// IsSameHost reports whether two addresses are equal, or two host names are equal apart from case and a domain that
// only one of them has. It resolves no names.
func IsSameHost(a, b string) bool {
	x, errX := netip.ParseAddr(a)
	y, errY := netip.ParseAddr(b)
	if errX == nil || errY == nil {
		return x.Unmap().WithZone("") == y.Unmap().WithZone("")
	}
	a, b = strings.ToLower(strings.TrimSuffix(a, ".")), strings.ToLower(strings.TrimSuffix(b, "."))
	shortA, _, _ := strings.Cut(a, ".")
	shortB, _, _ := strings.Cut(b, ".")
	return a != "" && (a == b || a == shortB || b == shortA)
}

// NoteArbiterOnNode records that the arbitration server is a node, which the caller has found by resolving names.
func (c *Config) NoteArbiterOnNode() { c.addViolation(ArbiterOnNode, "device.net.host", "") }
