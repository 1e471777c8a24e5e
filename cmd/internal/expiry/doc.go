// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package expiry exports the expiry dates of a machine's TLS certificates as metrics. The files are read on each
// scrape, so a renewed certificate is reported without a restart.
package expiry
