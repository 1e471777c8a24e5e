// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package outcome defines the two codes that describe how a resource operation ended: the
// agent's OCF exit code and Pacemaker's execution status. The agents, the CIB, the
// scheduler and the tools all use these values and their names.
package outcome
