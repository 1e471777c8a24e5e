// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package arch contains only tests, which enforce the structure of the source tree. They
// check that imports follow the layer order in docs/architecture.md, that only servers and
// clients use protobuf and gRPC, and that the pure state machines do no I/O. They also
// check that every package and exported name is documented, that every file has a license
// header, and that no file is too long.
package arch
