// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// An address holds the parsed parameters of the IPaddr2 agent.
type address struct {
	ip  netip.Addr
	nic string // interface name; if empty, use the interface with a route to the address
	// lastSeenOn is the index of the interface that last had the address, or 0. The index stays valid if the interface
	// is renamed.
	lastSeenOn      int
	bits            int    // prefix length; if -1, use the prefix length of the route
	broadcast       string // an address, "+" (host bits set; the default) or "-" (host bits clear)
	label           string
	noDAD           bool
	noRoute         bool // noprefixroute
	preferred       int  // preferred lifetime in seconds, or forever
	arpCount        int
	refresh         int // number of ARP or NDP announcements to send in each monitor action
	arpInterval     time.Duration
	arpInBackground bool
	detect          bool // before starting, check whether another machine has the IPv4 address
	lvs             bool // keep the address on the loopback interface while the resource is stopped
	addrLabel       int  // address label that stops the kernel from using the IPv6 address as a source, or -1
}

// infiniteLifetime is Linux's value for an infinite address lifetime.
const infiniteLifetime = int(^uint32(0))

// parseAddress parses the parameters of IPaddr2. It returns the IP address and the interface
// even if other parameters are invalid.
func (c *Call) parseAddress() (address, error) {
	a := address{bits: -1, preferred: infiniteLifetime, addrLabel: -1}
	a.lastSeenOn, _ = strconv.Atoi(readText(c.stateFile(interfaceState))) // 0 if the file is missing
	text := c.param("ip", "")
	if text == "" {
		return a, errors.New("parameter ip is not set: give the address, such as 192.0.2.10")
	}
	host, prefix, hasPrefix := strings.Cut(text, "/")
	ip, err := netip.ParseAddr(host)
	if err != nil || ip.Zone() != "" || ip.IsUnspecified() || ip.Is4In6() {
		return a, fmt.Errorf("parameter ip: %q is not an address", text)
	}
	if a.ip, err = c.instanceAddress(ip); err != nil {
		return a, err
	}
	a.nic, a.label, _ = strings.Cut(c.param("nic", ""), ":")
	if a.label == "" {
		a.label = c.param("iflabel", "")
	}
	if mask := c.param("cidr_netmask", ""); mask != "" {
		prefix, hasPrefix = mask, true
	}
	if hasPrefix {
		if a.bits, err = parseMask(prefix, a.ip.BitLen()); err != nil {
			return a, fmt.Errorf("parameter cidr_netmask: %w", err)
		}
	}
	a.broadcast = c.param("broadcast", "")
	if a.broadcast != "" && a.broadcast != "+" && a.broadcast != "-" {
		if b, err := netip.ParseAddr(a.broadcast); err != nil || !b.Is4() || !a.ip.Is4() {
			return a, fmt.Errorf("parameter broadcast: %q cannot be used with %s: both must be IPv4 addresses", a.broadcast, a.ip)
		}
	}
	return a, a.parseOptions(c)
}

// parseOptions parses the parameters that control how the address is added and announced.
func (a *address) parseOptions(c *Call) error {
	a.noDAD, a.noRoute = c.boolParam("nodad", false), c.boolParam("noprefixroute", false)
	a.arpInBackground = c.boolParam("arp_bg", true)
	a.detect = c.boolParam("run_arping", false)
	a.lvs = c.boolParam("lvs_support", false)
	type number struct {
		name string
		to   *int
		def  int
	}
	every := 0
	numbers := []number{{"arp_count", &a.arpCount, 5}, {"arp_interval", &every, 200}, {"arp_count_refresh", &a.refresh, 0}}
	if c.param("preferred_lft", "forever") != "forever" {
		numbers = append(numbers, number{"preferred_lft", &a.preferred, 0})
	}
	if c.boolParam("lvs_ipv6_addrlabel", false) {
		numbers = append(numbers, number{"lvs_ipv6_addrlabel_value", &a.addrLabel, 99})
	}
	for _, n := range numbers {
		var ok bool
		if *n.to, ok = c.intParam(n.name, n.def); !ok {
			return fmt.Errorf("parameter %s: %q is not a number", n.name, c.param(n.name, ""))
		}
	}
	a.arpInterval = time.Duration(min(every, 60_000)) * time.Millisecond
	a.arpCount, a.refresh = min(a.arpCount, maxAnnounce), min(a.refresh, maxAnnounce)
	a.preferred = min(a.preferred, infiniteLifetime)
	switch {
	case a.lvs && a.ip.Is6():
		return errors.New("parameter lvs_support applies only to IPv4 addresses: use lvs_ipv6_addrlabel")
	case a.addrLabel >= 0 && a.ip.Is4():
		return errors.New("parameter lvs_ipv6_addrlabel applies only to IPv6 addresses: use lvs_support")
	}
	return nil
}

