// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package server offers records.Records over gRPC, to each caller with that user's rights.
package server
