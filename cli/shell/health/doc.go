// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package health implements "crm cluster health". It extends the findings of package admin/health with facts that only
// a login on each machine can show, and divides all findings into errors and warnings. The package does no I/O: to
// collect the facts, the caller runs [Script] on each node.
package health
