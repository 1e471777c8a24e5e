// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package graph defines the transition graph, which the scheduler produces and the transition
// engine executes. It reads and writes Pacemaker's XML format (<transition_graph>).
package graph
