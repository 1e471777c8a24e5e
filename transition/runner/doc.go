// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package runner implements [transition.Engine] in process, by driving the state machine
// in transition/machine. Each transition has one goroutine that owns the state machine,
// manages its timer and delivers its outputs in order.
package runner
