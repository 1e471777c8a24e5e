// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testkit"
	"github.com/quorate/quorate/internal/testkit/tier"
)

// A mutant is a state machine with one injected bug, made by replacing text in a source
// file. Mutants verify that the checkers can fail.
type mutant struct {
	name, file, old, new string
	rule                 string // the rule that must be violated, or "" for any
	run                  string // the tests that must fail, or "" for the default tests
}

// A plan holds extra settings for testing a mutant. Only some mutants need a plan.
type plan struct {
	kind string // quorum options for all seeds, or "" for random ones
	pkg  string // package whose tests must fail, or "" for this package
	// The links field is the value for QUORATE_SIM_LINKS. If it is "1", the nodes have several
	// links in every run.
	links string
}

// plans maps mutant names to their plans.
var plans = map[string]plan{
	"a lost token is resent on the same link only":        {pkg: "../../messaging/link"},
	"tokens use only one link despite link trouble":       {links: "1"},
	"a silent link is used until it is down":              {pkg: "../../messaging/link"},
	"a silent device stalls synchronization":              {pkg: "../../messaging/engine"},
	"recovery messages are stored by their flag":          {pkg: "../../messaging/totem"},
	"a slot outside of the window is used":                {pkg: "../../messaging/totem"},
	"two_node has no effect":                              {kind: "two_node"},
	"wait_for_all has no effect":                          {kind: "plain"},
	"each half has the tie breaker":                       {kind: "auto_tie_breaker"},
	"the tie breaker is always the lowest":                {kind: "auto_tie_breaker"},
	"the last of the list decides":                        {kind: "auto_tie_breaker"},
	"the window lowers nothing":                           {kind: "last_man_standing"},
	"downscaling goes below what is configured":           {kind: "allow_downscale"},
	"a clean leave lowers nothing":                        {kind: "allow_downscale"},
	"nothing is tracked":                                  {kind: "expected_votes_tracking"},
	"the device's vote outlives its ring":                 {kind: "device ffsplit"},
	"a vote for the next ring counts in the previous one": {kind: "device lms"},
	"a withdrawn vote is announced":                       {kind: "device lms"},
	"winners are told before losers have answered":        {kind: "device ffsplit"},
	"a silent client is assumed to have dropped the vote": {kind: "device lms"},
	"an even split has no winner":                         {kind: "device ffsplit"},
	"lms picks no winner":                                 {kind: "device lms"},
	"a vote lasts too long":                               {kind: "device lms"},
	"all changes wait for the device":                     {kind: "device ffsplit"},
	"a request may cause a loss of quorum":                {kind: "administrator raise"},
	"leases of lost nodes are not waited for":             {kind: "plain+lease"},
	"a lease runs from the last token":                    {kind: "plain+lease"},
	"an intermediate ring ends the lease wait":            {pkg: "../../messaging/quorum"},
	"tokens of the next ring renew a view":                {pkg: "../../messaging/quorum"},
	"each node has one vote":                              {kind: "votes"},
	"half is a majority":                                  {kind: "plain"},
}

// defaultTests lists the tests that are run against a mutant by default. The tests run in this order until one of
// them fails. The order matters because the second test can take a very long time if the mutant slows the ring
// down.
var defaultTests = []string{"^TestRings$", "^TestRingRecoversFromEveryPacketLoss$"}

// diskVoteTest selects the simulation of nodes that share a quorum disk.
const diskVoteTest = "^TestAtMostOnePartitionGetsDiskVote$"

// interruptionTest is the -run pattern for the test that interrupts a cluster while it changes its
// quorum rule.
const interruptionTest = "^TestInterruptedQuorumRuleChangeCausesNoSplitBrain$"

