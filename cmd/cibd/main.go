// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import "github.com/quorate/quorate/cmd/internal/cibd"

func main() { cibd.Main() }
