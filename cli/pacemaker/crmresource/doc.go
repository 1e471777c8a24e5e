// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package crmresource implements crm_resource, which queries and manages the cluster's resources.
// It moves, bans, cleans up and restarts them, edits their parameters, and lists agents and their
// metadata.
package crmresource
