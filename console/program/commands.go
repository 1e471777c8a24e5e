// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package program

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/console/cert"
	"github.com/quorate/quorate/console/feed"
	"github.com/quorate/quorate/console/peers"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/internal/quote"
)

const commandTimeout = time.Minute

type command struct {
	feed.Backend
	tree    paths.Tree
	out     io.Writer
	operand string
}

// Command runs one command of quorate-console(8) with the caller's own permissions.
func Command(ctx context.Context, tree paths.Tree, out io.Writer, args []string) error {
	run := map[string]func(command, context.Context) error{
		"fingerprint": command.fingerprint, "share": command.share, "summary": command.summary,
		"inputs": command.inputs, "input": command.input, "check-device": command.checkDevice,
	}[args[0]]
	if run == nil || len(args) > 2 {
		return fmt.Errorf("unknown command %q; see quorate console --help", strings.Join(args, " "))
	}
	b, err := feed.Dial(tree)
	if err != nil {
		return err
	}
	defer b.Close()
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	return run(command{b, tree, out, strings.Join(args[1:], "")}, ctx)
}

func (c command) certificate() (*x509.Certificate, error) {
	pair, err := certificates(c.tree).Read()
	if err != nil {
		return nil, fmt.Errorf("%w; start the console with systemctl start quorate-console, then run this command as root", err)
	}
	return pair.Leaf, nil
}

func (c command) fingerprint(context.Context) error {
	leaf, err := c.certificate()
	if err == nil {
		fmt.Fprintln(c.out, "SHA-256", cert.Fingerprint(leaf))
	}
	return err
}

func (c command) share(ctx context.Context) error {
	leaf, err := c.certificate()
	if err != nil {
		return err
	}
	host, _ := os.Hostname()
	address := cmp.Or(c.operand, "https://"+net.JoinHostPort(host, defaultPort))
	if !strings.HasPrefix(address, "https://") {
		return fmt.Errorf("%q is not a valid address; expected a URL such as https://node1:%s", address, defaultPort)
	}
	ring, _ := c.Bus.Status(ctx) // the name is only a label, so ignore errors
	token, err := peers.Share(filepath.Join(c.tree.Abs(settingsDir), "tokens"))
	if err == nil {
		fmt.Fprintln(c.out, strings.ReplaceAll(cmp.Or(ring.ClusterName, host), " ", "-"), address, cert.Pin(leaf), token)
	}
	return err
}

func (c command) summary(ctx context.Context) error {
	host, _ := os.Hostname()
	f := feed.New(c.Backend, host, new(feed.Shelf))
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	wg.Go(func() { f.Run(ctx) })
	s, err := f.Scene(ctx)
	if err != nil {
		return err
	}
	return json.NewEncoder(c.out).Encode(peers.Summarize(s, time.Now()))
}

func (c command) inputs(ctx context.Context) error {
	list, _, err := c.Records.Inputs(ctx)
	for _, in := range list {
		fmt.Fprintln(c.out, in.Saved.Local().Format(time.DateTime), quote.Line(in.String()))
	}
	return err
}

func (c command) input(ctx context.Context) error {
	node, name, ok := strings.Cut(c.operand, "/")
	if !ok {
		return errors.New("specify the input as NODE/NAME; run quorate console inputs to list the saved scheduler inputs")
	}
	data, err := c.Records.Read(ctx, node, name)
	if err == nil {
		data, err = document.Text(data)
	}
	if err == nil {
		_, err = c.out.Write(data)
	}
	return err
}

func (c command) checkDevice(ctx context.Context) error {
	list, err := c.Records.CheckDevice(ctx, c.operand)
	for _, check := range list {
		fmt.Fprintf(c.out, "%s: %s (%.1f s)\n", check.Node, quote.Line(cmp.Or(check.Failure, "answers")), check.Took.Seconds())
		if check.Failure != "" {
			err = errors.New("some nodes cannot reach fence device " + c.operand)
		}
	}
	return err
}
