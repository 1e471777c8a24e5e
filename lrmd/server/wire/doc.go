// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package wire converts between the executor's types and their protobuf messages. It is
// stateless and meant only for lrmd/server and lrmd/client.
package wire
