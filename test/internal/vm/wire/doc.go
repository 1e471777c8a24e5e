// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package wire defines the messages between the lab and its guests. Each message is one line of JSON on a virtio
// serial port.
package wire
