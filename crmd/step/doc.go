// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package step defines the inputs and outputs of the controller's state machine, which is
// called the core. The inputs are events and the outputs are actions. The I/O code around
// the core is called the shell. It delivers events one at a time and executes actions in
// order. An action with a [Token] is answered by an event with the same token.
//
// The packages crmd/core, crmd/local and crmd/dc produce the actions. Package crmd/engine
// and the simulations execute them.
package step
