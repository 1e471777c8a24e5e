// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package corosync

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/internal/limitedfile"
	"github.com/quorate/quorate/messaging/qnet/cert"
)

const qnetdCertutilUsage = `corosync-qnetd-certutil: [-i|-s|-R] [-c certificate] [-G] [-n cluster_name]

 -i                  Initialize QNetd CA and generate server certificate
 -s                  Sign cluster certificate (needs cluster certificate)
 -R                  Revoke a lost or stolen cluster certificate, given with -c cluster-NAME.crt
 -c certificate      CRQ certificate file name (with -R, the signed certificate)
 -G                  Do not set group write bit for new files
 -n cluster_name     Name of cluster (for -s operation)
`

const deviceCertutilUsage = `corosync-qdevice-net-certutil: [-i|-m|-M|-r|-s|-Q] [-c certificate] [-S ssh_command] [-C scp_command] [-n cluster_name]

 -i      Initialize node CA. Needs CA certificate from server
 -m      Import cluster certificate on node (needs the bundle that -M exports)
 -r      Generate cluster certificate request
 -M      Import signed cluster certificate and export certificate with key to a bundle
 -Q      Quick start. Uses ssh/scp to initialize both qnetd and nodes.

 -c certificate      Either CA, CRQ, CRT or bundle (operation dependent)
 -S ssh_command      Alternative remote shell command to be used in place of ssh
 -C scp_command      Alternative remote copy command to be used in place of scp
 -n cluster_name     Name of cluster (for -r and -Q operations)

Typical usage:
- Initialize database on QNetd server by running corosync-qnetd-certutil -i
- Copy exported QNetd CA certificate (/etc/corosync/qnetd/nssdb/qnetd-cacert.crt) to every node
- On one node: corosync-qdevice-net-certutil -i -c qnetd-cacert.crt
- Generate certificate request: corosync-qdevice-net-certutil -r -n Cluster (name must match cluster_name of corosync.conf)
- Copy exported CRQ to QNetd server
- On QNetd server: corosync-qnetd-certutil -s -c qdevice-net-node.crq -n Cluster
- Copy exported CRT to the node of the request
- There: corosync-qdevice-net-certutil -M -c cluster-Cluster.crt
- Copy output qdevice-net-node.p12 to all other cluster nodes
- On each of them: corosync-qdevice-net-certutil -i -c qnetd-cacert.crt and corosync-qdevice-net-certutil -m -c qdevice-net-node.p12

Quick start: corosync-qdevice-net-certutil -Q [-S ssh_command] [-C scp_command] -n Cluster qnetd_server node1 node2 ... nodeN
`

// A certutil holds the state of one run of corosync-qdevice-net-certutil or corosync-qnetd-certutil.
type certutil struct {
	io        *cli.IO
	operation string
	file      string
	cluster   string
	shell     string
	copier    string
	operands  []string
}

func parseCertutil(io *cli.IO, tool, spec string, args []string) (*certutil, error) {
	opts, operands, err := getopt(tool, args, spec, nil)
	if err != nil {
		return nil, err
	}
	c := &certutil{io: io, shell: "ssh", copier: "scp", operands: operands}
	for _, o := range opts {
		switch o.name {
		case "c":
			c.file = o.arg
		case "n":
			c.cluster = o.arg
		case "S":
			c.shell = o.arg
		case "C":
			c.copier = o.arg
		case "G":
		default:
			c.operation = o.name
		}
	}
	if len(operands) > 0 && c.operation != "Q" {
		return nil, fmt.Errorf("%s: %w", tool, cli.StrayWord(operands[0]))
	}
	return c, nil
}

// exitBadFile is the exit code for a missing file or cluster name.
const exitBadFile = 2

func (c *certutil) read() ([]byte, bool) {
	b, err := limitedfile.Read(c.file)
	if err != nil {
		c.io.Errorf("Can't open certificate file %s\n", c.file)
	}
	return b, err == nil
}

