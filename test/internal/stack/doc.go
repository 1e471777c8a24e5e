// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package stack simulates a whole cluster in one goroutine. A single seed determines the course of a run. The
// simulation checks Quorate's five guarantees (G1 to G5, listed under "Checkers") against what really happens on
// the simulated machines.
//
// # What is real
//
// The simulation runs the product's own code for the CIB replicas, including their attributes and file format
// (cib/replica, cib/disk), for the controllers (crmd/core), for the scheduler (pengine/sched) and for the
// transition state machine (transition/machine). The executor's queue, journal and certificate check are also the
// product's own code.
//
// # What is modeled
//
// The ring is modeled only by its guarantees: a total order of messages and virtual synchrony. Each
// side of a partition notices the split at a different time, and daemons join their groups
// independently. The simulation also uses models for the daemons' I/O code, the service manager,
// clocks, disks, resource agents, the link to remote nodes, watchdogs and fence devices.
//
// The simulation does not cover the Totem protocol itself, quorum devices, SBD, utilization, access control or
// torn writes. Scenarios cannot describe bundles, but a few tests edit the CIB to add a bundle.
//
// # Scenarios
//
// [Generate] creates a random [Scenario] from a seed, [Run] runs the scenario, and [Shrink] reduces a scenario
// that fails. Other generators create special kinds of scenarios:
//
//   - [GenerateFencing] adds fencing levels and storage fencing.
//   - [GenerateLateAnswers] uses fence devices that answer long after they have acted.
//   - [GenerateEvidence] removes silent nodes on evidence, which may be wrong or late.
//   - [GenerateRemoteStorage] applies storage fencing to a remote node.
//   - [GenerateUnmanaged] makes a resource unmanaged, or puts a node into maintenance.
//   - [GenerateFailures] makes several actions fail.
//   - [GenerateDegraded] makes the monitors report "degraded" instead of success.
//   - [GenerateDelays] gives operations a start delay.
//   - [GenerateDeletions] deletes a resource, and creates it again.
//   - [GenerateRoutine] creates a long series of everyday commands.
//   - [GenerateBursts] sends such commands in quick succession, while the scheduler is slow.
//   - [GenerateFaultyBursts] mixes faults into those commands.
//
// A scenario is written as text:
//
//	cluster nodes=3 token=3s
//	resource name=db kind=promotable demote=10s
//	ban resource=db
//	kill node=dc daemon=crmd on=demote after=1s
//
// These lines describe the cluster:
//
//	cluster   nodes token fencing=device|watchdog|none fence-time fence-lag boot-time
//	          start-spread compute-time latency small=NODE unplugged=MACHINE timing=SEED,
//	          start-standby=NODE for a node that joins in standby whenever its stack starts,
//	          evidence=true|late|wrong if the devices report the power of silent nodes,
//	          auto-tie-breaker=yes, faults=none if no fencing is justified, and the cluster
//	          options no-quorum-policy, batch-limit, node-action-limit and stonith-action
//	device    kind=switch|strips|fabric|reservation level time delay action-limit, and paths=2 for a fabric
//	remote    reconnect (the remote node is called "far")
//	resource  name kind=primitive|vm|clone|unique|promotable copies group guest after beside
//	          prefer max notify priority on-fail failure-timeout migration-threshold ticket,
//	          on-fail-of=ACTIONS if on-fail applies to more than the monitors, second-monitor=INTERVAL,
//	          start-delay=DURATION for the actions in start-delay-of=ACTIONS,
//	          degraded=yes if every monitor reports the running service as degraded,
//	          pull=yes if migrate_from moves the service instead of migrate_to, and the name
//	          of an action with the time that it takes
//
// The file generate_options.go lists further arguments for the "cluster" and "resource" lines.
//
// A cluster without "device" lines has one power switch. The device kind "strips" stands for two redundant power
// strips, so a machine is off only while both are off. The kinds "fabric" and "reservation" cut a machine off from
// the shared disks but leave it running. A fabric with two paths consists of two devices, and either path gives
// access to the disks. With reservations, each node must register itself, and only a registered node can fence
// another. Devices are named after their kind, with the suffixes "-a" and "-b" if there are two.
//
// A fence device acts on its target when the duration "fence-time" has passed, and the fence agent exits after the
// additional duration "fence-lag". The step "break-device" can make a device misbehave. With how=lies, the device
// reports success without acting. With how=denies, the device acts but reports a failure. With how=late, the
// device acts in time but answers late.
//
// These steps are faults:
//
//	kill, hang, crash-loop  node daemon for lives down
//	freeze                  node for
//	power-off, shutdown     node for disk=empty
//	cold-start              first gap orderly empty=COUNT
//	partition               node for one-way
//	step-clock              node by
//	fill-disk               node for of=journal|cib
//	crash-service           resource sick
//	fail-action             resource action how=error|timeout|unkillable times
//	break-device            device for how=fails|hangs|slow|late|lies|denies
//
// These steps are administrator commands. The argument "via" names the node on which a command runs:
//
//	write times             refresh, cleanup resource node    clear-history, unfence node via
//	fence node action       maintenance for                   standby node for
//	move resource to        ban resource node for             disable resource for
//	set resource reload     ticket revoke                     add-node, remove-node node
//	restart-lrmd node       delete resource for
//	unmanage resource node for                                connection do for
//	terminate node
//
// By default, a step waits until the cluster is idle. With the argument "healed", the step also waits until all
// earlier faults have ended. With the argument "after", the step waits for a fixed time instead of waiting for an
// idle cluster. With the argument "on", the step first waits for an event, which this package calls a moment. One
// kind of moment is the beginning of an agent's action (start, stop, promote, demote, migrate_to, migrate_from,
// probe). The other moments are "queued", "fence", "switched" (a fence device has acted), "unfence", "join" and
// "merge".
//
// A step selects a machine by name, or with "dc", "host:RESOURCE", "spare:RESOURCE" (a healthy
// node other than the host), "fenced" (the machine that was fenced last), "it" (the machine where the
// moment happened) or "peer" (the other end of a migration or fencing).
//
// Half of the generated scenarios concentrate on one part of the stack, such as fencing or the
// executor. In about a third of the scenarios, nearly all steps target the same machine. Some
// scenarios end with one simple fault after everything has healed. That fault exposes any incorrect
// state that earlier steps left behind.
//
// # Checkers
//
// The checkers examine the actual state of the simulated machines, not the cluster's view of those machines. They check
// the following five guarantees.
//
//   - G1: when an agent begins an action, the resource is not active or promoted on too many
//     machines, and no mandatory ordering constraint is violated. A stop with the wrong parameters
//     leaves the service running. A lost prerequisite does not start under a running dependent.
//   - G2: a resource does not start until any lost machine that ran it has been fenced. No
//     fencing succeeds unless something reset the machine, and a client is not told of
//     success while the target is still in its ring.
//   - G3: when a fence agent starts or a machine resets itself, there is still a reason for it. No
//     healthy resource stops after steps that ought to be harmless, such as a refresh. No monitor or
//     promotion gets a new value of a reloadable parameter before the reload.
//   - G4: whatever can be recovered is recovered within three minutes, plus the time that agents,
//     devices and the ring's timeouts take. This must happen while the faults last, and without help
//     from an administrator. A DC may wait longer if two conditions hold: its ring lacks a majority
//     of CIB daemons, and the status warns that its CIB may be outdated. A running service without a
//     recurring monitor counts as not recovered.
//   - G5: no replica loses a write that a majority of replicas acknowledged.
//
// With storage fencing, a resource counts as active only while its machine can access the shared disks. G1 then has
// two more rules. A machine must not be unfenced while it still runs a resource that was recovered elsewhere. A
// member without disk access must not start a resource, unless its fencing is still in progress.
//
// Under G3, unfencing a machine may restart that machine's resources only if the machine has been the target of
// storage fencing. If a fencing level has several devices, the G3 checker looks for a reason to fence only when
// the level begins.
//
// Random scenarios sometimes hit one of eight known limitations, which docs/operations/limits.md describes. [Run] then
// returns a failure, and [Failure.Limit] names the limitation. The tests with random seeds count these failures but
// still pass.
//
// # Running
//
//	go test ./test/internal/stack                                    # the first seeds of each generator
//	go test ./test/internal/stack -run Random -timeout 0 -seeds 50000 -first 1
//	go test ./test/internal/stack -run Replay -replay 1234           # a seed or a file, with a trace
//	go test ./test/internal/stack -run Replay -replay fencing:1234   # a seed of GenerateFencing; TestReplayScenarioFromCommandLine lists the other prefixes
//	QUORATE_TEST_TIER=full go test ./test/internal/stack -run Mutants -timeout 0
//
// When many seeds are run, the test groups the failures by signature and prints a shrunk scenario for
// each group. Save that text in testdata to keep it as a regression test.
package stack
