// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"bytes"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"os"
	osexec "os/exec"
	"path/filepath"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
)

func TestIPaddr2Lifecycle(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for name, params := range map[string]map[string]string{
		"found":   {"ip": "192.0.2.10"},
		"told":    {"ip": "198.51.100.7", "nic": "eth0", "cidr_netmask": "24", "iflabel": "vip", "arp_interval": "10"},
		"six":     {"ip": "2001:db8::10", "nodad": "true"},
		"six dad": {"ip": "2001:db8::11"},
		"lo":      {"ip": "203.0.113.5", "nic": "lo", "cidr_netmask": "32", "arp_bg": "no"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newResource(t, shippedScript, "heartbeat", "IPaddr2", params)
			r.checkLifecycle()
			r.want("start", agents.OK)
			t.Logf("start took %v", r.took)
			r.want("stop", agents.OK)
		})
	}
}

func TestDebianIPaddr2Lifecycle(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	r := newResource(t, debianAgents, "heartbeat", "IPaddr2", map[string]string{"ip": "192.0.2.20", "nic": "eth0", "cidr_netmask": "24", "arp_interval": "1"})
	r.checkLifecycle()
	r.want("start", agents.OK)
	t.Logf("start took %v", r.took)
	r.want("stop", agents.OK)
}

func TestIPaddr2DerivesPrefixAndBroadcastFromNetwork(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	r := newResource(t, shippedScript, "heartbeat", "IPaddr2", map[string]string{"ip": "192.0.2.10", "iflabel": "vip"})
	r.want("start", agents.OK)
	link, err := netlink.LinkByName("eth0")
	if err != nil {
		t.Fatal(err)
	}
	list, err := netlink.AddrList(link, netlink.FAMILY_V4)
	if err != nil {
		t.Fatal(err)
	}
	last := list[len(list)-1]
	if last.IPNet.String() != "192.0.2.10/24" || last.Broadcast.String() != "192.0.2.255" || last.Label != "eth0:vip" {
		t.Errorf("%v broadcast %v label %q", last.IPNet, last.Broadcast, last.Label)
	}
	r.want("stop", agents.OK)
}

func TestIPaddr2ReportsInvalidParameters(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for text, c := range map[string]struct {
		code   agents.ExitCode
		params map[string]string
	}{
		// These parameters are invalid on every node.
		"parameter ip is not set: give the address, such as 192.0.2.10": {agents.NotConfigured, nil},
		`parameter ip: "300.1.1.1" is not an address`: {
			agents.NotConfigured, map[string]string{"ip": "300.1.1.1"},
		},
		"parameter cidr_netmask: prefix length 33 is not between 0 and 32": {
			agents.NotConfigured, map[string]string{"ip": "192.0.2.9", "cidr_netmask": "33"},
		},
		"parameter nic must be set for the link-local address fe80::7": {
			agents.NotConfigured, map[string]string{"ip": "fe80::7"},
		},
		"parameter lvs_support applies only to IPv4 addresses: use lvs_ipv6_addrlabel": {
			agents.NotConfigured, map[string]string{"ip": "2001:db8::7", "lvs_support": "1"},
		},
		"parameter unique_clone_address can be used only in a clone with globally-unique=true": {
			agents.NotConfigured, map[string]string{"ip": "192.0.2.9", "unique_clone_address": "1"},
		},
		"the address label eth0:averylonglabel is longer than the limit of 15 characters: shorten parameter iflabel": {
			agents.NotConfigured, map[string]string{"ip": "192.0.2.9", "iflabel": "averylonglabel"},
		},
		"parameter clusterip_hash is not supported: Linux no longer supports CLUSTERIP; use a load balancer such as LVS": {
			agents.NotConfigured, map[string]string{"ip": "192.0.2.9", "clusterip_hash": "sourceip"},
		},
		// These parameters fail only on this node, so another node may still run the
		// resource.
		"no interface is on a network that contains 203.0.113.77: set parameter nic": {agents.GenericError, map[string]string{"ip": "203.0.113.77"}},
		"interface nope: Link not found": {
			agents.NotInstalled, map[string]string{"ip": "192.0.2.9", "nic": "nope"},
		},
		"network namespace nope does not exist on this node": {
			agents.NotInstalled, map[string]string{"ip": "192.0.2.9", "network_namespace": "nope"},
		},
	} {
		r := newResource(t, shippedScript, "heartbeat", "IPaddr2", c.params)
		if rc := r.run("start", 0); rc != c.code || r.reason != text {
			t.Errorf("%v: %v, reason %q", c.params, rc, r.reason)
		}
		// Probe and stop must still work, so that a typo does not get a node fenced.
		r.want("monitor", agents.NotRunning)
		r.want("stop", agents.OK)
	}
}

