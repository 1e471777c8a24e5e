// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package iso8601 implements the iso8601 tool, which shows how the cluster interprets a date, a
// duration or an interval in the configuration.
package iso8601
