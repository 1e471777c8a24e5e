// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

// An edit replaces a piece of source code. The original code must occur exactly once in its file. In the replacement
// text, $0 stands for the original code. The word MUTANT stands for a condition that is true only while the mutant is
// being tested.
type edit struct{ file, old, replacement string }

// These edits are shared by several mutants. The product has more than one safeguard against some faults, and a
// mutant must disable all of those safeguards.
var (
	ignoreTerms = edit{
		"cib/replica/rank.go", "rank(members []messaging.MemberID) choice {",
		`$0
if MUTANT {
	best := slices.MaxFunc(members, func(a, b messaging.MemberID) int {
		return cmp.Or(compareBool(s[a].Quorate, s[b].Quorate), s.compareByVersion(a, b))
	})
	return choice{config: best, status: s.bestStatus(members, best)}
}`,
	}
	trustQuorumFlag = edit{
		"cib/replica/sync.go", "c.claimsQuorum(sameGroup)",
		`$0 || MUTANT && c.lineage != "" && !c.minority && c.root.SelectAttrValue("have-quorum", "0") == "1"`,
	}
	inheritNothing = edit{"crmd/dc/inherit.go", "adoptPendingOps(r *run) *run {", "$0\nif MUTANT { return r }"}
	ignoreQueueing = edit{
		"crmd/dc/inherit.go", "mayBeQueued(r *run, f *runningAction) bool {",
		"$0\nif MUTANT { return false }",
	}
	certifyStartOnly = edit{
		"lrmd/certificate/certificate.go", "func Check(op lrmd.Op) error {",
		"$0\nif MUTANT && op.Action != \"start\" { return nil }",
	}
	overlookArrivals = edit{
		"crmd/dc/certify.go", "findMigrationTo(rsc, uuid, name string, lastRecord *etree.Element) *etree.Element {",
		"$0\nif MUTANT { return nil }",
	}
)

