// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package crmrule implements crm_rule, which reports whether a rule in the configuration is in
// effect at a given time. It supports only rules with exactly one date expression that does not
// recur indefinitely.
package crmrule
