// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
)

// newGuestHost sets up a node on which one OCF agent is installed. It returns the node's OCF class and the path of
// the node's authkey file.
func newGuestHost(t *testing.T, agent, script string) (class ocfClass, key string) {
	t.Helper()
	root := t.TempDir()
	program(t, filepath.Join(root, "usr/lib/ocf/resource.d/mine", agent), "#!/bin/sh\n"+script+"\n")
	tab, _ := table(t, root)
	c, _ := tab.Class("ocf")
	return c.(ocfClass), filepath.Join(root, "etc/pacemaker/authkey")
}

func TestConnectionAttemptFailsWhenGuestStops(t *testing.T) {
	class, key := newGuestHost(t, "vm", "exit 7")
	program(t, key, strings.Repeat("k", 32))
	monitors := []string{"other", "vm1"} // each connection attempt runs one of these monitors
	class.connections.dialer.Resolver = nil
	class.connections.dialer.Connect = func(context.Context, string) (net.Conn, error) {
		if len(monitors) == 0 {
			t.Fatal("unexpected connection attempt")
		}
		class.Run(t.Context(), agents.Request{
			Provider: "mine", Type: "vm", Instance: monitors[0], Action: "monitor", Interval: time.Second, Timeout: time.Minute,
		})
		monitors = monitors[1:]
		return nil, os.ErrDeadlineExceeded
	}
	res := class.Run(t.Context(), agents.Request{
		Provider: "pacemaker", Type: "remote", Instance: "guest1", Action: "start", Params: map[string]string{"CRM_meta_container": "vm1"},
	})
	if res.Exit != agents.NotRunning || res.Status != agents.StatusDone || len(monitors) > 0 {
		t.Errorf("%+v before the monitors of %v", res, monitors)
	}
}

func TestBundleMountsAuthkeyAndPrograms(t *testing.T) {
	const options = " -e PCMK_remote_port=3121 -v /etc/pacemaker/authkey:/etc/pacemaker/authkey -v /own:/b"
	class, key := newGuestHost(t, "docker", `[ "$OCF_RESKEY_run_opts" = "`+options+` -v /lent:/a:ro" ]`)
	class.bundleMounts = func() [][2]string { return [][2]string{{"/lent", "/a"}, {"/lent", "/b"}} }
	start := agents.Request{
		Provider: "mine", Type: "docker", Instance: "box", Action: "start", Timeout: time.Minute,
		Params: map[string]string{"run_opts": options},
	}
	if res := class.Run(t.Context(), start); res.Exit != agents.NotInstalled {
		t.Errorf("starting the container without a key returned %+v", res)
	}
	program(t, key, strings.Repeat("k", 32))
	if res := class.Run(t.Context(), start); res.Exit != 0 {
		t.Errorf("starting the container with a key returned %+v", res)
	}
}
