// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cert manages the keys and certificates of arbitration servers and their
// clients. It uses the same directories and the same steps as corosync's tools. The
// server has its own certificate authority (CA), which signs one certificate per
// cluster, issued to the cluster's name. All nodes of a cluster share that certificate.
//
// The files are in PEM format rather than NSS databases. Requests are written as DER,
// and both DER and PEM are accepted as input, so that corosync's server can sign
// certificates for Quorate nodes and vice versa.
package cert
