// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package arch contains only tests, which enforce the structure of the source tree. They
// check that imports follow the layer order in docs/architecture.md, that only servers
// and clients use protobuf and gRPC, that pure cores do no I/O, that every package and
// exported name is documented, that every file has a license header, and that no file is
// too long.
package arch
