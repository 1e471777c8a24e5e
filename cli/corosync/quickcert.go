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

// A quickStart uses a remote shell to create the certificates for a cluster and its qnetd server. While
// certificate files are copied between machines, they are kept in directories that only root can access. An
// attacker who could replace one of the files could make the cluster trust the attacker's certificate.
type quickStart struct {
	*certutil
	localDir string            // the temporary directory on this machine
	tempDirs map[string]string // the temporary directories on the other machines, by host
}

// runQuickStart runs all the steps that create and distribute the certificates.
func (c *certutil) runQuickStart(ctx context.Context) error {
	tmp, err := os.MkdirTemp("", "certutil")
	if err != nil {
		return fmt.Errorf("cannot create a temporary directory: %w", err)
	}
	q := &quickStart{certutil: c, localDir: tmp, tempDirs: map[string]string{}}
	err = q.runSteps(ctx, c.operands[0], c.operands[1], c.operands[2:])
	for host, room := range q.tempDirs {
		err = errors.Join(err, q.runRemote(context.WithoutCancel(ctx), host, "rm -r "+room))
	}
	return errors.Join(err, os.RemoveAll(tmp))
}

func (q *quickStart) runSteps(ctx context.Context, server, first string, others []string) error {
	nodes := append([]string{first}, others...)
	for _, host := range append([]string{server}, nodes...) {
		if err := q.makeTempDir(ctx, host); err != nil {
			return err
		}
	}
	authority := path.Join(cert.ServerDir, cert.CAFile)
	if err := q.runRemote(ctx, server, fmt.Sprintf("test -e %s || %s -i", authority, serverCertutil)); err != nil {
		return err
	}
	for _, node := range nodes {
		file := path.Join(q.tempDirs[node], cert.CAFile)
		if err := q.copyAndRun(ctx, server, authority, node, file, nodeCertutil+" -i -c "+file); err != nil {
			return err
		}
	}
	name := quote.Shell(q.cluster)
	if err := q.runRemote(ctx, first, nodeCertutil+" -r -n "+name); err != nil {
		return err
	}
	// Give the signed certificate a fixed file name before transferring it. The original name contains
	// the cluster name, which may include shell metacharacters, and some copy programs pass file names
	// to a shell.
	signed := path.Join(cert.ServerDir, "cluster-"+q.cluster+".crt")
	request := path.Join(q.tempDirs[server], cert.Request)
	out := path.Join(q.tempDirs[server], "cluster.crt")
	in := path.Join(q.tempDirs[first], "cluster.crt")
	if err := q.copyAndRun(ctx, first, path.Join(cert.NodeDir, cert.Request), server, request,
		fmt.Sprintf("%s -s -c %s -n %s && cp %s %s", serverCertutil, request, name, quote.Shell(signed), out)); err != nil {
		return err
	}
	if err := q.copyAndRun(ctx, server, out, first, in, nodeCertutil+" -M -c "+in); err != nil {
		return err
	}
	bundle := path.Join(cert.NodeDir, cert.Bundle)
	for _, node := range others {
		if err := q.copyAndRun(ctx, first, bundle, node, bundle, nodeCertutil+" -m -c "+bundle); err != nil {
			return err
		}
	}
	return nil
}

// plainPath matches the expected output of mktemp: a path without shell metacharacters.
var plainPath = lazy.Regexp(`^(/[A-Za-z0-9_.-]+)+$`)

// makeTempDir creates a temporary directory on a host.
func (q *quickStart) makeTempDir(ctx context.Context, host string) error {
	if q.tempDirs[host] != "" {
		return nil // already created; a host is passed twice if it is both the qnetd server and a node
	}
	var out bytes.Buffer
	if err := q.run(ctx, &out, q.shell, "root@"+host, "mktemp -d"); err != nil {
		return err
	}
	room := strings.TrimSpace(out.String())
	if !plainPath().MatchString(room) {
		return fmt.Errorf("cannot create a temporary directory on %s: mktemp printed %q", host, room)
	}
	q.tempDirs[host] = room
	return nil
}

// copyAndRun copies a file from one host to another, and then runs a command on the destination host. The file
// passes through this machine, because the two hosts might not have ssh access to each other.
func (q *quickStart) copyAndRun(ctx context.Context, fromHost, from, toHost, to, command string) error {
	here := filepath.Join(q.localDir, path.Base(from))
	if err := q.run(ctx, q.io.Stdout, q.copier, "root@"+fromHost+":"+from, here); err != nil {
		return err
	}
	if err := q.run(ctx, q.io.Stdout, q.copier, here, "root@"+toHost+":"+to); err != nil {
		return err
	}
	return q.runRemote(ctx, toHost, command)
}

func (q *quickStart) runRemote(ctx context.Context, host, command string) error {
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
