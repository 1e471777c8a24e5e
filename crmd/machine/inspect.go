// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package machine

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/ipc/ping"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/qnet/cert"
)

const (
	// answerTimeout is how long a daemon may take to answer before it counts as silent.
	answerTimeout = 3 * time.Second
	maxFile       = 1 << 20 // the number of bytes that are read from a file
)

var daemons = []string{"messagingd", "cibd", "lrmd", "pengined", "transitiond", "crmd"}

// ringKeys lists the prefixes of the cmap keys that a report includes.
var ringKeys = []string{
	"runtime.totem.link_fault.", "runtime.totem.multicast.", "runtime.config.totem.token", "runtime.votequorum.qdevice.",
	"runtime.qdevice.net.host", "runtime.qdevice.net.state", "stats.token_gap.", "stats.pause.", "runtime.totem.key_file",
	messaging.UnprotectedKey, messaging.RefusedPrefix,
}

// certificateFiles lists the certificates that the administrator has to renew. The console renews its self-signed one.
var certificateFiles = []string{
	cert.NodeDir + "/cluster.crt", cert.NodeDir + "/" + cert.CAFile, "/etc/quorate/console/cert.pem",
}

// Inspect reports on the machine whose files are under root, which is "" for the standard locations. It leaves the
// fields Node, Clock and MissingAgents to the caller.
func Inspect(ctx context.Context, root string, bus messaging.Bus) Report {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	tree := paths.Tree{Root: root}
	var r Report
	var wg sync.WaitGroup
	wg.Go(func() { r.Silent = silentDaemons(ctx, tree) })
	wg.Go(func() { r.Ring = inspectRing(ctx, tree, bus) })
	wg.Wait()
	if text := readFile(tree.CorosyncConf()); text != nil {
		digest := sha256.Sum256(text)
		r.Config = hex.EncodeToString(digest[:])
	}
	r.Disks, r.Certificates = inspectDisks(tree), inspectCertificates(tree)
	r.AbandonedLockspaces, r.DLMCannotFence = inspectDLM(tree)
	return r
}

func silentDaemons(ctx context.Context, tree paths.Tree) []string {
	silent := make([]string, len(daemons))
	var wg sync.WaitGroup
	for i, name := range daemons {
		wg.Go(func() {
			p, err := ping.New(tree.Socket(name))
			if err == nil {
				err = p.Ping(ctx)
				_ = p.Close()
			}
			if err != nil {
				silent[i] = name
			}
		})
	}
	wg.Wait()
	return slices.DeleteFunc(silent, func(name string) bool { return name == "" })
}

func inspectRing(ctx context.Context, tree paths.Tree, bus messaging.Bus) *Ring {
	status, err := bus.Status(ctx)
	if err != nil {
		return nil
	}
	ring := &Ring{Status: status, Ports: map[int]int{}, Keys: map[string]string{}}
	for _, prefix := range ringKeys {
		entries, err := bus.Cmap(ctx, prefix)
		if err != nil {
			return nil
		}
		for _, e := range entries {
			ring.Keys[e.Key] = e.Value
		}
	}
	config, err := conf.Load(tree.CorosyncConf())
	if err != nil {
		config = &conf.Config{} // assume the default ports
	}
	for _, l := range status.Links {
		ring.Ports[l.Number] = config.Port(l.Number)
	}
	return ring
}

// inspectDisks lists each file system once, under the first of the cluster's directories that it holds.
func inspectDisks(tree paths.Tree) []Disk {
	var disks []Disk
	seen := map[uint64]bool{}
	for _, dir := range []string{
		"/var/lib/pacemaker", "/var/lib/pacemaker/cib", "/var/lib/pacemaker/pengine", "/var/lib/pacemaker/lrmd",
		"/var/lib/pacemaker/crmd", "/var/lib/corosync", "/run/quorate", "/var/log", "/",
	} {
		var file unix.Stat_t
		var fs unix.Statfs_t
		if unix.Stat(tree.Abs(dir), &file) != nil || seen[file.Dev] || unix.Statfs(tree.Abs(dir), &fs) != nil || fs.Blocks == 0 {
			continue
		}
		seen[file.Dev] = true
		// Like df, leave out the blocks that are reserved for root.
		block := uint64(fs.Frsize)
		size := (fs.Blocks - fs.Bfree + fs.Bavail) * block
		disks = append(disks, Disk{Path: dir, Size: size, Free: fs.Bavail * block, Inodes: fs.Files, FreeInodes: fs.Ffree})
	}
	return disks
}

func inspectCertificates(tree paths.Tree) []Certificate {
	var list []Certificate
	for _, path := range certificateFiles {
		var first time.Time // a chain is valid only until its first certificate expires
		for block, rest := pem.Decode(readFile(tree.Abs(path))); block != nil; block, rest = pem.Decode(rest) {
			if c, err := x509.ParseCertificate(block.Bytes); err == nil && (first.IsZero() || c.NotAfter.Before(first)) {
				first = c.NotAfter
			}
		}
		if !first.IsZero() {
			list = append(list, Certificate{Path: path, Expires: first})
		}
	}
	return list
}

// readFile returns the beginning of a file, or nil if the file is unreadable.
func readFile(path string) []byte {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	text, err := io.ReadAll(io.LimitReader(f, maxFile))
	if err != nil {
		return nil
	}
	return text
}
