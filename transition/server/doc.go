// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package server exposes a transition engine as a gRPC service, with one stream for each
// transition.
package server
