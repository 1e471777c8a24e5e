// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package stack simulates a whole cluster in one goroutine, and checks Quorate's five guarantees against what happens
// on the simulated machines. The course of a run depends only on its scenario.
//
// # What is real
//
// The simulation runs the product's own code for the CIB replicas, the controllers, the scheduler, the transition state
// machine, the executor's queue and journal, the SBD watcher and sender, and the arbitration server and its clients.
//
// The ring is modeled by its guarantees: a total order of messages and virtual synchrony. The counting of votes, the
// daemons' I/O code, the service manager, clocks, disks, agents, remote links, watchdogs and fence devices are models
// too. The simulation does not cover the Totem protocol, quorum disks, access control, the rules of cib/hazard or torn
// writes.
//
// # Scenarios
//
// [Run] runs a [Scenario], and [Shrink] reduces one that fails. [Generate] creates a scenario from a
// seed. Written scenarios are the sections of testdata/SUBJECT.txtar.
//
//	cluster nodes=3 token=3s
//	resource name=db kind=promotable demote=10s
//	ban resource=db node=host:db as=old
//	kill node=dc daemon=crmd on=demote after=1s
//	expect fenced=none trace='agent: promote of db' since=ban
//
// The file syntax.go lists every verb with its arguments and its function. These lines describe the cluster:
//
//	cluster   the nodes, the timing, the kind of fencing, the quorum device and the cluster options
//	device    a power switch (the default), two power strips, a storage fabric, disk reservations or an SBD disk
//	resource  a primitive or a clone; an argument such as stop=5s sets the time that an action takes
//	remote    a remote node, called "far" by default
//	bundle    a bundle; a later resource with bundle=NAME is its primitive
//	cib       an edit of the initial configuration, for whatever the other lines cannot express
//
// Every other line is a step: a fault, an administrator's command or an expectation. A fault lasts for ten minutes, and
// a command is not undone, unless the step has the argument "for". By default, a step waits until the cluster is idle.
// With "healed", it also waits until all earlier faults have ended. With "after", it waits for a fixed time instead. With
// "on", it first waits for a moment: the beginning of an agent's action, or "queued", "fence", "switched" (a fence
// device has acted), "unfence", "join" or "merge".
//
// A step selects a machine by name, or with "dc", "host:RESOURCE", "spare:RESOURCE" (a healthy node other than the
// host), "fenced" (the machine that was fenced last), "it" (the machine of the moment), "peer" (the other end of a
// migration or fencing), or a label that an earlier step has given its node with "as".
//
// # The saboteur
//
// With "cluster saboteur=yes", only G1 and G2 are checked, and the step "sabotage" is available. For the given time, it
// replaces the scheduler's plans with random orders (saboteur.go), and erases, rolls back and forges the status section
// (forgery.go). The product has no hook for that. The run ends at most three minutes after the last fault, whether or not
// the cluster has come to rest.
//
//	sabotage for=1m every=3s seed=7 of=plans
//	power-off node=dc after=10s
//
// # Expectations
//
// An "expect" step fails the run unless all its conditions hold:
//
//	resource with runs, promoted    exactly these machines, or "none"; also not-on and count
//	fenced, down, quorate, dc       exactly these machines; "fenced" includes those that have reset themselves
//	up                              at least these machines are healthy members
//	trace [times], no-trace         a regular expression occurs in the trace, or does not
//	cib, no-cib [node]              an XPath expression matches in a node's CIB, or does not
//
// "trace" looks back to the previous step, and "no-trace" and "fenced" to the start, unless "since" is "start", "step"
// or the verb of an earlier step. With "within", the conditions must become true in that time, and with "for" they must
// stay true. With at=end, they are checked when the run is over. A scenario with expectations also fails if a step's
// moment never comes, or if its target does not exist.
//
// The checkers know only the resource lines. If an edit misleads them, switch G3 or G4 off with "cluster unchecked=G4",
// and state the outcome in expectations.
//
// # Checkers
//
// The checkers examine the simulated machines, not the cluster's view of them. They test the guarantees of
// docs/operations/guarantees.md:
//
//   - G1 and G2 (check_exclusion.go, check_storage.go): when an agent begins an action, the resource is not active or
//     promoted on too many machines, nor on a lost machine that has not been fenced. With storage fencing, a resource
//     counts as active only while its machine has the shared disks.
//   - The invariants of the roll call (check_invariants.go), in runs with check=promised: the executors' stored holds, and
//     what trusted nodes remember about absent machines, cover every service that really runs.
//   - G3 (check_fencing.go, check_stops.go, check_orders.go, check_log.go): no healthy node is fenced, no unrelated
//     resource stops, no mandatory order is broken, and the log names the cause of every fencing and stop.
//   - G4 (check_recovery.go, check_blocks.go): everything is recovered within three minutes, plus the time that agents,
//     devices and the ring take. Otherwise the machines must confirm a block from a closed list, and the status must name it.
//   - G5 (check_writes.go): no replica loses a write that was acknowledged without force.
//
// A written scenario expects all five guarantees whatever happens in it, so it can pin better behavior than is
// promised. With "cluster check=promised", which every random seed has, check_promises.go decides which guarantees apply,
// from the class of the configuration and the faults and commands since the cluster was last whole and at rest. Only in
// that mode does the checker look for stops of unrelated resources, and apply the remedy of a block.
//
// # Running
//
// Prefer a scenario to a Go test. The quick tier skips a scenario with "cluster tier=full", which is meant for
// near variants and for those that take more than 0.3 s. It runs one variant of each Go test (see sample_test.go).
//
//	go test ./test/internal/stack -run InStored/SUBJECT/NAME -show    # a stored scenario with its trace
//	go test ./test/internal/stack -run Replay -replay plain:1234      # a seed, a scenario's name or a file
//	go test ./test/internal/stack -run RandomScenarios/saboteur -timeout 0 -v -seeds 5000 -first 1
//	QUORATE_TEST_TIER=full go test ./test/internal/stack -run Mutants -timeout 0
//
// A seed has the form plain:N or saboteur:N. Each seed that fails prints one line, and -shrink reduces its scenario.
package stack
