// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
)

// interfaceState is the suffix of the state file that records which interface has the address.
const interfaceState = "interface"

// addressActions returns the actions of the IPaddr2 agent, which adds an IP address to an
// interface.
func addressActions() map[string]action {
	actions := map[string]action{
		"start": addressStart, "stop": addressStop, "monitor": addressMonitor, "status": addressMonitor,
		"validate-all": addressValidate, "announce": addressAnnounce,
	}
	for name, f := range actions {
		actions[name] = withNetworkNamespace(f)
	}
	return actions
}

func addressValidate(_ context.Context, c *Call) agents.ExitCode {
	a, err := c.parseAddress()
	if err != nil {
		return c.failNotConfigured("%v", err)
	}
	if a.nic == "" && a.ip.IsLinkLocalUnicast() && a.ip.Is6() {
		return c.failNotConfigured("parameter nic must be set for the link-local address %s", a.ip)
	}
	const instead = "Linux no longer supports CLUSTERIP; use a load balancer such as LVS"
	if c.param("clusterip_hash", "") != "" {
		return c.failNotConfigured("parameter clusterip_hash is not supported: " + instead)
	}
	if n, _ := c.intParam("CRM_meta_clone_max", 1); n > 1 && a.nic != "lo" && !c.boolParam("unique_clone_address", false) {
		return c.failNotConfigured("instances of a clone cannot share the address %s unless unique_clone_address is set: "+
			instead, a.ip)
	}
	return agents.OK
}

// findAssigned returns the kernel's entries for the IP address. It searches the configured interface, and also the
// interface on which the address was last seen. If no interface is configured, it searches all interfaces except
// the loopback interface. An address on the loopback interface serves load balancing or routing, and does not
// belong to the resource.
func (a address) findAssigned() ([]netlink.Addr, error) {
	list, err := listComplete(netlink.AddrList, nil, a.family())
	if err != nil {
		return nil, fmt.Errorf("list addresses: %w", err)
	}
	list = slices.DeleteFunc(list, func(l netlink.Addr) bool {
		ip, ok := netip.AddrFromSlice(l.IP)
		return !ok || ip.Unmap() != a.ip
	})
	var found []netlink.Addr
	for _, l := range list {
		on, err := a.matchesLink(l.LinkIndex)
		if err != nil {
			return nil, err
		}
		if on {
			found = append(found, l)
		}
	}
	return found, nil
}

// matchesLink reports whether the resource manages its IP address on a network interface. The
// interface is identified by its kernel index.
func (a address) matchesLink(index int) (bool, error) {
	if index == a.lastSeenOn {
		return true, nil
	}
	var link netlink.Link
	var err error
	if a.nic != "" {
		link, err = netlink.LinkByName(a.nic) // a.nic may be an alternative name
	} else {
		link, err = netlink.LinkByIndex(index)
	}
	if isNoSuchLink(err) {
		return false, nil // the address disappeared with the interface
	}
	if err != nil {
		return false, fmt.Errorf("cannot look up the interface that has address %s: %w", a.ip, err)
	}
	at := link.Attrs()
	return at.Index == index && (a.nic != "" || at.Flags&net.FlagLoopback == 0 || a.ip.IsLoopback()), nil
}

// isNoSuchLink reports whether err means that the interface does not exist.
func isNoSuchLink(err error) bool {
	var none netlink.LinkNotFoundError
	return errors.As(err, &none) || errors.Is(err, syscall.ENODEV)
}

func (a address) family() int {
	if a.ip.Is4() {
		return netlink.FAMILY_V4
	}
	return netlink.FAMILY_V6
}

