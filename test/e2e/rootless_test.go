// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

// The tests in this file cover cluster formation, failover, daemon crashes and concurrent writes without root
// privileges.

// A bareCluster is a test cluster that runs without root privileges.
type bareCluster struct {
	*bare.Cluster
	t *testing.T
}

func startBare(t *testing.T) *bareCluster {
	t.Helper()
	return startBareOf(t, 3, "../..")
}

// startBareOf starts a cluster without root privileges. The resource agents are taken from the
// given source tree.
func startBareOf(t *testing.T, nodes int, tree string) *bareCluster {
	t.Helper()
	b := newBare(t, nodes, tree)
	c := b.Cluster
	for _, n := range c.Members() {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	b.awaitOnline(c.Members()...)
	return b
}

// newBare creates the files of a cluster without root privileges.
func newBare(t *testing.T, nodes int, tree string) *bareCluster {
	t.Helper()
	requireTier(t)
	agents, err := filepath.Abs(filepath.Join(tree, "agents/scripts/ocf"))
	if err != nil {
		t.Fatal(err)
	}
	return &bareCluster{bare.New(t, bare.Options{Nodes: nodes, Bin: bare.Programs(t), Agents: agents}), t}
}

func (b *bareCluster) status(n *bare.Node) (*lab.Status, error) {
	out, stderr, code := n.Tool(b.t.Context(), "crm_mon", "--output-as=xml")
	if code != 0 {
		return nil, fmt.Errorf("crm_mon on %s: %d: %s", n.Name, code, stderr)
	}
	return lab.ParseStatus(out)
}

func (b *bareCluster) awaitOnline(nodes ...*bare.Node) {
	b.t.Helper()
	var want []string
	for _, n := range nodes {
		want = append(want, n.Name)
	}
	slices.Sort(want)
	lab.Until(b.t, formTimeout, "online: "+strings.Join(want, " "), func() error {
		for _, n := range nodes {
			s, err := b.status(n)
			switch {
			case err != nil:
				return err
			case !slices.Equal(s.Online(), want) || !s.Summary.DC.Present || !s.Summary.DC.Quorum:
				return fmt.Errorf("%s sees %v, DC %q, quorum %t", n.Name, s.Online(), s.Summary.DC.Name, s.Summary.DC.Quorum)
			}
		}
		return nil
	})
}

func (b *bareCluster) run(n *bare.Node, argv ...string) string {
	b.t.Helper()
	out, stderr, code := n.Tool(b.t.Context(), argv...)
	if code != 0 {
		b.t.Fatalf("%s on %s: exit code %d\n%s%s", strings.Join(argv, " "), n.Name, code, out, stderr)
	}
	return out
}

// startSite adds a web server resource to the cluster and returns the node on which it starts.
func (b *bareCluster) startSite() *bare.Node {
	b.t.Helper()
	at := b.Service()
	one := b.Members()[0]
	b.run(one, "crm_attribute", "-n", "stonith-enabled", "-v", "false")
	b.run(one, "cibadmin", "-R", "-o", "resources", "-X", fmt.Sprintf(`<resources><primitive id="site" class="ocf" provider="quorate" type="webdemo">
<instance_attributes id="site-params"><nvpair id="site-address" name="address" value="%s"/><nvpair id="site-port" name="port" value="%d"/></instance_attributes>
<operations><op id="site-monitor" name="monitor" interval="1s" timeout="10s"/></operations></primitive></resources>`, at.Addr(), at.Port()))
	return b.awaitServingNode(settleTimeout)
}

var servedBy = regexp.MustCompile(`Served by node (node\d+)`)

// servingNode fetches the web page and returns the node that served it.
func (b *bareCluster) servingNode() (*bare.Node, error) {
	ctx, cancel := context.WithTimeout(b.t.Context(), 300*time.Millisecond)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+b.Service().String()+"/", nil)
	if err != nil {
		return nil, err
	}
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	page := make([]byte, 4096)
	k, _ := resp.Body.Read(page)
	if m := servedBy.FindSubmatch(page[:k]); m != nil {
		for _, n := range b.Members() {
			if n.Name == string(m[1]) {
				return n, nil
			}
		}
	}
	return nil, fmt.Errorf("unexpected page %q", page[:k])
}

