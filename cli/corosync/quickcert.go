// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package corosync

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/internal/lazy"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/messaging/qnet/cert"
)

const (
	nodeCertutil   = "corosync-qdevice-net-certutil"
	serverCertutil = "corosync-qnetd-certutil"
)

// A quickStart makes the certificates of a cluster and its server over a remote
// shell. What is carried between machines lies in folders that only root reads:
// whoever could put another file in its place would choose whom the cluster trusts.
type quickStart struct {
	*certutil
	here  string            // the folder on this machine
	rooms map[string]string // the folders on the others, by host
}

// quick goes through all steps.
func (c *certutil) quick(ctx context.Context) error {
	tmp, err := os.MkdirTemp("", "certutil")
	if err != nil {
		return fmt.Errorf("make a folder: %w", err)
	}
	q := &quickStart{certutil: c, here: tmp, rooms: map[string]string{}}
	err = q.all(ctx, c.operands[0], c.operands[1], c.operands[2:])
	for host, room := range q.rooms {
		err = errors.Join(err, q.remote(context.WithoutCancel(ctx), host, "rm -r "+room))
	}
	return errors.Join(err, os.RemoveAll(tmp))
}

func (q *quickStart) all(ctx context.Context, server, first string, others []string) error {
	nodes := append([]string{first}, others...)
	for _, host := range append([]string{server}, nodes...) {
		if err := q.room(ctx, host); err != nil {
			return err
		}
	}
	authority := path.Join(cert.ServerDir, cert.CAFile)
	if err := q.remote(ctx, server, fmt.Sprintf("test -e %s || %s -i", authority, serverCertutil)); err != nil {
		return err
	}
	for _, node := range nodes {
		file := path.Join(q.rooms[node], cert.CAFile)
		if err := q.step(ctx, server, authority, node, file, nodeCertutil+" -i -c "+file); err != nil {
			return err
		}
	}
	name := quote.Shell(q.cluster)
	if err := q.remote(ctx, first, nodeCertutil+" -r -n "+name); err != nil {
		return err
	}
	// The certificate's own name is the cluster's, which some copiers hand to a shell.
	signed := path.Join(cert.ServerDir, "cluster-"+q.cluster+".crt")
	request, out, in := path.Join(q.rooms[server], cert.Request), path.Join(q.rooms[server], "cluster.crt"), path.Join(q.rooms[first], "cluster.crt")
	if err := q.step(ctx, first, path.Join(cert.NodeDir, cert.Request), server, request,
		fmt.Sprintf("%s -s -c %s -n %s && cp %s %s", serverCertutil, request, name, quote.Shell(signed), out)); err != nil {
		return err
	}
	if err := q.step(ctx, server, out, first, in, nodeCertutil+" -M -c "+in); err != nil {
		return err
	}
	bundle := path.Join(cert.NodeDir, cert.Bundle)
	for _, node := range others {
		if err := q.step(ctx, first, bundle, node, bundle, nodeCertutil+" -m -c "+bundle); err != nil {
			return err
		}
	}
	return nil
}

// plainPath is what mktemp answers: a path that no shell changes.
var plainPath = lazy.Regexp(`^(/[A-Za-z0-9_.-]+)+$`)

// room makes a folder on a host.
func (q *quickStart) room(ctx context.Context, host string) error {
	if q.rooms[host] != "" {
		return nil // the server may be a node, too
	}
	var out bytes.Buffer
	if err := q.run(ctx, &out, q.shell, "root@"+host, "mktemp -d"); err != nil {
		return err
	}
	room := strings.TrimSpace(out.String())
	if !plainPath().MatchString(room) {
		return fmt.Errorf("make a folder on %s: mktemp answered %q", host, room)
	}
	q.rooms[host] = room
	return nil
}

// step carries a file from a host to another one, and runs a command there. It goes by
// way of this machine: two others may have no trust in each other.
func (q *quickStart) step(ctx context.Context, fromHost, from, toHost, to, command string) error {
	here := filepath.Join(q.here, path.Base(from))
	if err := q.run(ctx, q.io.Stdout, q.copier, "root@"+fromHost+":"+from, here); err != nil {
		return err
	}
	if err := q.run(ctx, q.io.Stdout, q.copier, here, "root@"+toHost+":"+to); err != nil {
		return err
	}
	return q.remote(ctx, toHost, command)
}

func (q *quickStart) remote(ctx context.Context, host, command string) error {
	return q.run(ctx, q.io.Stdout, q.shell, "root@"+host, command)
}

func (q *quickStart) run(ctx context.Context, out io.Writer, name string, args ...string) error {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stdout, cmd.Stderr = out, q.io.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", cmd.String(), err)
	}
	return nil
}
