// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package convert

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/convert/heartbeat"
	"github.com/quorate/quorate/messaging/node"
)

// machine returns what the conversion may know of this machine.
func machine(ctx context.Context, io *cli.IO) (heartbeat.Input, error) {
	in := heartbeat.Input{Root: os.DirFS(io.Paths.Abs("/"))}
	hostnameFile := ""
	if io.Paths.Root != "" {
		hostnameFile = io.Paths.Abs("/etc/hostname")
	}
	m, err := node.ThisMachine(ctx, hostnameFile, io.Env("QUORATE_NODE"))
	if err != nil {
		return in, err
	}
	in.Hostname = cmp.Or(m.NodeName, m.Hostname)
	known := map[string][]netip.Addr{} // a name server that is down is waited for once for each name
	in.Resolve = func(name string) []netip.Addr {
		if _, asked := known[name]; !asked {
			known[name], _ = m.Resolve(name) // the conversion says what lacks an address
			for i, a := range known[name] {
				known[name][i] = a.Unmap()
			}
		}
		return known[name]
	}
	in.Devices, err = Devices()
	return in, err
}

// Devices returns the addresses of this machine's network devices, by their names.
func Devices() (map[string][]netip.Prefix, error) {
	all, err := net.Interfaces()
	if err != nil {
		return nil, fmt.Errorf("list the network devices: %w", err)
	}
	devices := map[string][]netip.Prefix{}
	for _, d := range all {
		addrs, err := d.Addrs()
		if err != nil {
			return nil, fmt.Errorf("addresses of %s: %w", d.Name, err)
		}
		devices[d.Name] = nil
		for _, a := range addrs {
			if p, err := netip.ParsePrefix(a.String()); err == nil {
				devices[d.Name] = append(devices[d.Name], p)
			}
		}
	}
	return devices, nil
}

// oldStackStopped fails while heartbeat or cman runs: two managers would start each
// service twice.
func (c *conversion) oldStackStopped() error {
	for _, name := range []string{"heartbeat", "rgmanager", "fenced", "qdiskd"} {
		text, _ := os.ReadFile(c.io.Paths.Abs("/run/" + name + ".pid")) // without the file there is no number
		pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
		if err != nil {
			continue
		}
		if program, err := os.ReadFile(c.io.Paths.Abs(fmt.Sprintf("/proc/%d/comm", pid))); err == nil && strings.HasPrefix(string(program), name) {
			return fmt.Errorf("%s still runs (process %d): stop it on all nodes first", name, pid)
		}
	}
	return nil
}
