// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cibhistory implements "quorate cib". The command lists the configuration changes
// that this node has logged, shows earlier configurations, and undoes a change. It also
// restores configurations that were discarded when cluster partitions merged.
package cibhistory
