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
	"github.com/quorate/quorate/cli/quorate/convert/heartbeat"
	"github.com/quorate/quorate/messaging/node"
)

// inspectMachine returns the facts about this machine that the conversion needs.
func inspectMachine(ctx context.Context, io *cli.IO) (heartbeat.Input, error) {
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
	known := map[string][]netip.Addr{} // cached, so that an unreachable name server delays each name only once
	in.Resolve = func(name string) []netip.Addr {
		if _, asked := known[name]; !asked {
			// Ignore the error; the conversion itself reports any name that has no address.
			known[name], _ = m.Resolve(name)
			for i, a := range known[name] {
				known[name][i] = a.Unmap()
			}
		}
		return known[name]
	}
	in.Devices, err = Devices()
	return in, err
}

// Devices returns the addresses of this machine's network devices, keyed by device name.
func Devices() (map[string][]netip.Prefix, error) {
	all, err := net.Interfaces()
	if err != nil {
		return nil, fmt.Errorf("list the network devices: %w", err)
	}
	devices := map[string][]netip.Prefix{}
	for _, d := range all {
		addrs, err := d.Addrs()
		if err != nil {
			return nil, fmt.Errorf("list the addresses of interface %s: %w", d.Name, err)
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

// checkOldStackStopped returns an error if heartbeat or cman is running. If two cluster
// managers ran at once, each would start every service.
func (c *conversion) checkOldStackStopped() error {
	for _, name := range []string{"heartbeat", "rgmanager", "fenced", "qdiskd"} {
		// Ignore the error. If the PID file is missing, the text is empty and cannot be parsed, so the loop skips
		// this daemon.
		text, _ := os.ReadFile(c.io.Paths.Abs("/run/" + name + ".pid"))
		pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
		if err != nil {
			continue
		}
		if program, err := os.ReadFile(c.io.Paths.Abs(fmt.Sprintf("/proc/%d/comm", pid))); err == nil &&
			strings.HasPrefix(string(program), name) {
			return fmt.Errorf("%s is still running (process %d): stop it on all nodes first", name, pid)
		}
	}
	return nil
}
