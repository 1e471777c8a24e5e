// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cert manages the console's TLS certificate. It uses the administrator's files if they
// exist. Otherwise it creates a self-signed certificate, and renews it with the same key so that
// other clusters' pins stay valid.
package cert
