// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package runner implements [transition.Engine] in process, as the shell around transition/machine.
// Each run has one goroutine that owns the machine, manages its timer and delivers the steps in
// order.
package runner
