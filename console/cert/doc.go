// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cert keeps the console's TLS certificate. The administrator's files win.
// Without them it signs its own, and renews it with the same key, so that other clusters'
// pins stay valid.
package cert
