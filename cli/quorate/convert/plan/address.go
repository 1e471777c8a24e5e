// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package plan

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"net/netip"
	"strconv"
)

// Address returns the resource for a floating IP address. The mask is a prefix length, a dotted
// netmask, or "".
func Address(ip, mask string) (*Resource, error) {
	addr, err := netip.ParseAddr(ip)
	if err != nil {
		return nil, fmt.Errorf("%q is not an IP address", ip)
	}
	if dotted, err := netip.ParseAddr(mask); err == nil && dotted.Is4() {
		if m := binary.BigEndian.Uint32(dotted.AsSlice()); bits.OnesCount32(m) == bits.LeadingZeros32(^m) {
			mask = strconv.Itoa(bits.OnesCount32(m))
		}
	}
	if n, err := strconv.Atoi(mask); mask != "" && (err != nil || n < 1 || n > addr.BitLen()) {
		return nil, fmt.Errorf("%q is not a netmask for %s: expected 1 to %d bits", mask, ip, addr.BitLen())
	}
	r := OCF("IPaddr2")
	r.Params.Set("ip", ip, "")
	r.Params.Set("cidr_netmask", mask, "")
	return r, nil
}
