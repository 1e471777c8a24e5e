// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package backup implements "quorate backup" and "quorate restore", which are front ends of package admin/backup.
package backup
