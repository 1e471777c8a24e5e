// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/ssh"
	"github.com/quorate/quorate/messaging/conf"
)

// A machine holds the facts about a host that setup needs, such as its name and addresses.
type machine struct {
	host    string // the name or address used to reach it
	name    string // its own host name
	running bool
	// isManual is set if the cluster does not start at boot.
	isManual bool
	gateway  string // the interface of the default route
	addrs    []address
	// virtualization is the hypervisor that systemd-detect-virt reports, such as kvm or none. For a container, it is the
	// hypervisor of the container's host, because a pause of the host pauses the container too.
	virtualization string
}

type address struct {
	device string
	prefix netip.Prefix
}

const probeScript = `command -v quorate >/dev/null || { echo "Quorate is not installed" >&2; exit 1; }
[ -w "$QUORATE_ROOT/etc" ] || { echo "this command must be run as root" >&2; exit 1; }
echo "name $(uname -n)"
if systemctl is-active --quiet quorate-messagingd quorate-cibd; then echo "running yes"; fi
if ! systemctl is-enabled quorate.target pacemaker.service 2>/dev/null | grep -q ^enabled; then echo "boot manual"; fi
echo "virtualization $(systemd-detect-virt --vm 2>/dev/null)"
ip -o route show default
ip -o addr show scope global`

func (c Cluster) probe(ctx context.Context, hosts []string) ([]machine, error) {
	found := make([]machine, len(hosts))
	return found, ssh.Each(hosts, func(i int, host string) error {
		out, err := c.Fleet.Output(ctx, host, ssh.Script(probeScript)...)
		found[i] = parseMachine(host, out)
		return err
	})
}

func parseMachine(host, text string) machine {
	m := machine{host: host}
	for line := range strings.Lines(text) {
		switch f := strings.Fields(line); {
		case len(f) < 2:
		case f[0] == "name":
			m.name = f[1]
		case f[0] == "virtualization":
			m.virtualization = f[1]
		case f[0] == "boot":
			m.isManual = true
		case f[0] == "running":
			m.running = true
		case f[0] == "default":
			if i := slices.Index(f[:len(f)-1], "dev"); i >= 0 && m.gateway == "" {
				m.gateway = f[i+1]
			}
		case len(f) > 3 && !slices.Contains(f, "temporary"):
			if p, err := netip.ParsePrefix(f[3]); err == nil {
				m.addrs = append(m.addrs, address{f[1], p})
			}
		}
	}
	return m
}

// isCalled reports whether host is a name or an address of the machine. It resolves no names.
func (m machine) isCalled(host string) bool {
	return conf.IsSameHost(m.name, host) || conf.IsSameHost(m.host, host) ||
		slices.ContainsFunc(m.addrs, func(a address) bool { return conf.IsSameHost(a.prefix.Addr().String(), host) })
}

// lacksAddress reports whether addr is an IP address that the machine does not have. The machine's link-local
// addresses are not known.
func (m machine) lacksAddress(addr string) bool {
	ip, err := netip.ParseAddr(addr)
	return err == nil && !ip.IsLinkLocalUnicast() && !slices.ContainsFunc(m.addrs, func(a address) bool { return a.prefix.Addr() == ip })
}

// chooseAddress chooses the machine's address for one link. Two optional arguments guide the choice:
// "wanted" is the interface or address that the user requested, and "peer" is another node's address
// on the same link.
func (m machine) chooseAddress(wanted, peer string, ipv6 bool) (string, error) {
	other, err := netip.ParseAddr(peer)
	if err == nil {
		ipv6 = other.Is6()
	}
	usable := slices.DeleteFunc(slices.Clone(m.addrs), func(a address) bool {
		return a.prefix.Addr().String() != wanted && (a.prefix.Addr().Is6() != ipv6 || wanted != "" && a.device != wanted)
	})
	for _, fits := range []func(address) bool{
		func(a address) bool { return a.prefix.Contains(other) },
		func(a address) bool { return a.device == m.gateway },
		func(a address) bool { return a.device == usable[0].device && a.device == usable[len(usable)-1].device },
	} {
		if i := slices.IndexFunc(usable, fits); i >= 0 {
			return usable[i].prefix.Addr().String(), nil
		}
	}
	var has []string
	for _, a := range m.addrs {
		has = append(has, a.device+" "+a.prefix.String())
	}
	return "", fmt.Errorf("%s: cannot choose an address for the cluster link; "+
		"specify an interface or address with -i (available: %s)", m.host, strings.Join(has, ", "))
}

// chooseLinkAddresses chooses the machine's address for each link. If peer holds an existing node's
// link addresses, addresses in the same networks are preferred.
func (m machine) chooseLinkAddresses(wanted, peer []string, ipv6 bool) ([]string, error) {
	if len(peer) > 0 && len(wanted) > len(peer) {
		return nil, fmt.Errorf("%s: %d interfaces were given, but the cluster has only %d link(s)", m.host, len(wanted), len(peer))
	}
	addrs := make([]string, max(1, len(wanted), len(peer)))
	wanted, peer = slices.Concat(wanted, addrs), slices.Concat(peer, addrs) // pad both lists to the number of links
	for i := range addrs {
		a, err := m.chooseAddress(wanted[i], peer[i], ipv6)
		if err != nil {
			return nil, err
		}
		if slices.Contains(addrs, a) {
			return nil, fmt.Errorf("%s: link %d needs its own address, but %s is already in use; choose another with -i", m.host, i, a)
		}
		addrs[i] = a
	}
	return addrs, nil
}
