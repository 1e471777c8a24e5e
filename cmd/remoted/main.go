// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command remoted runs resources for a cluster on a machine that is not a member of the
// ring.
package main

import "github.com/quorate/quorate/cmd/internal/remoted"

func main() { remoted.Main() }
