// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package server serves records.Records over gRPC. Each call runs with the caller's permissions.
package server
