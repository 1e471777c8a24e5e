// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package agenttest is the tool quorate agent test. It takes an agent through its actions
// on this machine, by the code that lrmd runs it with, and compares each answer with what a
// cluster relies on. It needs no cluster, and stops what it has started.
package agenttest
