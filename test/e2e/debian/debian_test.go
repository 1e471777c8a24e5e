// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package debian

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
	"github.com/quorate/quorate/test/release"
)

const (
	commandTimeout = 5 * time.Minute // long enough for apt to install a hundred packages on a busy machine
	settleTimeout  = 90 * time.Second
)

var part = tier.PartFlag()

func TestMain(m *testing.M) {
	lab.Reap()
	os.Exit(m.Run())
}

// downloadDirectory returns the directory in which image.sh keeps Debian's cluster packages. It returns "" in the quick
// tier, which does not download them.
func downloadDirectory() string {
	if tier.IsFull() {
		return tier.Software("debian-packages")
	}
	return ""
}

func TestScripts(t *testing.T) {
	if testing.Short() {
		t.Skip("lab tests do not run with -short")
	}
	if why := lab.Missing(); why != "" {
		t.Skip(why)
	}
	if _, err := exec.LookPath("apt-get"); err != nil {
		t.Skip(err)
	}
	image := t.TempDir()
	cmd := exec.CommandContext(t.Context(), "sh", "testdata/image.sh", image)
	cmd.Env = append(os.Environ(), "E2E_DEBIAN="+downloadDirectory())
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	l, err := lab.Start(t.Context(), lab.Options{Nodes: 3, Image: image})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Down(); err != nil {
			t.Error(err)
		}
	})
	scripts, _ := filepath.Glob("testdata/*.txtar")
	for i, file := range scripts {
		if !part.Includes(i) {
			continue
		}
		// Use one subtest per script, because testscript would otherwise run the scripts in parallel.
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txtar"), func(t *testing.T) {
			// The summary of a test run can report this reason for a skip, but not a reason in the script's log.
			if script, _ := os.ReadFile(file); bytes.HasPrefix(script, []byte("[!debian] skip")) {
				tier.RequireFull(t)
			}
			s := &session{t: t, lab: l}
			testscript.Run(t, testscript.Params{
				Files: []string{file}, Cmds: s.commands(), ContinueOnError: os.Getenv("E2E_CONTINUE") != "",
				Condition: func(name string) (bool, error) {
					if name != "debian" {
						return false, fmt.Errorf("unknown condition %q", name)
					}
					return tier.IsFull(), nil
				},
			})
		})
	}
}

// A session holds the lab nodes and the state that one script uses.
type session struct {
	t      *testing.T
	lab    *lab.Lab
	client *lab.Client
}

type command = func(ts *testscript.TestScript, neg bool, args []string)

// commands returns the custom testscript commands. Several of them take a COMMAND to run on a node.
// If COMMAND is a single argument, it is passed to a shell.
//
//	boot                    boot fresh nodes, with the script's files in /root
//	node1 COMMAND           run COMMAND on node1; likewise node2, node3 and all
//	until NODE COMMAND      retry COMMAND until it succeeds
//	disk PATH               attach one empty shared disk to all nodes
//	first-release           copy the first release's installed files to /root/first
//	fetch ADDRESS           start fetching the web page every 50 ms
//	no-failed-fetch         stop fetching, and fail if any request failed
func (s *session) commands() map[string]command {
	cmds := map[string]command{
		"boot": s.boot, "all": s.on(s.lab.Nodes()...), "until": s.until, "first-release": s.firstRelease,
		"disk": s.disk, "fetch": s.fetch, "no-failed-fetch": s.noFailedFetch,
	}
	for _, n := range s.lab.Nodes() {
		cmds[n.Name] = s.on(n)
	}
	return cmds
}

func (s *session) boot(ts *testscript.TestScript, _ bool, _ []string) {
	ts.Check(errors.Join(s.lab.Renew(s.t.Context()), s.lab.Boot(s.t.Context())))
	s.share(ts, ts.MkAbs("."), "root")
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

func (s *session) share(ts *testscript.TestScript, from, to string) {
	for _, n := range s.lab.Nodes() {
		ts.Check(os.CopyFS(filepath.Join(n.Root(), to), os.DirFS(from)))
	}
}

func (s *session) firstRelease(ts *testscript.TestScript, _ bool, _ []string) {
	dir := s.t.TempDir()
	ts.Check(release.Install(s.t.Context(), "../../..", release.First, dir))
	s.share(ts, dir, "root/first")
}

func (s *session) exec(n *lab.Node, args []string) lab.Result {
	ctx, cancel := context.WithTimeout(s.t.Context(), commandTimeout)
	defer cancel()
	if len(args) == 1 {
		args = []string{"sh", "-ec", args[0]}
	}
	return n.Exec(ctx, append([]string{"env", "-C", "/root", "DEBIAN_FRONTEND=noninteractive"}, args...)...)
}

func (s *session) on(nodes ...*lab.Node) command {
	return func(ts *testscript.TestScript, neg bool, args []string) {
		results := make([]lab.Result, len(nodes))
		var g errgroup.Group
		for i, n := range nodes {
			g.Go(func() error {
				results[i] = s.exec(n, args)
				return nil
			})
		}
		g.Wait()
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