func (b *bareCluster) awaitServingNode(limit time.Duration) *bare.Node {
	b.t.Helper()
	var by *bare.Node
	lab.Until(b.t, limit, "the web page is available", func() (err error) {
		by, err = b.servingNode()
		return err
	})
	return by
}

// nodesExcept returns all nodes other than the given node.
func (b *bareCluster) nodesExcept(not *bare.Node) []*bare.Node {
	return slices.DeleteFunc(slices.Clone(b.Members()), func(n *bare.Node) bool { return n == not })
}

func TestRootlessClusterSurvivesNodeLoss(t *testing.T) {
	b := startBare(t)
	active := b.startSite()
	lab.Until(t, settleTimeout, "crm_mon shows the site on the serving node", func() error {
		s, err := b.status(active)
		if err != nil {
			return err
		}
		return s.RunsOn("site", active.Name)
	})
	killed := time.Now()
	bare.Kill(active)
	by := b.awaitServingNode(settleTimeout)
	took := time.Since(killed)
	t.Logf("FIGURE rootless: node killed: downtime: %.2f s", took.Seconds())
	if by == active || took > scaleTimeout(failoverLimit) {
		t.Errorf("%s serves the page after %v; want another node within the failover limit", by.Name, took)
	}
	b.awaitOnline(b.nodesExcept(active)...)
	if err := active.Start(); err != nil {
		t.Fatal(err)
	}
	b.awaitOnline(b.Members()...)
	if now := b.awaitServingNode(settleTimeout); now != by {
		t.Errorf("the web server moved from %s to %s when %s rejoined", by.Name, now.Name, active.Name)
	}
}

func TestRootlessDaemonsAreRestarted(t *testing.T) {
	b := startBare(t)
	active := b.startSite()
	for _, d := range daemons() {
		before := active.Log()
		if found := active.KillDaemon(d.name); found != 1 {
			t.Fatalf("%d processes of %s, want one", found, d.name)
		}
		lab.Until(t, settleTimeout, d.name+" is started again", func() error {
			if !strings.Contains(active.Log()[len(before):], "restarting it in") {
				return errors.New("the restart has not been logged")
			}
			return nil
		})
		b.awaitOnline(b.Members()...)
		b.awaitServingNode(settleTimeout)
	}
}

func TestRootlessClusterReplicatesConcurrentWrites(t *testing.T) {
	b := startBare(t)
	const each = 20
	var wg sync.WaitGroup
	for _, n := range b.Members() {
		wg.Go(func() {
			for i := range each {
				id := fmt.Sprintf("w-%s-%d", n.Name, i)
				_, stderr, code := n.Tool(t.Context(), "cibadmin", "-M", "-c", "-o", "crm_config", "-X",
					fmt.Sprintf(`<cluster_property_set id="writes"><nvpair id="%s" name="%[1]s" value="1"/></cluster_property_set>`, id))
				if code != 0 {
					t.Errorf("%s: %d %s", id, code, stderr)
				}
			}
		})
	}
	wg.Wait()
	for _, n := range b.Members() {
		if got := strings.Count(b.run(n, "cibadmin", "-Q", "-l", "-o", "crm_config"), `id="w-`); got != 3*each {
			t.Errorf("%s has %d of %d writes", n.Name, got, 3*each)
		}
	}
	lab.Until(t, settleTimeout, "all nodes have the same CIB", func() error {
		first := b.run(b.Members()[0], "cibadmin", "-Q", "-l")
		for _, n := range b.Members()[1:] {
			if other := b.run(n, "cibadmin", "-Q", "-l"); other != first {
				return errors.New(firstDifference(first, other))
			}
		}
		return nil
	})
}
