// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package link is the connection between a node of the cluster and a remote machine:
// TLS 1.3 in which both sides prove who they are, one request, and for an attachment
// streams in both directions.
//
// One cluster node holds a remote machine at a time. It becomes the holder by a claim,
// which displaces the one before; only the holder can attach or release. A node that was
// cut off and connects again therefore cannot take the machine back by accident. The
// machine forgets its holder when it boots, so that a reboot never passes for a hiccup of
// the network.
//
// The package knows no cluster and nothing of what the streams carry.
package link