// The map "mutants" lists the edits for each mutant (a version of the product with an injected bug). Most of these
// bugs existed in earlier releases. A mutant has the same name as the scenario in testdata that detects its bug.
var mutants = map[string][]edit{
	"stale-cib-boots-first":                          {ignoreTerms, trustQuorumFlag},
	"empty-disks-boot-first":                         {ignoreTerms, trustQuorumFlag},
	"former-majority-merges-with-an-isolated-writer": {ignoreTerms, trustQuorumFlag},
	"self-stop-after-a-refresh": {
		{"crmd/local/selfstop.go", "id int, op lrmd.Op) {", "$0\nif MUTANT { op.Params = map[string]string{} }"},
		{"lrmd/instance.go", "func (res Result) ShowsActive() bool {", "$0\nif MUTANT { return false }"},
	},
	"watchdog-behind-a-one-way-link": {
		{"crmd/local/watchdog.go", "unproven := !l.hasValidLease()", "$0 && !MUTANT"},
		{"crmd/local/evidence.go", "lease time.Duration) time.Duration {", "$0\nif MUTANT { return 2 * timeout }"},
	},
	"fenced-once-and-left-in-maintenance": {
		{
			"crmd/dc/fence.go", "isFenced(n *peer.Node) bool {",
			"$0\nif MUTANT && n != nil && f.Record(n).ExpectedDown() && len(f.Fences.Shown(n.Name)) > 0 { return true }",
		},
	},
	"start-while-the-executor-restarts": {
		{"crmd/local/lrm.go", "op := l.unfinishedOps[key]; !restored[key]", "$0 && !(MUTANT && l.isHanded(key))"},
	},
	"new-dc-during-a-demotion": {
		{"pengine/status/result.go", "r.Set(DemotePending)", "if MUTANT { r.Role = RoleUnpromoted; break }\n$0"},
		inheritNothing,
		certifyStartOnly,
	},
	"new-dc-during-a-long-start": {inheritNothing, ignoreQueueing},
	"stops-wait-in-the-queue":    {ignoreQueueing},
	"refresh-cancels-a-queued-stop": {
		{"lrmd/queue/cancel.go", `(e.op.Action == "stop" || e.op.Action == "demote" || e.op.Action == "notify")`, "$0 && !MUTANT"},
		{"crmd/local/record.go", `"the operation was canceled"`, `map[bool]string{false: $0}[MUTANT]`},
		{"crmd/dc/fire.go", "case leavesRecord(action)", "$0 && !MUTANT"},
		{"pengine/sched/unknown.go", "awaitRelatedProbes() {", "$0\nif MUTANT { return }"},
	},
	"infinite-priority-and-failed-fencing": {
		{
			"pengine/sched/graph.go", "prio = max(prio, min(a.rsc.Priority, infinity-1))",
			"$0\nif MUTANT { prio = max(prio, a.rsc.Priority) }",
		},
		certifyStartOnly,
	},
	"scheduler-stays-down": {
		{"crmd/core/daemons.go", "checkDaemons() {", "$0\nif MUTANT { return }"},
	},
	"controller-in-a-crash-loop": {
		{"crmd/internal/nodes/crashes.go", "if c.unjoined == 0", "$0 || MUTANT"},
		{"crmd/internal/nodes/crashes.go", "fencing bool) (next Mark) {", "$0\nif MUTANT { return Mark{} }"},
	},
	"failure-after-the-clock-was-set-back": {
		{
			"pengine/status/sequence.go", "func compareSequence(a, b *etree.Element) (order int, known bool) {",
			"$0\nif MUTANT { return 0, false }",
		},
	},
	"migration-target-shuts-down": {
		{"pengine/status/migration.go", "target.MigrationPending = true", "$0 && !MUTANT"},
		{"pengine/replan/next.go", `"CRM_meta_migrate_target"); target != ""`, "$0 && !MUTANT"},
		{"pengine/status/migrationtarget.go", "secureAbsentTarget(r *Resource, target *Node) {", "$0\nif MUTANT { return }"},
		overlookArrivals,
	},
	"journal-misses-a-start": {
		{"lrmd/journal/journal.go", "j.gap = true", "if MUTANT { return nil }\n$0"},
	},
	"cib-of-the-last-node-restarts": {
		{"cib/replica/start.go", "case cfg.SnapshotAge < 0", "$0 || MUTANT"},
		{"crmd/dc/states.go", "needsState(n *peer.Node) bool {", "$0\nif MUTANT { return n.Ring }"},
	},
	"remote-node-lost-with-its-connection-host": {
		{
			"pengine/status/remote.go", "awaitsConnection(connection *Resource) bool {",
			"$0\nif MUTANT { return false }",
		},
	},
	"remote-node-never-connects": {
		{
			"crmd/dc/down.go", "markRemoteDown(name string, then func(error)) {",
			"$0\nif MUTANT && s.NodeState(name) == nil { if then != nil { s.writer.eraseHistory(name, then) }; return }",
		},
		{"pengine/status/node.go", "wasNeverUsed(n *Node) bool {", "$0\nif MUTANT { return false }"},
	},
	"remote-node-shuts-down": {
		{"pengine/status/node.go", "case n.IsRemote() && n.RemoteAbsent", "$0 && !MUTANT"},
	},
	"controller-restarts-while-the-device-hangs": {
		{
			"crmd/internal/nodes/incarnation.go", "Identify(in Introduction, now time.Duration) {",
			"$0\nif MUTANT { in.Boot, in.BootAge = \"\", 0 }",
		},
		{
			"crmd/fencing/coordinator.go", "c.withdraw(m, o, why)",
			"if MUTANT && c.hasRebooted(m, o) { c.finish(m, o, \"\"); return }\n$0",
		},
	},
	"migration-is-interrupted": {
		{"pengine/status/migrationorder.go", "if belongs, known := BelongsToMigration(", "if MUTANT { return from }\n$0"},
		overlookArrivals,
	},
	"fencing-after-the-history-was-cleared": {
		{
			"crmd/fencing/log.go", "func (l *Log) Clear(target string) {",
			"$0\nif MUTANT { l.inTransit = append(l.inTransit, l.results...) }",
		},
		{"crmd/fencing/coordinator.go", "sameBoot := ", "$0MUTANT || "},
	},

	"reload-of-a-monitored-service": {
		{"pengine/sched/history.go", "func (r *rsc) reload(n *node) {", "$0\nif MUTANT { return }"},
	},
	"requested-fencing-with-a-lying-device": {
		{"crmd/calls/fence.go", "!b.CutsOff(e.Device)", "$0 && !MUTANT"},
	},

	// These mutants show that the checks of the log, of unrelated stops and of blocks can fail.
	"lost-node-is-fenced-for-a-logged-cause": {
		{"crmd/dc/compute.go", "for _, w := range ev.Reply.Warnings {", "$0\nif MUTANT { break }"},
	},
	"standby-stops-a-resource-for-a-logged-cause": {
		{"crmd/dc/compute.go", `"computing", "why", t.why`, `"computing", "why", map[bool]string{false: t.why}[MUTANT]`},
	},
	"lost-node-leaves-other-resources-alone": {
		{"pengine/sched/criteria.go", "r.Stickiness < 1", "$0 || MUTANT"},
	},
	"confirmation-ends-the-wait-for-a-broken-device": {
		{"crmd/core/messages.go", "c.dc.OnFenceManual(m.FenceManual)", "if !MUTANT { $0 }"},
	},
	"start-of-an-absent-node-ends-the-wait-for-its-cib": {
		{"crmd/local/current.go", "func (l *Node) showOutdatedCIB() {", "$0\nif MUTANT { return }"},
	},

	// The remaining mutants show that the checkers can detect bugs in three areas: late answers from fence
	// devices, fencing levels, and storage fencing.
	"late-answer-confirms-a-later-loss": {
		{"crmd/internal/nodes/late.go", "func (r *Record) Heard() {", "$0\nif MUTANT { return }\n"},
		{"crmd/internal/nodes/late.go", "explained := late.answered.At", "if MUTANT { r.Fence(late.Report, now); return true }\n$0"},
	},
	"second-power-strip-fails": {
		{"crmd/fencing/op.go", "if l := o.levels[0]; l.currentStep().lenient", "$0 || MUTANT"},
	},
	"cut-off-node-returns-with-its-service": {
		{"pengine/sched/steps.go", "if r.Is(status.NeedsUnfencing)", "$0 && !MUTANT"},
		{"pengine/sched/primitive.go", "s.c.EnableUnfencing && r.Is(status.NeedsUnfencing)", "$0 && !MUTANT"},
		{"crmd/dc/unfence.go", "mayBeCutOff bool) string {", "$0\nif MUTANT { return \"\" }"},
	},
	"level-fails-after-it-cut-a-member-off": {
		{"crmd/dc/unfence.go", "requireUnfencing(target string) {", "$0\nif MUTANT { return }"},
		ignoreOwnStatus,
	},
	"storage-agent-outlives-its-controller":       {ignoreOwnStatus},
	"loser-of-storage-race-turns-off-the-winner":  {ignoreOwnStatus},
	"storage-fencing-is-forgotten-in-maintenance": {ignoreOwnStatus},
	"storage-agent-acts-after-a-merge": {
		{"crmd/local/access.go", "if l.access.hasJoined && l.access.unfencing != nil", "$0 && !MUTANT"},
	},
	"target-reboots-during-a-later-delay": {
		{"crmd/fencing/recall.go", "whyRecall(m callContext, o *op) string {", "$0\nif MUTANT && o.levels[0].at > 0 { return \"\" }"},
		{"crmd/local/conditions.go", "whyTargetEscaped(d delayedRun) string {", "$0\nif MUTANT { return \"\" }"},
	},
	"paused-dc-receives-its-fencing-request-after-a-merge": {
		{"crmd/local/conditions.go", "return run.Action != \"on\" && n != nil", "$0 && !MUTANT"},
	},
	"split-ends-during-the-delay-of-storage-fencing": {
		{"crmd/dc/join.go", "if u != nil", "$0 && !MUTANT"},
	},
	"level-fails-before-it-cuts-a-member-off": {
		{"crmd/dc/unfence.go", "at < 0 && !e.Abandoned", "$0 && !MUTANT"},
	},
}

// ignoreOwnStatus injects the following bug. A fence device reports that a node has lost its access to storage,
// but the node itself ignores the report.
var ignoreOwnStatus = edit{"crmd/local/access.go", "case ev.IsCutOff && !a.isLost", "$0 && !MUTANT"}
