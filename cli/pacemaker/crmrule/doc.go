// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package crmrule implements crm_rule, which reports whether a rule in the configuration
// is in effect at a given time. It supports only rules that have exactly one date
// expression, and that expression must not recur indefinitely.
package crmrule
