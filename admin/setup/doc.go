// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package setup creates a cluster, and adds and removes its machines.
//
// Each operation first inspects the affected machines without changing them, and returns either a
// [Plan] or an error. The caller shows the plan and runs it. If a step fails, the earlier steps are
// undone. Files from a previous cluster are moved aside and never deleted.
package setup
