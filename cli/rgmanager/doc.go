// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package rgmanager implements rgmanager's commands, with their original output and exit codes: clustat and
// clusvcadm.
package rgmanager
