// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package remoted

import (
	"context"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/envfile"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/lrmd/link"
)

// A cluster node and a remote node with identical files must choose the same key.
func TestBothEndsUseTheKeyThatTheSettingsFileNames(t *testing.T) {
	for name, isSet := range map[string]bool{"control": false, "set in sysconfig": true} {
		t.Run(name, func(t *testing.T) {
			root, err := os.MkdirTemp("", "key") // The paths of sockets must be short.
			if err != nil {
				t.Fatal(err)
			}
			defer os.RemoveAll(root)
			node, log := paths.Tree{Root: root}, slog.New(slog.DiscardHandler)
			files := map[string]string{"/etc/pacemaker/authkey": "0123456789abcdef", "/etc/site.key": "fedcba9876543210", "/run/quorate/x": ""}
			if isSet {
				files["/etc/sysconfig/pacemaker"] = "PCMK_authkey_location=" + node.Abs("/etc/site.key") + "\n"
			}
			for file, text := range files {
				if err := os.MkdirAll(filepath.Dir(node.Abs(file)), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(node.Abs(file), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			lis, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer lis.Close()
			ctx, stop := context.WithTimeout(t.Context(), 20*time.Second)
			ended := make(chan error, 1)
			env := &daemon.Env{
				Paths: node, Log: log, Clock: clock.Boottime(), Metrics: prometheus.NewRegistry(), Ready: func() {}, Stopping: func(string) {},
			}
			go func() { ended <- Run(ctx, env, lis) }()
			dialer := link.Dialer{Files: link.FilesOf(node, envfile.Load(node, nil, log).Get)} // as in crmd/node
			target := link.Target{Node: "far", Host: "node1", Address: lis.Addr().String()}
			if err := dialer.Ask(ctx, target, link.Claim); err != nil {
				t.Errorf("the cluster node cannot connect: %v", err)
			}
			_ = dialer.Ask(ctx, target, link.Release)
			stop()
			<-ended
		})
	}
}
