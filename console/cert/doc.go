// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cert manages the console's TLS certificate. It uses the administrator's files if
// they exist. Otherwise it creates a self-signed certificate. It renews that certificate
// with the same key, because the consoles of other clusters pin the key.
package cert
