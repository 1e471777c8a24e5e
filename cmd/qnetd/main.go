// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command qnetd is the arbitration server. It runs on a machine outside the clusters that
// it serves, and decides which partition of a split cluster gets quorum.
package main

import "github.com/quorate/quorate/cmd/internal/qnetd"

func main() { qnetd.Main() }
