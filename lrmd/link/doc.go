// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package link implements the connection between a cluster node and a remote node. It uses
// TLS 1.3 with mutual authentication. Each connection carries one request. After an attach
// request, the connection stays open and carries streams in both directions.
//
// Only one cluster node at a time, called the holder, may control a remote node. A cluster node becomes the holder
// by sending a claim, which displaces the previous holder. However, a claim is refused if its sender began trying
// to deliver it before the current holder began to send its own claim. Only the holder can attach to or release
// the remote node, so a former holder that reconnects after a partition cannot regain control by accident. A
// remote node has no holder after it boots, so a reboot is never mistaken for a brief network outage.
//
// The package knows nothing about the cluster or the content of the streams.
package link
