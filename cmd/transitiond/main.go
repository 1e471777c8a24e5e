// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command transitiond is the transition engine daemon. It executes transition graphs for
// the controller.
package main

import "github.com/quorate/quorate/cmd/internal/transitiond"

func main() { transitiond.Main() }