func addressMonitor(ctx context.Context, c *Call) agents.ExitCode {
	a, err := c.parseAddress()
	if err != nil && !a.ip.IsValid() {
		return c.failNotConfigured("%v", err)
	}
	found, err := a.findAssigned()
	switch {
	case err != nil:
		return c.fail(agents.GenericError, "%v", err)
	case len(found) == 0:
		return agents.NotRunning
	case found[0].Flags&unix.IFA_F_DADFAILED != 0:
		return c.fail(agents.GenericError, "address %s is already in use on another machine (found by duplicate address "+
			"detection)", a.ip)
	}
	c.recordInterface(found[0].LinkIndex)
	if a.refresh > 0 {
		if link, err := netlink.LinkByIndex(found[0].LinkIndex); err == nil {
			a.arpCount = a.refresh
			c.announce(ctx, a, link)
		}
	}
	return agents.OK
}

func addressStart(ctx context.Context, c *Call) agents.ExitCode {
	if rc := addressValidate(ctx, c); rc != agents.OK {
		return rc
	}
	a, _ := c.parseAddress()
	found, err := a.findAssigned()
	if err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	if len(found) > 0 {
		c.recordInterface(found[0].LinkIndex)
		return agents.OK
	}
	link, bits, err := a.findInterface()
	if isNoSuchLink(err) {
		return c.failNotInstalled("%v", err)
	}
	if err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	nic := link.Attrs().Name
	if isVisible, err := a.matchesLink(link.Attrs().Index); err == nil && !isVisible {
		// Refuse to add the address to this interface. The monitor and stop actions do not
		// search this interface, so they would not find the address.
		return c.fail(agents.GenericError, "the route to %s uses interface %s, "+
			"where the monitor and stop actions would not find the address; set parameter nic", a.ip, nic)
	}
	if _, err := a.interfaceLabel(nic); err != nil {
		return c.failNotConfigured("%v", err)
	}
	if a.detect && a.ip.Is4() && len(link.Attrs().HardwareAddr) == macLen {
		if other, err := findAddressOwner(ctx, link.Attrs(), a.ip); err != nil {
			return c.failSyscall(err, "check whether another machine already has "+a.ip.String())
		} else if other != "" {
			return c.fail(agents.GenericError, "address %s is already in use on another machine, whose MAC address is %s",
				a.ip, other)
		}
	}
	c.recordInterface(link.Attrs().Index)
	if err := c.prepareLVS(ctx, a); err != nil {
		return c.failSyscall(err, "remove "+a.ip.String()+" from lo")
	}
	if err := a.add(link, bits); err != nil {
		return c.failSyscall(err, "add "+a.ip.String()+" to "+nic)
	}
	if a.ip.Is6() && !a.noDAD {
		if err := a.waitForDAD(ctx, link); err != nil {
			_ = c.removeAddress(a, link.Attrs().Index)
			return c.fail(agents.GenericError, "%v", err)
		}
	}
	c.announce(ctx, a, link)
	return agents.OK
}

// recordInterface records which interface has the address, so that the address is still found if that interface is
// renamed.
func (c *Call) recordInterface(index int) { c.updateRecord(interfaceState, strconv.Itoa(index)) }

// updateRecord writes text to a state file that records which interface or network namespace has the address. It
// does nothing if the file already contains that text. An error is only logged, because the file is needed only if
// the interface or namespace loses its name.
func (c *Call) updateRecord(suffix, text string) {
	if readText(c.stateFile(suffix)) == text {
		return
	}
	if _, err := c.writeState(suffix, []byte(text)); err != nil {
		c.log("cannot record where the address is assigned, so the agent might not find the address after its interface is "+
			"renamed or its network namespace is deleted: %v", err)
	}
}

// failSyscall reports a failed system call and returns the matching exit code.
func (c *Call) failSyscall(err error, what string) agents.ExitCode {
	if errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.EACCES) {
		return c.fail(agents.InsufficientPriv, "%s: %v", what, err)
	}
	return c.fail(agents.GenericError, "%s: %v", what, err)
}

