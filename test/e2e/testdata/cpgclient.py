# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Connects through Debian's libcpg, and prints the node ID and the user that listens on the socket.
import ctypes
import socket
import struct
import sys

cpg = ctypes.CDLL("libcpg.so.4")
handle, node, fd = ctypes.c_uint64(), ctypes.c_uint32(), ctypes.c_int()
for call in (
    lambda: cpg.cpg_initialize(ctypes.byref(handle), None),
    lambda: cpg.cpg_local_get(handle, ctypes.byref(node)),
    lambda: cpg.cpg_fd_get(handle, ctypes.byref(fd)),
):
    if (code := call()) != 1:
        print("error", code)
        sys.exit(1)
peer = socket.fromfd(fd.value, socket.AF_UNIX, socket.SOCK_STREAM).getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12)
print("node", node.value, "uid", struct.unpack("3i", peer)[1])
