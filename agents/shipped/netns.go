// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
)

// "ip netns delete" removes only the name of a network namespace. The namespace keeps its interfaces and addresses
// for as long as a process runs in it, and meanwhile the name can be given to a new namespace. IPaddr2 therefore
// records in a state file which namespace has the resource's address. If that namespace has lost its name, IPaddr2
// finds the namespace through a process that runs in it.

// namespaceState is the suffix of the state file that records which network namespace has the address.
const namespaceState = "netns"

// withNetworkNamespace wraps an action so that it runs in the namespace given by the
// network_namespace parameter.
func withNetworkNamespace(f action) action {
	return func(ctx context.Context, c *Call) agents.ExitCode {
		name := c.param("network_namespace", "")
		if name == "" {
			return f(ctx, c)
		}
		if !agents.ValidName(name) {
			return c.failNotConfigured("parameter network_namespace: %q is not a valid namespace name", name)
		}
		// The thread is never unlocked, because it stays in the other network namespace until the process exits.
		runtime.LockOSThread()
		if rc := c.checkFormerNamespace(ctx, name); rc != agents.OK {
			return rc
		}
		id, err := enterNetworkNamespace(namedNamespace(name))
		if errors.Is(err, os.ErrNotExist) {
			return c.failNotInstalled("network namespace %s does not exist on this node", name)
		}
		if err != nil {
			return c.failSyscall(err, "enter network namespace "+name)
		}
		if c.action == "start" {
			// Record the namespace first, because even a failed start can leave the IP address in the namespace.
			c.updateRecord(namespaceState, id)
		}
		rc := f(ctx, c)
		switch {
		case rc != agents.OK:
		case c.action == "monitor":
			c.updateRecord(namespaceState, id)
		case c.action == "stop":
			_ = os.Remove(c.stateFile(namespaceState)) // It does no harm if the removal fails.
		}
		return rc
	}
}

// checkFormerNamespace checks whether the IP address was left behind in a network namespace that has lost its name. The
// argument is the configured name of the namespace. During a stop action, the function removes the address from the
// nameless namespace. Any other action fails if the address is still there.
func (c *Call) checkFormerNamespace(ctx context.Context, name string) agents.ExitCode {
	former := readText(c.stateFile(namespaceState))
	if former == "" {
		return agents.OK
	}
	if id, err := enterNetworkNamespace(namedNamespace(name)); err == nil && id == former {
		return agents.OK
	}
	found, err := enterUnnamedNamespace(former)
	switch {
	case err != nil:
		return c.failSyscall(err, "enter the former network namespace "+name)
	case !found:
		return agents.OK
	case c.action == "stop":
		return addressStop(ctx, c)
	}
	a, _ := c.parseAddress() // Ignore the error, because the action reports invalid parameters itself.
	assigned, err := a.findAssigned()
	switch {
	case err != nil:
		return c.fail(agents.GenericError, "%v", err)
	case len(assigned) > 0:
		return c.fail(agents.GenericError, "network namespace %s was deleted, but a process still uses the namespace, "+
			"and address %s is still assigned there", name, a.ip)
	}
	return agents.OK
}

func namedNamespace(name string) string { return filepath.Join("/run/netns", name) }

// enterUnnamedNamespace moves the thread into the network namespace with the given ID. It reports false if no thread
// runs in that namespace.
func enterUnnamedNamespace(id string) (bool, error) {
	link, _, _ := strings.Cut(id, " ")
	paths, _ := filepath.Glob("/proc/[0-9]*/task/*/ns/net") // The pattern is valid.
	for _, path := range paths {
		if target, _ := os.Readlink(path); target != link {
			continue
		}
		entered, err := enterNetworkNamespace(path)
		if errors.Is(err, os.ErrNotExist) || errors.Is(err, unix.ESRCH) {
			continue // The thread has just exited.
		}
		return entered == id, err
	}
	return false, nil
}

// enterNetworkNamespace moves the thread into the network namespace that a file refers to, and returns an ID for
// that namespace. The ID has two parts: the target of the link /proc/thread-self/ns/net, and the namespace's
// cookie (SO_NETNS_COOKIE). The cookie is needed because the kernel reuses the inode number in the link, whereas
// it never reuses a cookie. Before Linux 5.14, the cookie is always zero.
func enterNetworkNamespace(path string) (string, error) {
	ns, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = ns.Close() }()
	if err := unix.Setns(int(ns.Fd()), unix.CLONE_NEWNET); err != nil {
		return "", err
	}
	link, err := os.Readlink("/proc/thread-self/ns/net")
	if err != nil {
		return "", err
	}
	socket, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return "", err
	}
	defer func() { _ = unix.Close(socket) }()
	cookie, _ := unix.GetsockoptUint64(socket, unix.SOL_SOCKET, unix.SO_NETNS_COOKIE)
	return fmt.Sprintf("%s %d", link, cookie), nil
}