var mutants = []mutant{
	{"a retransmitted token is accepted", "token.go", "if t.TokenSeq <= c.tokenSeq {", "if t.TokenSeq+100 <= c.tokenSeq {", "", ""},
	{"a token of any ring is accepted", "token.go", "|| t.Ring != c.ring {", "{", "", ""},
	{"aru only rises", "token.go", "s.aru < t.Aru || t.AruAddr == c.self", "t.AruAddr == c.self", "", ""},
	{"messages are released when sent", "token.go", "s.release(min(t.Aru, c.lastAru, s.delivered))", "s.release(s.delivered)", "", ""},
	{"requests are not served", "token.go", "case s.has(seq) && sent < allowed:", "case s.has(seq) && sent < 0:", "", ""},
	{
		"delivery skips gaps", "submit.go", "for c.cur.delivered < c.cur.aru {",
		"for c.cur.delivered < c.cur.high {\nif !c.cur.has(c.cur.delivered+1) {\nc.cur.delivered++\ncontinue\n}", "total order", "",
	},
	{"old messages are accepted in commit", "submit.go", "(c.state == Operational || c.state == Gather)", "true", "virtual synchrony", ""},
	{
		"messages do not wait for the synchronization", "recovery.go", "c.waitSync = c.cfg.HoldForSync",
		"c.waitSync = false", "only corrupt sync messages are refused", "",
	},
	{"old messages are not retransmitted", "recovery.go", "if seq > lower && low < high {", "if false {", "virtual synchrony", ""},
	{"one message too few is retransmitted", "recovery.go", "max(low, c.cur.released) + 1; seq", "max(low, c.cur.released) + 2; seq", "virtual synchrony", ""},
	{"a lower member is assumed to have every message", "recovery.go", "lower = max(lower, m.Aru)", "lower = max(lower, m.High)", "virtual synchrony", ""},
	{"recovered messages are not stored", "recovery.go", "c.cur.put(m.Seq, packet, m.Origin, m.Recovery)", "_ = packet", "virtual synchrony", ""},
	{"every node of both rings is a transitional member", "recovery.go", "return m.OldRing == c.oldRing", "return true", "transitional agreement", ""},
	{"recovery ends before all members have all messages", "recovery.go", "if c.flagCount >= 3 && c.installSeq <= t.Aru {", "if c.flagCount >= 1 {", "", ""},
	{"nothing is delivered in the transitional configuration", "recovery.go", "for c.cur.delivered < c.cur.high {", "for false {", "", ""},
	{"messages of departed nodes are delivered after a gap", "recovery.go", "&& c.transMemb.has(m.origin) {", "{", "sender is a transitional member", ""},
	{"a fragmented message continues in the next ring", "recovery.go", "c.queue.Restart()", "", "", ""},
	{"a small message overtakes its own flow", "submit.go", "&& !c.queue.Holds(flow)", "", "fifo", ""},
	{
		"a whole message aborts reassembly", "pack/pack.go", "return msg, true, nil\n\t\t}\n\t\tif len",
		"a.Reset()\nreturn msg, true, nil\n\t\t}\n\t\tif len", "", "",
	},
	{
		"a restart forgets the ring number", "core.go", "Seq: min(ev.SavedRingSeq, wire.MaxRingSeq-reserveAhead) + 1}",
		"Seq: min(ev.SavedRingSeq, 0) + 1}", "ring ids grow", "",
	},
	{"ring numbers start from the last ring", "commit.go", "seq := c.maxRingSeq + 4", "seq := c.oldRing.Seq + 4", "", ""},
	{
		"the aru reported is the highest held", "commit.go", "e.OldRing, e.Aru, e.High = c.oldRing, c.cur.aru, c.cur.high",
		"e.OldRing, e.Aru, e.High = c.oldRing, c.cur.high, c.cur.high", "virtual synchrony", "",
	},
	{"old messages wait for the transitional", "recovery.go", "RingID{}\n\tc.deliverContiguous()", "RingID{}", "", ""},
	{"recovery does not wait for senders", "recovery.go", "if t.Retransmit {\n\t\tc.flagCount = 0", "if false {\n\t\tc.flagCount = 0", "", ""},
	{"copies from other rings are stored", "recovery.go", "if m.Ring != c.cur.ring {", "if false {", "", ""},
	{
		"a second attempt forgets the old ring", "commit.go", "c.markRingDead(c.ring)\n",
		"c.markRingDead(c.ring)\nif c.ring != c.oldRing {\nc.cur = newMsgSet(c.oldRing)\n}\n", "", "",
	},
	{"every fragment has the data of the first", "pack/pack.go", "msg[q.offset:q.offset+n]...", "msg[:n]...", "no creation", ""},
	{
		"a message is delivered when it is sent", "submit.go", "s.put(seq, packet, c.self, m.Recovery)",
		"if s.put(seq, packet, c.self, m.Recovery); c.state == Operational {\nc.deliver(s.ring, s.at(seq))\n}", "", "",
	},
	// These mutants imitate bugs from current or past versions of corosync.
	{
		"recovery messages are stored by their flag", "submit.go", "case c.state == Recovery && m.Ring == c.next.ring:",
		"case c.state == Recovery && m.Ring == c.next.ring && !m.Recovery:\ns = c.cur\n" +
			"case c.state == Recovery && m.Ring == c.next.ring:", "", "^TestMessageFromNewRingIsStoredSeparatelyDuringRecovery$",
	},
	{
		"counters change before the duplicate check", "token.go", "	if t.TokenSeq <= c.tokenSeq {",
		"	c.acceptToken(t)\n	if t.TokenSeq <= c.tokenSeq {", "", "^TestDuplicateTokensDoNotDisturbIdleRing$",
	},
	{
		"recovery accepts the commit token of any ring", "commit.go",
		"case c.state == Recovery && full && ct.Ring == c.ring && members[0] == c.self &&\n" +
			"\t\tct.TokenSeq >= c.lastCommitSeq && !c.originated:", "case c.state == Recovery && full && !c.originated:", "", "",
	},
	{
		"a count is not checked", "wire/order.go", "	if len(b) != tokenFixed+8*int(n) {",
		"	if false {", "", "^TestMalformedPacketsCauseNoPanicOrMemoryGrowth$",
	},
	{
		"a commit token's index is not checked", "wire/membership.go", "if n == 0 || n > MaxNodes || filled > n {",
		"if n == 0 || n > MaxNodes {", "", "^TestMalformedPacketsCauseNoPanicOrMemoryGrowth$",
	},
	{"each ring number is written", "core.go", "reserveAhead = 4096", "reserveAhead = 1024", "ring numbers are written rarely", ""},
	{
		"a sequence number out of range panics", "msgset.go",
		"if seq <= s.released || seq > s.released+uint64(len(s.slots)) {\n\t\treturn nil",
		"if seq <= s.released || seq > s.released+uint64(len(s.slots)) {\n\t\tpanic(seq)", "", "",
	},
	{
		"synchronization waits for a departed node", "cpg/cpg.go", "c.ring, c.nodes = ring, slices.Sorted(maps.Keys(now))",
		"c.ring, c.nodes = ring, slices.Sorted(maps.Keys(setOf(append(c.nodes, members...))))", "", "",
	},
	{
		"synchronization waits for an invalid sync message", "cpg/cpg.go",
		"	return []Action{&Refused{Node: from, Why: why}}", "	return []Action{&Refused{Node: from, Why: why}}[:0]", "", "",
	},

	{"a ring is agreed to before its number is durable", "core.go", "	if seq <= c.durable {", "	if true {", "ring number durable", ""},
	{
		"a slot outside of the window is used", "msgset.go", "if seq <= s.released || seq > s.released+uint64(len(s.slots)) {",
		"if seq <= s.released {", "", "^TestMessageSetHandlesCollidingSequenceNumbers$",
	},
	{"a node ignores the window", "flow.go", "max(min(most, cfg.Window-int(t.Fcc)), 0)", "most", "window", ""},
	{"the retransmit flag stays", "recovery.go", "t.Retransmit, c.setRetrans = false, false", "c.setRetrans = false", "one ring after the faults", ""},
	{"a suspicion is never cleared", "gather.go", "c.suspects = c.suspects.minus(nodeSet{n})", "_ = n", "", ""},
	{
		"penalties never expire", "penalty.go", "e.until = now + min(unit<<min(over-1, 10), penaltyMax)",
		"e.until = now + time.Hour", "one ring after the faults", "",
	},
	{"a ring admits nodes that it cannot hear", "clique.go", "	if len(best) == len(all) {", "	if true {", "", "^TestOneWayLinksProduceStableRings$"},
	{"a newcomer is not told that it is refused", "clique.go", "			set = set.with(d.node)\n", "", "", "^TestOneWayLinksProduceStableRings$"},
	{"the first accuser always wins", "clique.go", "return len(accused) > 1", "return false", "", "^TestRingExcludesNodeWithTwoBrokenLinks$"},
	{
		"an accusation of dead nodes stays in doubt", "clique.go", "accused = accused.filter(c.consensus.has)",
		"_ = accused", "", "^TestDeadNodesAreRemovedWithoutWaitingForConsensus$",
	},
	{
		"a local pause counts as silence of the peers", "link/link.go", "step = min(elapsed, planned+step)",
		"step = elapsed", "", "^TestResumedNodeDoesNotDeclarePeersDead$",
	},
	{"a lost token is resent on the same link only", "link/route.go", "vital || token &&", "token &&", "", "^TestRetransmittedTokenIsSentOnAllLinks$"},
	{
		"tokens use only one link despite link trouble", "link/route.go",
		"vital || token && ps != nil && !ps.sure", "vital && ps != nil", "links keep the ring", "",
	},
	{
		"a silent link is used until it is down", "link/route.go", "return p.up && p.silence < 2*c.cfg.interval(p.link)+2*c.cfg.Tick()",
		"return p.up", "", "^TestNodesStopUsingFailedLinkBeforeTimeout$",
	},
	{"a packet is accepted twice", "auth/guard.go", "	if !s.win.isFresh(h.counter) {", "	if false {", "", "^TestReplayedPacketsAreRejected$"},
	{"packets from before the start are accepted", "auth/hello.go", "		s.win.rejectEarlier()\n", "", "", "^TestReplayedPacketsAreRejected$"},
	{
		"partitioned members stay in their groups", "cpg/cpg.go", "	c.trans = setOf(members)\n	if !c.syncing {",
		"	c.trans = setOf(members)\n	if false {", "virtual synchrony of groups", "",
	},
	{
		"a member that leaves stays in its group", "cpg/cpg.go",
		"	case m.kind == kindLeave:\n		c.remove(id, name)\n", "	case m.kind == kindLeave:\n", "group changes once", "",
	},
	{"synchronization ends without the last node", "cpg/cpg.go", "if len(c.got) == len(c.nodes) {", "if len(c.got) >= max(len(c.nodes)-1, 1) {", "", ""},
	{"the members of a new node are not added", "cpg/cpg.go", "			c.add(id, l.pid, l.group)\n			joined", "			joined", "", ""},
	// Bugs in the quorum options.
	{
		"a silent device stalls synchronization", "engine/device.go", "if a.needsDevice && e.ring == ring {",
		"if a == nil && e.ring == ring {", "", "^TestMembershipChangeWaitsForQuorumDevice$",
	},
	{"two_node has no effect", "quorum/count.go", "	if c.cfg.TwoNode && nodes <= 2 {", "	if false && nodes <= 2 {", "two_node", ""},
	{"wait_for_all has no effect", "quorum/memory.go", "c.wfa = c.waitsForAll() && waits", "c.wfa = false", "wait for all", ""},
	{
		"each half has the tie breaker", "quorum/rule.go",
		"slices.Contains(c.members, r.Tie) && c.nodes[r.Tie].info.isInformed()", "r.Tie != 0", "auto_tie_breaker", "",
	},
	{"the tie breaker is always the lowest", "quorum/rule.go", "return slices.Max(c.members)", "return slices.Min(c.members)", "auto_tie_breaker", ""},
	{
		"the last of the list decides", "quorum/rule.go", "for _, id := range c.cfg.TieBreakers {",
		"for _, id := range slices.Backward(c.cfg.TieBreakers) {", "auto_tie_breaker", "",
	},
	{
		"each node uses its own rule", "quorum/memory.go",
		"c.rule, c.next = newerRule(c.rule, m.Rule), newerRule(c.next, m.Next)", "_ = m.Rule", "", interruptionTest,
	},
	{"an unfinished proposal is ignored", "quorum/rule.go", " && c.satisfies(c.next, informedOnly)", "", "", interruptionTest},
	{
		"one confirmation is enough", "quorum/round.go", "	if len(c.round.unconfirmed) > 0 {\n		return nil",
		"	if false {\n		return nil", "", interruptionTest,
	},
	{"restarted nodes count toward lowered votes", "quorum/quorum.go", "c.isAccepted(c.ignoresRestartedNodes())", "c.isAccepted(false)", "", interruptionTest},
	{"any node counts toward lowered votes", "quorum/rule.go", "if len(r.Voters) > 0 {", "if false {", "", interruptionTest},
	{"the window lowers nothing", "quorum/round.go", "if !c.quorate || !c.cfg.LastManStanding {", "if true {", "last_man_standing", ""},
	{
		"half of the electorate wins without the tie breaker", "quorum/rule.go",
		"2*informed == expected && c.hasTieBreaker(r)", "2*informed == expected", "", interruptionTest,
	},
	{"downscaling goes below what is configured", "quorum/round.go", "want = max(want, c.barrier); want", "want", "allow_downscale", ""},
	{"a clean leave lowers nothing", "quorum/round.go", "if !c.cfg.AllowDownscale || !c.quorate {", "if true {", "allow_downscale", ""},
	{"nothing is tracked", "quorum/count.go", "if c.cfg.Tracking && high > c.tracked {", "if false {", "expected_votes_tracking", ""},
	{
		"the device's vote outlives its ring", "quorum/quorum.go", "	c.device &^= FlagDeviceCast\n	c.between = true",
		"	c.between = true", "one side has the device's vote", "",
	},
	{
		"a vote for the next ring counts in the previous one", "quorum/quorum.go",
		"	if c.between && gained {", "	if false && gained {", "one quorate side", "",
	},
	{
		"a withdrawn vote is announced", "quorum/quorum.go", "(c.device | FlagDeviceAlive) &^ FlagDeviceCast",
		"c.device | FlagDeviceAlive", "one side has the device's vote", "",
	},
	{
		"winners are told before losers have answered", "qnetd/decide.go",
		"if cl.sent.holds && !slices.Contains(k.winners, cl.node) {", "if false && cl.sent.holds {", "one quorate side", "",
	},
	{
		"a silent client is assumed to have dropped the vote", "qnetd/core.go",
		"if !orderly && cl.sent.holds {", "if false {", "one side has the device's vote", "",
	},
	{"an even split has no winner", "qnetd/decide.go", "		case n == configured:\n", "		case false:\n", "the device decides", ""},
	{
		"lms picks no winner", "qnetd/decide.go", "		best = lastManStanding(k, parts)\n",
		"		_ = lastManStanding(k, parts)\n", "the device decides", "",
	},
	{"a vote lasts too long", "qdevice/api.go", "const LeaseFactor = 1.25", "const LeaseFactor = 4.25", "one side has the device's vote", ""},
	{
		"all changes wait for the device", "quorum/quorum.go",
		"return votes < need && (c.cfg.Device.MasterWins || votes+c.cfg.Device.Votes >= need)",
		"return votes+need > 0", "only a decisive device is waited for", "",
	},
	{
		"a request may cause a loss of quorum", "quorum/requests.go",
		"if c.quorate && total < max((v+2)/2, (total+2)/2) && !c.isTwoNodeActive() {", "if false {", "requests keep quorum", "",
	},
	{"leases of lost nodes are not waited for", "quorum/lease.go", "	return l.act\n", "	return 0\n", "lease", ""},
	{"a lease runs from the last token", "quorum/lease.go", "	return l.before + l.length, true", "	return l.last + l.length, true", "lease", ""},
	{
		"an intermediate ring ends the lease wait", "quorum/lease.go", "	l.parted = false\n",
		"	l.parted, l.act = false, 0\n", "", "^TestRingChangeDoesNotShortenWaitForLeaseExpiry$",
	},
	{
		"tokens of the next ring renew a view", "quorum/lease.go", "	if l.gone {\n		l.started",
		"	if false {\n		l.started", "", "^TestLeaseIsNotExtendedByTheNextRing$",
	},
	{
		"each node has one vote", "quorum/count.go", "			votes += n.info.Votes\n			nodes++",
		"			votes++\n			nodes++", "one quorate side", "",
	},
	{
		"half is a majority", "quorum/count.go", "c.quorum = max((high+2)/2, (total+2)/2)\n	if",
		"c.quorum = max((high+1)/2, (total+1)/2)\n	if", "one quorate side", "",
	},

	// Bugs in the quorum disk.
	{
		"late writes to the disk still count", "qdevice/disk/core.go", "if c.reads == 0 || c.now-c.lastRead >= maxGap {",
		"if c.reads == 0 || maxGap < 0 {", "", "^TestDelayedWriteDoesNotRenewLease$",
	},
	{
		"the next leader of the disk does not wait for the end of the lease", "qdevice/disk/core.go",
		"case started-c.leader.since >= c.cfg.takeoverDelay() && c.shouldLead():",
		"case started-c.leader.since >= c.cfg.maxIOTime() && c.shouldLead():", "", diskVoteTest,
	},
	{
		"a leader is trusted after one read", "qdevice/disk/core.go", "trusted: c.lastRead, changed: c.reads > 0}",
		"trusted: ev.Start, changed: true}\nreturn", "", diskVoteTest,
	},
	{"terms of the disk do not grow", "qdevice/disk/core.go", "r.Term = c.term + 1", "r.Term = c.term", "", diskVoteTest},
	{
		"a node that lost the disk keeps its vote", "qdevice/disk/core.go",
		"	if at, ok := c.Deadline(); ok && c.now >= at {\n		c.vote(false)",
		"	if false {\n		c.vote(false)", "", diskVoteTest,
	},
	{
		"a claim of the disk is verified too early", "qdevice/disk/core.go", "if c.verify == 0 || started < c.verify {",
		"if c.verify == 0 {", "", "^TestDelayedWriteDoesNotRenewLease$",
	},

	{"a ring uses the newest version of its lowest member", "commit.go", "ct.Speaks = ct.Speaks.And(c.cfg.Speaks)\n", "", "one version on a ring", ""},
	{
		"the transitional configuration lists the new members", "recovery.go",
		"Ring: c.ring, Members: c.transMemb, Left", "Ring: c.ring, Members: c.newMemb, Left", "", "",
	},
}