func TestIPaddr2CloneInstancesGetDistinctAddresses(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	params := map[string]string{"ip": "192.0.2.10", "CRM_meta_clone_max": "2", "CRM_meta_clone": "1"}
	r := newResource(t, shippedScript, "heartbeat", "IPaddr2", params)
	r.want("start", agents.NotConfigured)
	params["unique_clone_address"], params["CRM_meta_globally_unique"] = "true", "true"
	r.checkLifecycle()
	r.want("start", agents.OK)
	if a := addressesOf(t, "eth0", netlink.FAMILY_V4); a[len(a)-1].IP.String() != "192.0.2.11" {
		t.Errorf("clone instance 1 has the addresses %v", a)
	}
	r.want("stop", agents.OK)
}

func addressesOf(t *testing.T, nic string, family int) []netlink.Addr {
	t.Helper()
	link, err := netlink.LinkByName(nic)
	if err != nil {
		t.Fatal(err)
	}
	list, err := netlink.AddrList(link, family)
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func TestIPaddr2SetsPreferredLifetime(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for lifetime, want := range map[string]int{"0": 0, "forever": infiniteLifetime} {
		r := newResource(t, shippedScript, "heartbeat", "IPaddr2", map[string]string{"ip": "2001:db8::10", "nodad": "1", "preferred_lft": lifetime})
		r.want("start", agents.OK)
		found := false
		for _, a := range addressesOf(t, "eth0", netlink.FAMILY_V6) {
			if a.IP.String() == "2001:db8::10" {
				found = true
				if a.PreferedLft != want || a.ValidLft != infiniteLifetime {
					t.Errorf("preferred_lft=%s: the preferred lifetime is %d and the valid lifetime is %d", lifetime, a.PreferedLft, a.ValidLft)
				}
			}
		}
		if !found {
			t.Error("the address was not added to the interface")
		}
		r.want("stop", agents.OK)
	}
}

// This test checks that IPaddr2 does not count as running merely because its address is on the loopback interface.
// The backend servers of an LVS load balancer keep the load balancer's address on that interface.
func TestIPaddr2IgnoresAddressOnLoopback(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	lo, _ := netlink.LinkByName("lo")
	a, _ := netlink.ParseAddr("192.0.2.10/32")
	if err := netlink.AddrAdd(lo, a); err != nil {
		t.Fatal(err)
	}
	onLo := func() int { return len(addressesOf(t, "lo", netlink.FAMILY_V4)) - 1 } // not counting 127.0.0.1
	for _, c := range []struct {
		lvs    string
		during int
	}{{"false", 1}, {"true", 0}} {
		r := newResource(t, shippedScript, "heartbeat", "IPaddr2", map[string]string{"ip": "192.0.2.10", "lvs_support": c.lvs})
		r.want("monitor", agents.NotRunning)
		r.want("start", agents.OK)
		r.want("monitor", agents.OK)
		if n := len(addressesOf(t, "eth0", netlink.FAMILY_V4)); n != 2 || onLo() != c.during {
			t.Errorf("lvs_support=%s: %d addresses on eth0, %d on lo", c.lvs, n, onLo())
		}
		r.want("stop", agents.OK)
		if n := len(addressesOf(t, "eth0", netlink.FAMILY_V4)); n != 1 || onLo() != 1 {
			t.Errorf("lvs_support=%s, stopped: %d addresses on eth0, %d on lo", c.lvs, n, onLo())
		}
	}
	r := newResource(t, shippedScript, "heartbeat", "IPaddr2", map[string]string{"ip": "192.0.2.10", "nic": "lo"})
	r.want("monitor", agents.OK)
}

func TestIPaddr2AcceptsAlternativeInterfaceName(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	if out, err := osexec.CommandContext(t.Context(), "ip", "link", "property", "add", "dev", "eth0", "altname", "uplink").CombinedOutput(); err != nil {
		t.Skipf("cannot add an alternative interface name: %v: %s", err, out)
	}
	newResource(t, shippedScript, "heartbeat", "IPaddr2", map[string]string{"ip": "192.0.2.10", "nic": "uplink"}).checkLifecycle()
}

func TestIPaddr2DetectsDuplicateIPv4Address(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	peer, err := netlink.LinkByName("peer0")
	if err != nil {
		t.Fatal(err)
	}
	fd := listenOnPeer(t, unix.ETH_P_ARP)
	r := newResource(t, shippedScript, "heartbeat", "IPaddr2", map[string]string{"ip": "192.0.2.10", "run_arping": "true", "arp_count": "1"})
	r.want("start", agents.OK)
	r.want("stop", agents.OK)
	// From now on, the other end of the veth pair replies to ARP probes.
	mac := net.HardwareAddr{2, 0, 0, 0, 0, 7}
	go func() {
		buf := make([]byte, 100)
		for {
			n, err := receive(fd, buf)
			if err != nil {
				return
			}
			if n >= 28 && bytes.Equal(buf[14:18], make([]byte, 4)) && buf[7] == arpRequest {
				answer := arpPacket(arpReply, mac, netip.MustParseAddr("192.0.2.10"))
				to := &unix.SockaddrLinklayer{
					Protocol: binary.BigEndian.Uint16(binary.NativeEndian.AppendUint16(nil, unix.ETH_P_ARP)),
					Ifindex:  peer.Attrs().Index,
					Halen:    macLen,
					Addr:     etherBroadcast,
				}
				_ = unix.Sendto(fd, answer, 0, to)
			}
		}
	}()
	if rc := r.run("start", 0); rc != agents.GenericError ||
		r.reason != "address 192.0.2.10 is already in use on another machine, whose MAC address is "+mac.String() {
		t.Errorf("%v: %s", rc, r.reason)
	}
	r.want("monitor", agents.NotRunning)
}

func TestIPaddr2WorksInAnotherNetworkNamespace(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	if out, err := osexec.CommandContext(t.Context(), "ip", "netns", "add", "qtest").CombinedOutput(); err != nil {
		t.Skipf("ip netns is not available: %v: %s", err, out)
	}
	t.Cleanup(func() { _ = osexec.Command("ip", "netns", "del", "qtest").Run() })
	r := newResource(t, shippedScript, "heartbeat", "IPaddr2", map[string]string{"ip": "203.0.113.5", "nic": "lo", "network_namespace": "qtest"})
	r.checkLifecycle()
	r.want("start", agents.OK)
	out, err := osexec.CommandContext(t.Context(), "ip", "-n", "qtest", "addr").CombinedOutput()
	if err != nil || !bytes.Contains(out, []byte("203.0.113.5")) || len(addressesOf(t, "lo", netlink.FAMILY_V4)) != 1 {
		t.Errorf("%v: %s", err, out)
	}
	r.want("stop", agents.OK)
}

func TestIPaddr2DetectsDuplicateIPv6Address(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	peer, err := netlink.LinkByName("peer0")
	if err != nil {
		t.Fatal(err)
	}
	a, _ := netlink.ParseAddr("2001:db8::12/64")
	a.Flags |= unix.IFA_F_NODAD
	if err := netlink.AddrAdd(peer, a); err != nil {
		t.Fatal(err)
	}
	r := newResource(t, shippedScript, "heartbeat", "IPaddr2", map[string]string{"ip": "2001:db8::12", "nic": "eth0"})
	r.want("start", agents.GenericError)
	if r.reason != "address 2001:db8::12 is already in use on another machine (found by duplicate address detection)" {
		t.Errorf("reason %q", r.reason)
	}
}

// listenOnPeer opens a packet socket on peer0, the far end of the test's veth pair.
func listenOnPeer(t *testing.T, proto uint16) int {
	t.Helper()
	peer, err := netlink.LinkByName("peer0")
	if err != nil {
		t.Fatal(err)
	}
	net := binary.BigEndian.Uint16(binary.NativeEndian.AppendUint16(nil, proto))
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM, int(net))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Close(fd) })
	if err := unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: net, Ifindex: peer.Attrs().Index}); err != nil {
		t.Fatal(err)
	}
	if err := unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Sec: 10}); err != nil {
		t.Fatal(err)
	}
	return fd
}

