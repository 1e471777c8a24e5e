// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package ocf runs Open Cluster Framework (OCF) resource agents. These are programs at
// resource.d/PROVIDER/TYPE that read their parameters from the environment and report
// their result as an exit code.
//
// The configured directories are searched in order, so the distribution's agents take
// precedence over those that Quorate ships.
package ocf
