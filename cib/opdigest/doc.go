// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package opdigest computes the digests of operation parameters that are recorded in the resource history
// (op-digest, op-restart-digest and op-secure-digest). The code that records a result and the code that
// later checks it must hash the same bytes. As in Pacemaker, a digest is the MD5 sum of a <parameters>
// element with sorted attributes. The package is pure.
package opdigest