// receive reads one packet, and retries if a signal such as SIGCHLD or the Go runtime's SIGURG interrupts
// the read. The kernel does not restart the read itself, because the socket has a timeout.
func receive(fd int, buf []byte) (int, error) {
	for {
		n, _, err := unix.Recvfrom(fd, buf, 0)
		if !errors.Is(err, unix.EINTR) {
			return n, err
		}
	}
}

func TestIPaddr2RepeatsGratuitousARP(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	fd := listenOnPeer(t, unix.ETH_P_ARP)
	r := newResource(t, shippedScript, "heartbeat", "IPaddr2", map[string]string{"ip": "192.0.2.10", "arp_count": "3", "arp_interval": "20"})
	r.want("start", agents.OK)
	eth0, _ := netlink.LinkByName("eth0")
	ip := netip.MustParseAddr("192.0.2.10")
	buf := make([]byte, 100)
	for i := range 6 { // three announcements, each as a request and a reply
		n, err := receive(fd, buf)
		if err != nil {
			t.Fatalf("packet %d: %v", i, err)
		}
		want := arpPacket(uint16(arpRequest+i%2), eth0.Attrs().HardwareAddr, ip)
		if !bytes.Equal(buf[:min(n, 28)], want) {
			t.Errorf("packet %d: % x, not % x", i, buf[:n], want)
		}
	}
	r.want("stop", agents.OK)
}

