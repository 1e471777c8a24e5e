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
	ignoreLimits   = edit{"crmd/internal/roll/table.go", "if len(others) >= c.Limit", "$0 && !MUTANT"}
	probeNothing   = edit{"crmd/dc/overlay.go", "if len(unseen) == 0", "$0 || MUTANT"}
	pinNothing     = edit{"lrmd/hold/ledger.go", "func OfPin(resource, source string) []Hold {", "$0\nif MUTANT { return nil }"}
	inheritNothing = edit{"crmd/dc/inherit.go", "adoptPendingOps(r *run) *run {", "$0\nif MUTANT { return r }"}
	ignoreQueueing = edit{
		"crmd/dc/inherit.go", "mayBeQueued(r *run, f *runningAction) bool {",
		"$0\nif MUTANT { return false }",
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
	"start-while-the-executor-restarts": {
		{"crmd/local/lrm.go", "op := l.unfinishedOps[key]; !restored[key]", "$0 && !(MUTANT && l.isHanded(key))"},
	},
	"new-dc-during-a-demotion": {
		{"pengine/status/result.go", "r.Set(DemotePending)", "if MUTANT { r.Role = RoleUnpromoted; break }\n$0"},
		inheritNothing,
		ignoreLimits,
	},
	"new-dc-during-a-long-start": {inheritNothing, ignoreQueueing, ignoreLimits},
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
		ignoreLimits,
	},
	"scheduler-stays-down": {
		{"crmd/core/daemons.go", "checkDaemons() {", "$0\nif MUTANT { return }"},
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
		pinNothing,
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
	"migration-is-interrupted": {
		{"pengine/status/migrationorder.go", "if belongs, known := BelongsToMigration(", "if MUTANT { return from }\n$0"},
		pinNothing,
	},

	"reload-of-a-monitored-service": {
		{"pengine/sched/history.go", "func (r *rsc) reload(n *node) {", "$0\nif MUTANT { return }"},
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
	"start-of-an-absent-node-ends-the-wait-for-its-cib": {
		{"crmd/local/cibcheck.go", "func (l *Node) showOutdatedCIB() {", "$0\nif MUTANT { return }"},
	},

	// The remaining mutants each remove a rule of the roll call, or of the code that supplies its facts.
	"detached-node-returns-behind-a-partition": {
		{"crmd/internal/roll/member.go", `Holds: m.Own(m.self, "")`, "Holds: map[bool][]hold.Hold{false: m.Own(m.self, \"\")}[MUTANT]"},
	},
	"fenced-once-and-left-in-maintenance": {
		{"crmd/internal/roll/member.go", "if _, isKnown := m.memory[from]; isKnown", "$0 && !MUTANT"},
	},
	"device-answers-after-the-dc-has-regained-quorum": {
		{"crmd/internal/roll/job.go", "outdateJobs(matches func(*Job) bool) {", "$0\nif MUTANT { return }"},
	},
	"start-waits-in-a-paused-controller": {
		{"crmd/local/orders.go", "case m.Claim == nil:\n\t\tl.runOrder(", "case MUTANT:\nl.runOrder(from, m, hold.Permit{})\n$0"},
	},
	"refresh-erases-a-result-that-the-dc-missed": {
		{"lrmd/hold/ledger.go", "r.add(r.pending[call]...)", "if !MUTANT { $0 }"},
	},
	"vm-that-arrives-after-probe-is-not-duplicated": {
		{"lrmd/hold/ledger.go", "if !r.wasPinned && !r.isPinned()", "$0 || MUTANT"},
	},
	"refresh-while-a-failed-migration-still-runs": {pinNothing, probeNothing},
	"watchdog-behind-a-one-way-link": {
		{"crmd/guard/watchdog.go", "case !g.hasLease() && (needsLease || !countsDown)", "$0 && !MUTANT"},
		{"crmd/guard/watchdog.go", "func ResetTime(t terms.Terms) time.Duration {", "$0\nif MUTANT { return t.Watchdog }\n"},
	},
	"quorum-returns-before-the-watchdog-fires": {
		{"crmd/guard/lease.go", "lapsesWithLease() bool {", "$0\nif MUTANT { return false }"},
		{"crmd/guard/watchdog.go", "func (g *Guard) IsBeingFenced() bool {", "$0\nif MUTANT { return false }"},
	},
	"requested-fencing-with-a-lying-device": {
		{"crmd/devices/confirm.go", `case j.Job.Action == "on", target == ""`, "$0, MUTANT"},
	},
	"confirmation-ends-the-wait-for-a-broken-device": {
		{"crmd/devices/confirm.go", `} else if target != ""`, "$0 && !MUTANT"},
	},
	"second-power-strip-fails": {
		{"crmd/devices/runner.go", "case st.Restores", "$0 || MUTANT"},
	},
	"cut-off-node-returns-with-its-service": {
		{"pengine/sched/steps.go", "if r.Is(status.NeedsUnfencing)", "$0 && !MUTANT"},
		{"pengine/sched/primitive.go", "s.c.EnableUnfencing && r.Is(status.NeedsUnfencing)", "$0 && !MUTANT"},
		{"crmd/devices/unfence.go", "oldCopyOn(name string) string {", "$0\nif MUTANT { return \"\" }"},
	},
	"loser-of-storage-race-turns-off-the-winner": {
		{"crmd/devices/unfence.go", "checkOwnAccess(j *job) bool {", "$0\nif MUTANT { return false }"},
		ignoreOwnStatus,
	},
	"level-fails-after-it-cut-a-member-off":       {ignoreOwnStatus},
	"storage-agent-outlives-its-controller":       {ignoreOwnStatus},
	"storage-fencing-is-forgotten-in-maintenance": {ignoreOwnStatus},
	"storage-agent-acts-after-a-merge": {
		{"crmd/devices/access.go", "if a.unfencing != nil {", "if a.unfencing != nil && !MUTANT {"},
	},
	"split-ends-during-the-delay-of-storage-fencing": {
		{"crmd/dc/join.go", "if u != nil", "$0 && !MUTANT"},
	},
	"controller-in-a-crash-loop": {
		{"crmd/peer/liveness.go", "if n.unjoined == 0", "$0 || MUTANT"},
		{"crmd/peer/liveness.go", "IsCrashLooping(now time.Duration) bool {", "$0\nif MUTANT { return false }"},
	},
}

// ignoreOwnStatus injects the following bug. A fence device reports that a node has lost its access to storage,
// but the node itself ignores the report.
var ignoreOwnStatus = edit{"crmd/devices/access.go", "case ev.IsCutOff && !a.isLost", "$0 && !MUTANT"}
