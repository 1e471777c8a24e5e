// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodescript

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/test/e2e/lab"
)

const (
	commandTimeout = 5 * time.Minute // long enough for apt to install a hundred packages on a busy machine
	settleTimeout  = 90 * time.Second
)

// A session holds the lab nodes and the state that one script uses.
type session struct {
	t      *testing.T
	lab    *lab.Lab
	client *lab.Client
}

// A Command is a command of a test script.
type Command = func(ts *testscript.TestScript, neg bool, args []string)

// Commands returns the script commands for a lab. Several of them take a COMMAND to run on a node.
// If COMMAND is a single argument, it is passed to a shell.
//
//	boot                    boot fresh nodes, with the script's files in /root, and run /srv/prepare.sh
//	node1 COMMAND           run COMMAND on node1; likewise node2, node3 and all
//	until NODE COMMAND      retry COMMAND until it succeeds
//	disk PATH               attach one empty shared disk to all nodes
//	power off|on NODE       cut the power of NODE, or boot it with its old disk
//	fetch ADDRESS           start fetching the web page every 50 ms
//	no-failed-fetch         stop fetching, and fail if any request failed
func Commands(t *testing.T, l *lab.Lab) map[string]Command {
	t.Helper()
	s := &session{t: t, lab: l}
	cmds := map[string]Command{
		"boot": s.boot, "all": s.on(s.lab.Nodes()...), "until": s.until, "power": s.power,
		"disk": s.disk, "fetch": s.fetch, "no-failed-fetch": s.noFailedFetch,
	}
	for _, n := range s.lab.Nodes() {
		cmds[n.Name] = s.on(n)
	}
	return cmds
}

func (s *session) boot(ts *testscript.TestScript, _ bool, _ []string) {
	ts.Check(errors.Join(s.lab.Renew(s.t.Context()), s.lab.Boot(s.t.Context())))
	Share(ts, s.lab, ts.MkAbs("."), "root")
	s.on(s.lab.Nodes()...)(ts, false, []string{"sh /srv/prepare.sh"})
}

func (s *session) disk(ts *testscript.TestScript, _ bool, args []string) {
	d, err := s.lab.NewDisk(s.t.Context())
	ts.Check(err)
	ts.Defer(func() { d.Close() })
	for _, n := range s.lab.Nodes() {
		ts.Check(d.Attach(s.t.Context(), n, args[0]))
	}
}

// Share copies a directory of the host to all nodes.
func Share(ts *testscript.TestScript, l *lab.Lab, from, to string) {
	for _, n := range l.Nodes() {
		ts.Check(os.CopyFS(filepath.Join(n.Root(), to), os.DirFS(from)))
	}
}

func (s *session) power(ts *testscript.TestScript, _ bool, args []string) {
	switch n := s.lab.ByName(args[1]); args[0] {
	case "off":
		n.Kill()
	case "on":
		ts.Check(n.Boot(s.t.Context()))
	default:
		ts.Fatalf("usage: power off|on NODE")
	}
}

func (s *session) exec(n *lab.Node, args []string) lab.Result {
	ctx, cancel := context.WithTimeout(s.t.Context(), commandTimeout)
	defer cancel()
	if len(args) == 1 {
		args = []string{"sh", "-ec", args[0]}
	}
	return n.Exec(ctx, append([]string{"env", "-C", "/root", "DEBIAN_FRONTEND=noninteractive"}, args...)...)
}

func (s *session) on(nodes ...*lab.Node) Command {
	return func(ts *testscript.TestScript, neg bool, args []string) {
		results := make([]lab.Result, len(nodes))
		var g errgroup.Group
		for i, n := range nodes {
			g.Go(func() error {
				results[i] = s.exec(n, args)
				return nil
			})
		}
		_ = g.Wait() // the functions return no error
		for i, r := range results {
			fmt.Fprint(ts.Stdout(), r.Stdout)
			fmt.Fprint(ts.Stderr(), r.Stderr)
			if r.Code < 0 || (r.Code != 0) != neg {
				ts.Fatalf("%s: exit code %d", nodes[i].Name, r.Code)
			}
		}
	}
}

// scriptT adapts a test script to testing.TB, so that a timeout in a polling helper fails the
// current script line.
type scriptT struct {
	testing.TB
	ts *testscript.TestScript
}

func (t scriptT) Fatalf(format string, args ...any) { t.ts.Fatalf(format, args...) }

func (s *session) until(ts *testscript.TestScript, _ bool, args []string) {
	lab.Until(scriptT{s.t, ts}, settleTimeout, "until", func() error { return s.exec(s.lab.ByName(args[0]), args[1:]).Err() })
}

func (s *session) fetch(ts *testscript.TestScript, _ bool, args []string) {
	s.client = s.lab.Fetch(netip.MustParseAddr(args[0]))
	ts.Defer(s.client.Stop)
}

func (s *session) noFailedFetch(ts *testscript.TestScript, _ bool, _ []string) {
	s.client.Stop()
	good, failed, last := s.client.Counts()
	ts.Logf("FIGURE %d fetches, %d failed", good+failed, failed)
	if good == 0 || failed > 0 {
		ts.Fatalf("%d fetches failed, the last with %v; longest outage %v", failed, last, s.client.Longest())
	}
}
