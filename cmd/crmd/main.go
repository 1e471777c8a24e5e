// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command crmd is the cluster resource manager daemon, also called the controller. On
// SIGTERM, it moves or stops the node's resources and leaves the cluster.
package main

import "github.com/quorate/quorate/cmd/internal/crmd"

func main() { crmd.Main() }
