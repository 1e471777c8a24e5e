// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package stack simulates a whole cluster in one goroutine, from one seed, and checks the
// five guarantees against what really happens on the simulated machines.
//
// # What is real
//
// The CIB replicas with their attributes and file format (cib/replica, cib/disk), the
// controllers (crmd/core), the scheduler (pengine/sched), the transition machine
// (transition/machine), and the executor's queue, journal and certificate check are the
// product's own code.
//
// # What is modeled
//
// The ring is modeled by its guarantees: one order of messages and virtual synchrony. Each
// side of a partition notices the split at a different time, and daemons join their groups
// independently. The daemons' I/O code, the service manager, clocks, disks, resource agents,
// the link to remote nodes, watchdogs and the fence device are models too.
//
// The simulation does not cover the Totem protocol itself, quorum devices, SBD, fabric
// fencing, fencing levels, bundles, utilization, access control or torn writes. An older
// release is imitated only by its protocol version and its lack of a watchdog and a boot ID.
//
// # Scenarios
//
// [Generate] draws a [Scenario] from a seed, [Run] runs it, and [Shrink] reduces one that
// fails. A scenario is text:
//
//	cluster nodes=3 token=3s
//	resource name=db kind=promotable demote=10s
//	ban resource=db
//	kill node=dc daemon=crmd on=demote after=1s
//
// These lines describe the cluster:
//
//	cluster   nodes token fencing=device|watchdog|none fence-time boot-time start-spread
//	          compute-time latency small=NODE unplugged=MACHINE timing=SEED, and the cluster
//	          options no-quorum-policy, batch-limit, node-action-limit and stonith-action
//	remote    reconnect (the remote node is called "far")
//	resource  name kind=primitive|vm|clone|unique|promotable copies group guest after beside
//	          prefer max notify priority on-fail failure-timeout migration-threshold ticket,
//	          pull=yes if migrate_from moves the service instead of migrate_to, and the name
//	          of an action with the time that it takes
//
// These steps are faults:
//
//	kill, hang, crash-loop  node daemon for lives down
//	freeze                  node for
//	power-off, shutdown     node for disk=empty release=first
//	cold-start              first gap orderly empty=COUNT
//	partition               node for one-way
//	step-clock              node by
//	fill-disk               node for of=journal|cib
//	crash-service           resource sick
//	fail-action             resource action how=error|timeout|unkillable times
//	break-device            for how=fails|hangs|lies
//
// These steps are administrator commands, which run on the node that "via" names:
//
//	write times             refresh, cleanup resource node    clear-history
//	fence node              maintenance for                   standby node for
//	move resource to        ban resource node for             disable resource for
//	set resource reload     ticket revoke                     add-node, remove-node node
//
// By default, a step waits until the cluster is at rest. With "healed", it also waits for the end
// of all earlier faults. With "after", it waits for a fixed time instead. With "on", it first waits
// for an event, called a moment. A moment is the beginning of an agent's action (start, stop,
// promote, demote, migrate_to, migrate_from, probe), or one of the events "queued", "fence", "join"
// and "merge".
//
// A step selects a machine by name, or with "dc", "host:RESOURCE", "spare:RESOURCE" (a healthy
// node other than the host), "it" (the machine where the moment happened) or "peer" (the other end
// of a migration or fencing).
//
// Half of the generated scenarios concentrate on one part of the stack, such as fencing or the
// executor. A third aim nearly all steps at one machine, and some end with a plain fault after
// everything has healed, which exposes wrong state that earlier steps left behind.
//
// # Checkers
//
// The checkers judge by the state of the simulated machines, not by what the cluster believes.
//
//   - G1: when an agent begins an action, the resource is not active or promoted on too many
//     machines, and no mandatory order is broken. A stop with the wrong parameters stops nothing.
//   - G2: a resource does not start until any lost machine that ran it has been fenced. No
//     fencing succeeds unless something reset the machine.
//   - G3: when a fence agent starts or a machine resets itself, a cause still holds. No healthy
//     resource stops after steps that ought to be harmless, such as a refresh.
//   - G4: whatever can be recovered is recovered within three minutes, plus the time that agents,
//     devices and the ring's timeouts take. Faults continue meanwhile, and no administrator
//     steps in. A DC may wait longer while the status shows that its CIB may be outdated and its ring
//     lacks a majority of CIB daemons.
//   - G5: no replica gives up a write that a majority of replicas acknowledged.
//
// # Running
//
//	go test ./test/internal/stack                                    # the first 450 seeds
//	go test ./test/internal/stack -run Random -timeout 0 -seeds 50000 -first 1
//	go test ./test/internal/stack -run Replay -replay 1234           # a seed or a file, with a trace
//	QUORATE_SIM_MUTANTS=1 go test ./test/internal/stack -run Mutants -timeout 0
//
// A run of seeds groups its failures by signature and prints a shrunk scenario for each
// group. Save that text in testdata to keep it as a regression test.
package stack