const mutantSeeds = "1000"

var mutantPart = tier.PartFlag()

// TestCheckersCatchMutants builds each mutant and requires the simulation to fail on
// it. It is slow, so it runs only in the full tier.
func TestCheckersCatchMutants(t *testing.T) {
	tier.RequireFull(t)
	for i, m := range mutants {
		if !mutantPart.Includes(i) {
			continue
		}
		if p := plans[m.name]; p.kind+p.links != "" && m.run == "" {
			m.run = "^TestRings$"
		}
		t.Run(strings.ReplaceAll(m.name, " ", "_"), func(t *testing.T) { m.test(t) })
	}
	slices.Sort(caughtAfter)
	if n := len(caughtAfter); n > 0 {
		t.Logf("part %v of %d mutants; random seeds caught %d, which took a median of %d seeds and at most %d",
			mutantPart, len(mutants), n, caughtAfter[n/2], caughtAfter[n-1])
	}
}

func (m *mutant) test(t *testing.T) {
	p := plans[m.name]
	if strings.HasPrefix(m.file, "qdevice/disk/") {
		p.pkg = "../../messaging/qdevice/disk"
	}
	if m.run == interruptionTest {
		p.pkg = "../../messaging/quorum"
	}
	bin := testkit.Plant(t, cmp.Or(p.pkg, "."), filepath.Join("..", "..", "messaging", m.path()), m.old, m.new)
	tests := defaultTests
	if m.run != "" {
		tests = []string{m.run}
	}
	var out []byte
	var err error
	for _, pattern := range tests {
		run := exec.CommandContext(t.Context(), bin, "-test.run", pattern, "-test.timeout", "5m")
		run.Dir = t.TempDir() // A failed property test saves its input in the working directory.
		run.Env = append(os.Environ(), "QUORATE_SIM_FIRST=0", "QUORATE_SIM_SEEDS="+mutantSeeds, "QUORATE_SIM_TRACE=",
			"QUORATE_SIM_FAILFAST=1", "QUORATE_SIM_DEPTH=5", "QUORATE_SIM_QUORUM="+p.kind,
			"QUORATE_SIM_LINKS="+p.links, "QUORATE_SEEDS="+mutantSeeds)
		if out, err = run.CombinedOutput(); err != nil {
			break
		}
	}
	switch {
	case strings.Contains(string(out), "test timed out"):
		t.Error("the tests timed out, so the result is inconclusive")
	case err == nil:
		t.Errorf("the mutant survived %s seeds:\n%.500s", mutantSeeds, out)
	case m.rule != "" && !strings.Contains(string(out), "  "+m.rule+": "):
		t.Errorf("rule %q was not violated:\n%.2000s", m.rule, out)
	default:
		seeds := seedsToCatch(string(out))
		t.Logf("the mutant was caught after %s: %s", seeds, firstRule(string(out)))
		if n, err := strconv.Atoi(seeds); err == nil {
			caughtAfter = append(caughtAfter, n)
		}
	}
}

