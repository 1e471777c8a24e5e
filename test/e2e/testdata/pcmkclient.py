# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Uses Debian's libraries in the way that dlm_controld and sbd do. The argument selects the action.
import ctypes
import signal
import struct
import sys
import time
from ctypes import byref, c_void_p


def dlm():
    """Joins the process group of dlm_controld, which itself needs a kernel with DLM."""
    cpg, handle, name = ctypes.CDLL("libcpg.so.4"), ctypes.c_uint64(), b"dlm:controld\0"
    assert cpg.cpg_initialize(byref(handle), None) == 1
    assert cpg.cpg_join(handle, struct.pack("I128s", len(name), name)) == 1
    signal.pause()


def cib():
    """Prints the CIB."""
    lib, output, fd = ctypes.CDLL("libcib.so.27"), c_void_p(), ctypes.c_int()
    lib.cib_new.restype, lib.dump_xml_unformatted.restype = c_void_p, ctypes.c_char_p
    connection, read_only, synchronous = c_void_p(lib.cib_new()), 1, 0x1000
    code = lib.cib_native_signon_raw(connection, b"sbd:pcmk", read_only, byref(fd))
    code = code or lib.cib_internal_op(connection, b"cib_query", None, None, None, byref(output), synchronous, None)
    print("error %d" % code if code else lib.dump_xml_unformatted(output).decode())


def ping():
    """Prints the state of the daemons, and whether their timestamp is recent."""

    @ctypes.CFUNCTYPE(None, c_void_p, ctypes.c_int, ctypes.c_int, c_void_p, c_void_p)
    def on_event(_api, event, status, data, _user):
        if event == 2 and status == 0:
            state, last_good = struct.unpack("16xiq", ctypes.string_at(data, 32))
            lib.pcmk_pacemakerd_api_daemon_state_enum2text.restype = ctypes.c_char_p
            print(lib.pcmk_pacemakerd_api_daemon_state_enum2text(state).decode(), "fresh" if time.time() - last_good < 5 else "stale")

    lib, api, pacemakerd, synchronous = ctypes.CDLL("libcrmcommon.so.34"), c_void_p(), 5, 2
    assert lib.pcmk_new_ipc_api(byref(api), pacemakerd) == 0
    lib.pcmk_register_ipc_callback(api, on_event, None)
    if code := lib.pcmk_connect_ipc(api, synchronous) or lib.pcmk_pacemakerd_api_ping(api, b"test"):
        print("error", code)


{"dlm": dlm, "cib": cib, "ping": ping}[sys.argv[1]]()
