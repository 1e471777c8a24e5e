// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package hold is the executor's side of the roll call (ADR 47). A hold means that a resource may be active on this
// machine. An activation is a start, a promotion or a migration.
//
// An executor that takes part in the roll call must keep these rules:
//
//   - It queues an activation only if its [Gate] admits the permit and its journal has the hold. It promotes only a
//     resource that it holds.
//   - It adds a hold when a probe or a monitor finds the resource.
//   - It ends a hold only after a successful stop, demotion or negative probe while no activation is queued, or when an
//     administrator disowns the resource.
//   - It tells the controller about seals, found resources and ended holds in the order in which they happen.
//
// The package is pure, and not safe for concurrent use.
package hold