// caughtAfter records how many seeds TestRings needed to catch each mutant.
var caughtAfter []int

// path returns the path of the mutant's source file, relative to the messaging directory.
// The table of mutants omits the directory for files of package totem.
func (m *mutant) path() string {
	switch dir, _, _ := strings.Cut(m.file, "/"); dir {
	case "cpg", "auth", "link", "quorum", "qnetd", "qdevice", "engine":
		return m.file
	}
	return filepath.Join("totem", m.file)
}

// seedsToCatch reads a test's output, and returns the number of seeds up to and including the first seed that
// failed. It returns "another test" if the output names no seed.
func seedsToCatch(out string) string {
	least := -1
	for line := range strings.Lines(out) {
		if _, after, ok := strings.Cut(line, ": seed "); ok {
			digits, _, _ := strings.Cut(after, ":")
			if n, err := strconv.Atoi(digits); err == nil && (least < 0 || n < least) {
				least = n
			}
		}
	}
	if least < 0 {
		return "another test"
	}
	return strconv.Itoa(least + 1)
}

// firstRule returns the first failure in a test's output.
func firstRule(out string) string {
	for line := range strings.Lines(out) {
		for _, rule := range rules {
			if i := strings.Index(line, "  "+rule+": "); i >= 0 {
				return strings.TrimSpace(line[i:min(len(line), i+140)])
			}
		}
	}
	for line := range strings.Lines(out) {
		if strings.Contains(line, "_test.go:") || strings.HasPrefix(line, "panic: ") {
			return strings.TrimSpace(line[:min(len(line), 140)])
		}
	}
	return "no reason given"
}

// Each mutant replaces a piece of text in a source file. This test checks that the text appears exactly once in that
// file. The test does not build the mutants, so it is fast enough to be part of every test run.
func TestMutantsMatchCurrentSource(t *testing.T) {
	for _, m := range mutants {
		testkit.Changed(t, filepath.Join("..", "..", "messaging", m.path()), m.old, m.new)
	}
}