func TestIPaddr2SendsNeighborAdvertisementForIPv6(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	fd := listenOnPeer(t, unix.ETH_P_IPV6)
	r := newResource(t, shippedScript, "heartbeat", "IPaddr2", map[string]string{"ip": "2001:db8::10", "nodad": "1", "arp_count": "1"})
	r.want("start", agents.OK)
	eth0, _ := netlink.LinkByName("eth0")
	want := neighborAdvertisement(eth0.Attrs().HardwareAddr, netip.MustParseAddr("2001:db8::10"))
	buf := make([]byte, 1500)
	for {
		n, err := receive(fd, buf)
		if err != nil {
			t.Fatal("no neighbor advertisement was received: ", err)
		}
		if n < 72 || buf[6] != unix.IPPROTO_ICMPV6 || buf[40] != 136 || buf[44] != 0x20 {
			continue
		}
		if buf[7] != 255 || !bytes.Equal(buf[48:72], want[8:]) {
			t.Errorf("hop limit %d, % x", buf[7], buf[40:n])
		}
		return
	}
}

func TestDebianNginxLifecycle(t *testing.T) {
	if _, err := osexec.LookPath("nginx"); err != nil {
		t.Skip("this test needs nginx")
	}
	if !inNamespace(t) {
		return
	}
	dir := t.TempDir()
	conf := filepath.Join(dir, "nginx.conf")
	text := "pid " + dir + "/pid;\nerror_log " + dir + "/error.log;\nevents {}\n" +
		"http { access_log off; server { listen 127.0.0.1:8099; location / { return 200 ok; } } }\n"
	if err := os.WriteFile(conf, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	newResource(t, debianAgents, "heartbeat", "nginx", map[string]string{
		"configfile": conf, "port": "8099", "status10url": "http://127.0.0.1:8099/", "status10regex": "ok",
	}).checkLifecycle()
}

func TestPingCountsReachableHosts(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := t.TempDir()
	log := filepath.Join(dir, "log")
	script := "#!/bin/sh\nprintf '%s\\n' \"$*\" >>" + log + "\n"
	if err := os.WriteFile(filepath.Join(dir, "attrd_updater"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	r := newResource(t, shippedScript, "pacemaker", "ping", map[string]string{
		"host_list": "127.0.0.1 ::1 192.0.2.99", "multiplier": "100", "attempts": "1", "timeout": "1", "name": "gw",
	})
	r.want("start", agents.OK)
	r.want("stop", agents.OK)
	b, err := os.ReadFile(log)
	if want := "-n gw -B 200 -d 5s\n-D -n gw -d 5s\n"; err != nil || string(b) != want {
		t.Errorf("attributes: %q, not %q: %v", b, want, err)
	}
}

func TestBroadcastAddressIsLastAddressOfNetwork(t *testing.T) {
	for in, want := range map[string]string{"192.0.2.10/24": "192.0.2.255", "192.0.2.10/29": "192.0.2.15", "192.0.2.10/31": "<nil>", "192.0.2.10/32": "<nil>"} {
		ip, n, err := net.ParseCIDR(in)
		if err = errors.Join(err); err != nil {
			t.Fatal(err)
		}
		n.IP = ip.To4()
		if got := lastAddress(n).String(); got != want {
			t.Errorf("%s: %s, not %s", in, got, want)
		}
	}
}
