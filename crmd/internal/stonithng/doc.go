// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package stonithng serves Pacemaker's socket stonith-ng for the two functions of libstonithd that dlm_stonith calls.
//
// The function stonith_api_kick fences a node. If it names the node by ID, as dlm_stonith does, the request is a
// [step.FenceFailed] call. If it names the node by name, it is an ordinary fencing request.
//
// The function stonith_api_time returns the date of the newest successful entry in a node's fencing history, and
// dlm_stonith skips the fencing unless that date precedes the failure. A real date could mislead it: the entry might be
// about an earlier incarnation, and a clock might be ahead. The history that this package reports therefore has a
// successful entry only if the controller confirms, at the time of the request, that the failed incarnation has been
// fenced. That entry bears the current time. A wrong clock can then only cause a call of stonith_api_kick, which checks
// the same evidence.
//
// All other requests are refused. Each connection is served by its own goroutine.
package stonithng