// findInterface returns the interface and the prefix length to use for the IP address. If either is not
// configured, it is taken from a directly connected network that contains the address. If several networks contain
// the address, the one with the longest prefix is used.
func (a address) findInterface() (netlink.Link, int, error) {
	var link netlink.Link
	var err error
	if a.nic != "" {
		if link, err = netlink.LinkByName(a.nic); err != nil {
			return nil, 0, fmt.Errorf("interface %s: %w", a.nic, err)
		}
	}
	routes, err := listComplete(netlink.RouteList, nil, a.family())
	if err != nil {
		return nil, 0, fmt.Errorf("list routes: %w", err)
	}
	index, bits := 0, -1
	for _, r := range routes {
		if r.Dst == nil || r.Gw != nil || r.LinkIndex == 0 || link != nil && r.LinkIndex != link.Attrs().Index {
			continue
		}
		ones, _ := r.Dst.Mask.Size()
		if r.Dst.Contains(a.ip.AsSlice()) && ones > bits && ones > 0 {
			index, bits = r.LinkIndex, ones
		}
	}
	if link == nil {
		if index == 0 {
			return nil, 0, fmt.Errorf("no interface is on a network that contains %s: set parameter nic", a.ip)
		}
		if link, err = netlink.LinkByIndex(index); err != nil {
			return nil, 0, fmt.Errorf("interface %d: %w", index, err)
		}
	}
	switch {
	case a.bits >= 0:
		bits = a.bits
	case bits < 0:
		bits = a.ip.BitLen()
	}
	return link, bits, nil
}

func (a address) add(link netlink.Link, bits int) error {
	name := link.Attrs().Name
	addr := &netlink.Addr{
		IPNet:       &net.IPNet{IP: a.ip.AsSlice(), Mask: net.CIDRMask(bits, a.ip.BitLen())},
		PreferedLft: a.preferred, ValidLft: infiniteLifetime,
	}
	if a.ip.Is4() {
		addr.Broadcast = a.broadcastAddress(addr.IPNet)
		var err error
		if addr.Label, err = a.interfaceLabel(name); err != nil {
			return err
		}
	}
	if a.noDAD && a.ip.Is6() {
		addr.Flags |= unix.IFA_F_NODAD
	}
	if a.noRoute {
		addr.Flags |= unix.IFA_F_NOPREFIXROUTE
	}
	if link.Attrs().Flags&net.FlagUp == 0 {
		if err := netlink.LinkSetUp(link); err != nil {
			return fmt.Errorf("cannot bring up interface %s: %w", name, err)
		}
	}
	if err := netlink.AddrAdd(link, addr); err != nil && !errors.Is(err, syscall.EEXIST) {
		return err
	}
	return nil
}

// dadPollInterval is how often a tentative address is checked during duplicate address
// detection.
const dadPollInterval = 20 * time.Millisecond

