// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command messagingd is the messaging daemon. It forms the ring with the other nodes,
// orders messages and calculates quorum.
package main

import "github.com/quorate/quorate/cmd/internal/messagingd"

func main() { messagingd.Main() }
