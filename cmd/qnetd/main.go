// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command qnetd is the arbitration server: it runs on a machine outside the
// clusters whose halves it decides between.
package main

import "github.com/quorate/quorate/cmd/internal/qnetd"

func main() { qnetd.Main() }
