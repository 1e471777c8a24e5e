// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command remoted runs a cluster's resources on a remote node, which is a machine outside
// the cluster membership.
package main

import "github.com/quorate/quorate/cmd/internal/remoted"

func main() { remoted.Main() }
