// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package lrmdv1 contains the gRPC API of the local resource manager. It is generated
// from lrmd.proto, which documents the API.
package lrmdv1
