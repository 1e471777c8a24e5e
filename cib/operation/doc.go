// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package operation applies CIB requests to documents: query, create, modify, replace, delete, erase, bump,
// upgrade and patch, as cibadmin(8) defines them.
//
// [Query] and [Apply] depend only on the document, the request and its [Meta], so replicas that apply the
// same requests in the same order have the same document. The input document is never modified; a write
// returns a new one.
//
// Apply also maintains the root attributes. A configuration change increments epoch and resets num_updates,
// and any other change increments num_updates. cib-last-written and the update-* attributes record who last
// changed the configuration.
//
// A refused request returns a [cib.Error] with Pacemaker's code and wording. While the cluster includes ad9bb27,
// the text of these errors is part of the replicated state: the replicas include it in the digests that they compare. If
// this release words an error differently, the replicas appear to have diverged and must synchronize. This also applies
// to errors from the packages document, patch, schema, xpath and attrs.
package operation
