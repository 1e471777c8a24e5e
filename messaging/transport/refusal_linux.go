// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package transport

import (
	"encoding/binary"
	"net/netip"

	"golang.org/x/sys/unix"
)

// A RefusalVerifier is a [Handler] that distinguishes the origins of "port unreachable" errors. Its method Refused is
// called only for an error that quotes one of its packets, and that comes from the peer's address or the local one. The
// local firewall counts because it isolates this node, which should notice that as soon as its peers do.
type RefusalVerifier interface {
	// IsOwnPacket reports whether the quoted bytes are the beginning of a packet that the handler has sent.
	IsOwnPacket(quoted []byte) bool
	// Rejected is called instead of Refused for any other error. A router has sent it, or it may be forged.
	Rejected(link int, dst netip.Addr)
}

// isCredible reports whether a "port unreachable" error meets the conditions of [RefusalVerifier].
func (u *UDP) isCredible(s *socket, dst netip.Addr, oob, quoted []byte) bool {
	verifier, ok := u.handler.(RefusalVerifier)
	if !ok {
		return true
	}
	from := senderOfError(oob)
	return (from == dst || from == s.cfg.Bind.Addr().WithZone("")) && verifier.IsOwnPacket(quoted)
}

// senderOfError returns the source address of an ICMP error, or the zero address. In the control data, it follows the
// kernel's sock_extended_err as a socket address.
func senderOfError(oob []byte) netip.Addr {
	const extendedErrLen = 16
	ms, _ := unix.ParseSocketControlMessage(oob) // malformed data yields no messages
	for _, m := range ms {
		if !isExtendedError(m.Header) || len(m.Data) < extendedErrLen+unix.SizeofSockaddrInet4 {
			continue
		}
		switch sa := m.Data[extendedErrLen:]; binary.NativeEndian.Uint16(sa) {
		case unix.AF_INET:
			return netip.AddrFrom4([4]byte(sa[4:]))
		case unix.AF_INET6:
			if len(sa) >= unix.SizeofSockaddrInet6 {
				return netip.AddrFrom16([16]byte(sa[8:])).Unmap()
			}
		}
	}
	return netip.Addr{}
}

func isExtendedError(h unix.Cmsghdr) bool {
	return h.Level == unix.SOL_IP && h.Type == unix.IP_RECVERR || h.Level == unix.SOL_IPV6 && h.Type == unix.IPV6_RECVERR
}