// instanceAddress returns the IP address of this clone instance. If unique_clone_address is
// set, the instance number is added to the last byte of the configured address.
func (c *Call) instanceAddress(ip netip.Addr) (netip.Addr, error) {
	if !c.boolParam("unique_clone_address", false) {
		return ip, nil
	}
	if !c.boolParam("CRM_meta_globally_unique", false) {
		return ip, errors.New("parameter unique_clone_address can be used only in a clone with globally-unique=true")
	}
	n, _ := c.intParam("CRM_meta_clone", 0)
	b := ip.AsSlice()
	n += int(b[len(b)-1])
	if n > 255 {
		// Do not fall back to the configured address, because that address belongs to clone instance 0.
		return netip.Addr{}, fmt.Errorf("parameter ip: adding the clone instance number to %s makes the last byte greater than 255; "+
			"choose a lower address", ip)
	}
	b[len(b)-1] = byte(n)
	own, _ := netip.AddrFromSlice(b)
	return own, nil
}

// parseMask parses a prefix length or, for IPv4, a dotted netmask.
func parseMask(s string, most int) (int, error) {
	if n, err := strconv.Atoi(s); err == nil {
		if n < 0 || n > most {
			return 0, fmt.Errorf("prefix length %d is not between 0 and %d", n, most)
		}
		return n, nil
	}
	ip, err := netip.ParseAddr(s)
	if err != nil || !ip.Is4() || most != 32 {
		return 0, fmt.Errorf("%q is not a prefix length", s)
	}
	b := ip.As4()
	ones, size := net.IPMask(b[:]).Size()
	if size == 0 {
		return 0, fmt.Errorf("%q is not a contiguous netmask", s)
	}
	return ones, nil
}

// interfaceLabel returns the address's label on an interface, or "" if it has none.
func (a address) interfaceLabel(nic string) (string, error) {
	if a.label == "" || !a.ip.Is4() {
		return "", nil
	}
	l := nic + ":" + a.label
	if len(l) >= unix.IFNAMSIZ {
		return "", fmt.Errorf("the address label %s is longer than the limit of %d characters: shorten parameter iflabel",
			l, unix.IFNAMSIZ-1)
	}
	return l, nil
}

// broadcastAddress returns the broadcast address to use in network n, or nil if there is none.
func (a address) broadcastAddress(n *net.IPNet) net.IP {
	switch a.broadcast {
	case "", "+":
		return lastAddress(n)
	case "-":
		return n.IP.Mask(n.Mask)
	}
	return netip.MustParseAddr(a.broadcast).AsSlice()
}

// lastAddress returns the last address of a network, or nil if the network is too small to
// have a broadcast address.
func lastAddress(n *net.IPNet) net.IP {
	ones, size := n.Mask.Size()
	if size-ones < 2 {
		return nil
	}
	ip := make(net.IP, len(n.IP))
	for i := range ip {
		ip[i] = n.IP[i] | ^n.Mask[i]
	}
	return ip
}
