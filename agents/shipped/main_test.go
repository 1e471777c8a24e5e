// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"fmt"
	"os"
	osexec "os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/ocf"
)

// TestMain lets the test binary stand in for the quorate program. If its first argument
// is "ocf", it runs an agent.
func TestMain(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == "ocf" {
		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
		c := &Call{Getenv: os.Getenv, Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}
		act := ""
		if len(os.Args) > 3 {
			act = os.Args[3]
		}
		rc := c.Run(ctx, os.Args[2], act)
		stop()
		os.Exit(int(rc))
	}
	if os.Getenv(inside) != "" {
		if err := prepareNamespace(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	}
	os.Exit(m.Run())
}

const inside = "QUORATE_TEST_NAMESPACE"

// inNamespace reruns the test in new network and mount namespaces. In the new process, it returns true, and the test
// should continue. In the original process, it returns false.
func inNamespace(t *testing.T) bool {
	t.Helper()
	if os.Getenv(inside) != "" {
		return true
	}
	if os.Geteuid() != 0 {
		t.Skip("this test needs root to create namespaces")
	}
	cmd := osexec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v", "-test.timeout=60s")
	cmd.Env = append(os.Environ(), inside+"=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS}
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("the test failed in the new namespaces: %v\n%s", err, out)
	} else if strings.Contains(string(out), "--- SKIP: "+t.Name()+" ") {
		t.Skipf("%s", out)
	} else if testing.Verbose() {
		t.Logf("%s", out)
	}
	return false
}

// prepareNamespace creates a veth pair and gives one end an IPv4 and an IPv6 address.
func prepareNamespace() error {
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("make mounts private: %w", err)
	}
	lo, err := netlink.LinkByName("lo")
	if err != nil {
		return err
	}
	if err := netlink.LinkSetUp(lo); err != nil {
		return err
	}
	la := netlink.NewLinkAttrs()
	la.Name = "eth0"
	if err := netlink.LinkAdd(&netlink.Veth{LinkAttrs: la, PeerName: "peer0"}); err != nil {
		return err
	}
	for _, name := range []string{"eth0", "peer0"} {
		l, err := netlink.LinkByName(name)
		if err != nil {
			return err
		}
		if err := netlink.LinkSetUp(l); err != nil {
			return err
		}
	}
	// Make duplicate address detection wait only 100 ms for an answer.
	if err := os.WriteFile("/proc/sys/net/ipv6/neigh/eth0/retrans_time_ms", []byte("100"), 0o644); err != nil {
		return err
	}
	eth0, err := netlink.LinkByName("eth0")
	if err != nil {
		return err
	}
	for _, text := range []string{"192.0.2.1/24", "2001:db8::1/64"} {
		a, err := netlink.ParseAddr(text)
		if err != nil {
			return err
		}
		a.Flags |= unix.IFA_F_NODAD
		if err := netlink.AddrAdd(eth0, a); err != nil {
			return err
		}
	}
	return nil
}

// A resource is an agent instance under test.
type resource struct {
	t              *testing.T
	class          *ocf.Class
	provider, name string
	id             string
	params         map[string]string
	tmp            string // state directory
	took           time.Duration
	reason         string
}

const (
	debianAgents  = "/usr/lib/ocf/resource.d"
	shippedScript = "../scripts/ocf"
)

// newResource returns a resource for an agent in dir. It skips the test if the agent is
// not installed.
func newResource(t *testing.T, dir, provider, name string, params map[string]string) *resource {
	t.Helper()
	abs, err := filepath.Abs(dir)
	if err != nil {
		t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	tmp := t.TempDir()
	env := append(ocf.BaseEnv(os.Environ()), "QUORATE_PROGRAM="+self, "HA_RSCTMP="+tmp)
	r := &resource{t: t, tmp: tmp, class: ocf.New(ocf.Config{Dirs: []string{abs}, Env: env}), provider: provider, name: name, id: "r1", params: params}
	if _, err := r.class.Find(provider, name); err != nil {
		t.Skip(err)
	}
	return r
}

func (r *resource) run(action string, interval time.Duration) agents.ExitCode {
	r.t.Helper()
	res := r.class.Run(r.t.Context(), agents.Request{
		Provider: r.provider, Type: r.name, Instance: r.id, Action: action,
		Interval: interval, Timeout: 30 * time.Second, Params: r.params,
	})
	if res.Status != agents.StatusDone {
		r.t.Fatalf("%s: %v: %s\n%s", action, res.Status, res.Reason, res.Stderr)
	}
	r.took, r.reason = res.Ended.Sub(res.Started), res.Reason
	return res.Exit
}

func (r *resource) want(action string, code agents.ExitCode) {
	r.t.Helper()
	if got := r.run(action, 0); got != code {
		r.t.Fatalf("%s returned %v, want %v: %s", action, got, code, r.reason)
	}
}

// checkLifecycle checks the sequence that every agent must support: probe, start twice,
// monitor, stop twice and probe again.
func (r *resource) checkLifecycle() {
	r.t.Helper()
	r.want("validate-all", agents.OK)
	r.want("monitor", agents.NotRunning)
	r.want("start", agents.OK)
	r.want("monitor", agents.OK)
	r.want("start", agents.OK)
	if got := r.run("monitor", 10*time.Second); got != agents.OK {
		r.t.Fatalf("recurring monitor returned %v: %s", got, r.reason)
	}
	r.want("stop", agents.OK)
	r.want("stop", agents.OK)
	r.want("monitor", agents.NotRunning)
}