// waitForDAD waits until the kernel has completed duplicate address detection.
func (a address) waitForDAD(ctx context.Context, link netlink.Link) error {
	t := time.NewTicker(dadPollInterval)
	defer t.Stop()
	for {
		found, err := address{ip: a.ip, nic: link.Attrs().Name}.findAssigned()
		switch {
		case err != nil:
			return err
		case len(found) == 0:
			return fmt.Errorf("address %s has disappeared from interface %s", a.ip, link.Attrs().Name)
		case found[0].Flags&unix.IFA_F_DADFAILED != 0:
			return fmt.Errorf("address %s is already in use on another machine (found by duplicate address detection)", a.ip)
		case found[0].Flags&unix.IFA_F_TENTATIVE == 0:
			return nil
		}
		select {
		case <-t.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func addressStop(ctx context.Context, c *Call) agents.ExitCode {
	a, err := c.parseAddress()
	if err != nil && !a.ip.IsValid() {
		return c.failNotConfigured("%v", err)
	}
	found, err := a.findAssigned()
	if err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	for _, f := range found {
		if err := c.removeAddress(a, f.LinkIndex); err != nil {
			return c.failSyscall(err, "remove "+a.ip.String())
		}
	}
	c.restoreLVS(ctx, a)
	_ = os.Remove(c.stateFile(interfaceState)) // If the removal fails, the next start overwrites the file.
	return agents.OK
}

// removeAddress removes the address from an interface.
func (c *Call) removeAddress(a address, index int) error {
	link, err := netlink.LinkByIndex(index)
	if isNoSuchLink(err) {
		return nil // the address disappeared with the interface
	}
	if err != nil {
		return fmt.Errorf("interface %d: %w", index, err)
	}
	list, err := listComplete(netlink.AddrList, link, a.family())
	if err != nil {
		return fmt.Errorf("list addresses: %w", err)
	}
	for _, l := range list {
		ip, ok := netip.AddrFromSlice(l.IP)
		if !ok || ip.Unmap() != a.ip {
			continue
		}
		if a.ip.Is4() && l.Flags&unix.IFA_F_SECONDARY == 0 {
			c.promoteSecondaries(link.Attrs().Name)
		}
		assigned := &netlink.Addr{IPNet: l.IPNet, Label: l.Label}
		if err := netlink.AddrDel(link, assigned); err != nil && !errors.Is(err, syscall.EADDRNOTAVAIL) {
			return err
		}
	}
	return nil
}

// promoteSecondaries enables the interface's promote_secondaries setting. Without that setting, deleting the primary
// IPv4 address of a subnet also deletes the other addresses in the subnet. The setting is never turned off again,
// because another resource might be deleting its address at the same time. An error is only logged, because a failed
// stop would cause the node to be fenced.
func (c *Call) promoteSecondaries(nic string) {
	file := filepath.Join("/proc/sys/net/ipv4/conf", nic, "promote_secondaries")
	if readText(file) == "1" {
		return
	}
	if err := os.WriteFile(file, []byte("1"), 0o644); err != nil {
		c.log("cannot enable promote_secondaries on %s, so removing this address may also remove others in the same subnet: %v",
			nic, err)
	}
}

// prepareLVS makes the changes that LVS load balancing needs before the address is added. A
// backend server (an LVS "real server") keeps the address on lo. When that server becomes
// the load balancer, the address must be removed from lo.
func (c *Call) prepareLVS(ctx context.Context, a address) error {
	if a.addrLabel >= 0 {
		c.updateAddrLabel(ctx, "add", a)
	}
	if !a.lvs || a.nic == "lo" {
		return nil
	}
	found, err := address{ip: a.ip, nic: "lo"}.findAssigned()
	if err != nil || len(found) == 0 {
		return err
	}
	note, err := c.writeState("lo", nil)
	if err != nil {
		return err
	}
	if err := c.removeAddress(a, found[0].LinkIndex); err != nil {
		_ = os.Remove(note)
		return err
	}
	return nil
}

// restoreLVS undoes the LVS changes that prepareLVS made. Errors are only logged,
// because the resource is stopped either way.
func (c *Call) restoreLVS(ctx context.Context, a address) {
	if a.addrLabel >= 0 {
		c.updateAddrLabel(ctx, "del", a)
	}
	note := c.stateFile("lo")
	if _, err := os.Stat(note); err != nil {
		return
	}
	lo, err := netlink.LinkByName("lo")
	if err == nil {
		err = address{ip: a.ip, preferred: infiniteLifetime}.add(lo, a.ip.BitLen())
	}
	if err != nil {
		c.log("cannot restore address %s on the loopback interface: %v", a.ip, err)
		return
	}
	_ = os.Remove(note)
}

// updateAddrLabel runs "ip addrlabel" to add or delete a label for the resource's IPv6 address. The
// label keeps this machine from choosing that address as a source address.
func (c *Call) updateAddrLabel(ctx context.Context, verb string, a address) {
	out, err := runCommand(ctx, "ip", "addrlabel", verb, "prefix", a.ip.String(), "label", strconv.Itoa(a.addrLabel))
	if err != nil {
		c.log("ip addrlabel %s: %s", verb, errorText(out, err))
	}
}
