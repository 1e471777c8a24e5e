// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package hold is the executor's side of the roll call (ADR 47). A hold means that a resource may be active on this
// machine. An activation is a start, a promotion or either half of a live migration. Fence devices and connections to
// remote nodes have no holds.
//
// The executor keeps these rules:
//
//   - It queues an activation only if its [Gate] admits the permit and the hold is stored. It promotes only a resource
//     that it holds. An activation without a permit needs only the stored hold.
//   - It adds a hold when a probe or a monitor finds the resource. A probe that fails has found nothing.
//   - It ends a hold after a successful stop, demotion or negative probe, unless a queued activation needs the hold or a
//     pin has existed since that operation began. A probe that finds the resource unpromoted is negative for the role
//     Promoted. It also ends a hold if an administrator disowns the resource, or has set on-fail=ignore on a stop or
//     demotion that fails.
//   - It sends an [Update] for every seal, admitted permit and change, in order and before the result that caused it.
//
// The package is pure, and not safe for concurrent use.
package hold
