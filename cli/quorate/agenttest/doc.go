// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package agenttest implements quorate agent test. It runs an agent's actions on this machine,
// using the same code as lrmd, and checks each result against what a cluster expects. It needs no
// cluster, and stops whatever it started.
package agenttest
