// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package join implements the DC's side of the join protocol. Each member goes through four steps: offer, request,
// finalize and confirm. Answers that carry the join ID of an earlier round are ignored.
package join