// checkClusterName reports whether a valid cluster name was given, and prints an error if not.
func (c *certutil) checkClusterName() bool {
	if c.cluster == "" {
		c.io.Errorf("You have to specify cluster name\n")
	}
	if strings.ContainsAny(c.cluster, "'/") {
		c.io.Errorf("The cluster name must not contain ' or /\n")
		return false
	}
	return c.cluster != ""
}

func (c *certutil) reportResult(err error) int {
	switch {
	case err == nil:
		return exitOK
	case errors.Is(err, cert.ErrExists):
		c.io.Errorf("Certificate database already exists. Delete it to continue (%s)\n", err)
	case errors.Is(err, cert.ErrMissing):
		c.io.Errorf("Certificate database doesn't exists. Use %s -i to create it (%s)\n", c.io.Tool, err)
	default:
		c.io.Errorf("%s\n", err)
	}
	return exitError
}

func runQnetdCertutil(_ context.Context, io *cli.IO, args []string) int {
	c, err := parseCertutil(io, "corosync-qnetd-certutil", "GhisRc:n:", args)
	if err != nil {
		io.Errorf("%s\n", err)
		return exitError
	}
	dir := io.Paths.Abs(cert.ServerDir)
	switch c.operation {
	case "i":
		err := cert.InitServer(dir, time.Now())
		if err == nil {
			io.Printf("Creating new CA\nQNetd CA certificate is exported as %s\n", filepath.Join(dir, cert.CAFile))
		}
		return c.reportResult(err)
	case "s":
		request, ok := c.read()
		if !ok || !c.checkClusterName() {
			return exitBadFile
		}
		io.Printf("Signing cluster certificate\n")
		path, err := cert.Sign(dir, c.cluster, request, time.Now())
		if err == nil {
			io.Printf("Certificate stored in %s\n", path)
		}
		return c.reportResult(err)
	case "R":
		certificate, ok := c.read()
		if !ok {
			return exitBadFile
		}
		cluster, err := cert.Refuse(dir, certificate, time.Now())
		if err == nil {
			io.Printf("The certificate of cluster %s will be refused from now on. To issue a new certificate, "+
				"run corosync-qdevice-net-certutil -r on a node, and sign the request here with -s\n", cluster)
		}
		return c.reportResult(err)
	}
	io.Printf("%s", qnetdCertutilUsage)
	return exitOK
}

func runDeviceCertutil(ctx context.Context, io *cli.IO, args []string) int {
	c, err := parseCertutil(io, "corosync-qdevice-net-certutil", "hiMmQrc:S:C:n:", args)
	if err != nil {
		io.Errorf("%s\n", err)
		return exitError
	}
	dir := io.Paths.Abs(cert.NodeDir)
	switch c.operation {
	case "i", "m", "M":
		b, ok := c.read()
		if !ok {
			return exitBadFile
		}
		return c.importFile(dir, b)
	case "r":
		if !c.checkClusterName() {
			return exitBadFile
		}
		io.Printf("Creating new certificate request\n")
		path, err := cert.NewRequest(dir, c.cluster)
		if err == nil {
			io.Printf("Certificate request stored in %s\n", path)
		}
		return c.reportResult(err)
	case "Q":
		if !c.checkClusterName() {
			return exitBadFile
		}
		if len(c.operands) < 2 {
			io.Errorf("No QNetd server address or no nodes provided.\n")
			return exitBadFile
		}
		return c.reportResult(c.runQuickStart(ctx))
	}
	io.Printf("%s", deviceCertutilUsage)
	return exitOK
}

// importFile imports a CA certificate, a bundle or a signed certificate on a node.
func (c *certutil) importFile(dir string, b []byte) int {
	switch c.operation {
	case "i":
		c.io.Printf("Importing CA\n")
		return c.reportResult(cert.InitNode(dir, b))
	case "m":
		c.io.Printf("Importing cluster certificate and key\n")
		return c.reportResult(cert.ImportBundle(dir, b))
	}
	c.io.Printf("Importing signed cluster certificate\n")
	path, err := cert.Import(dir, b)
	if err == nil {
		c.io.Printf("Certificate stored in %s\n", path)
	}
	return c.reportResult(err)
}
