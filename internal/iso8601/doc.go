// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package iso8601 parses ISO 8601 dates, times and durations, including calendar, ordinal
// and week dates. It never reads the clock. Short durations such as "5min" are parsed by
// internal/value.
package iso8601
