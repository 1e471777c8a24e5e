// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package link implements the connection between a cluster node and a remote node. It uses
// TLS 1.3 with mutual authentication. Each connection carries one request. After an attach
// request, the connection stays open and carries streams in both directions.
//
// Only one cluster node at a time, called the holder, may control a remote node. A cluster node becomes the holder
// by sending a claim, which displaces the previous holder. The exception is an outdated claim: the remote node
// refuses a claim that is older than the current holder's claim. A claim's age is measured from the sender's first
// attempt to deliver it.
//
// Only the holder can attach to the remote node or release it. A former holder that reconnects after a partition
// therefore cannot regain control by accident. A remote node has no holder after it boots, so a reboot is never
// mistaken for a brief network outage.
//
// The package knows nothing about the cluster or the content of the streams.
package link
