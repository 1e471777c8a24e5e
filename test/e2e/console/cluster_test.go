// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package console

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

const password = "pw-4711"

const services = `
primitive power stonith:fence_lab params pcmk_host_list="node1 node2 node3" pcmk_reboot_retries=1 op monitor interval=60s
primitive postgres ocf:lab:service op monitor interval=60s role=Promoted op monitor interval=61s
clone db postgres meta promotable=true resource-stickiness=0
primitive shop-ip ocf:lab:worker op monitor interval=60s
primitive shop-web ocf:lab:worker op monitor interval=60s
group shop shop-ip shop-web
primitive import ocf:lab:worker params queue=orders password=hush-0815 op monitor interval=60s
primitive report ocf:lab:worker op monitor interval=1s meta migration-threshold=3
location db-home db role=Promoted 1000: node1
location shop-home shop 10: node3
location import-home import 10: node2
order import-then-report Mandatory: import report
colocation report-with-db inf: report db:Promoted
rsc_defaults resource-stickiness=100
`

var part = tier.PartFlag()

func TestMain(m *testing.M) {
	lab.Reap()
	m.Run()
}

type cluster struct {
	*lab.Lab
	t          *testing.T
	browser    context.Context
	probe, axe string
	baseline   string // the initial configuration, as XML
}

func newCluster(t *testing.T) *cluster {
	tier.RequireFull(t)
	if _, err := exec.LookPath("chromium"); err != nil {
		t.Fatal("the browser tests need chromium; make test-release installs it")
	}
	if why := lab.Missing(); why != "" {
		t.Fatal(why)
	}
	options := lab.Options{Nodes: 3, Image: os.Getenv("E2E_IMAGE"), Log: t.Logf}
	options.Packages = lab.Packages{Names: []string{"sasl2-bin"}, Cache: tier.Software("saslauthd")}
	l, err := lab.Start(t.Context(), options)
	c := &cluster{Lab: l, t: t}
	c.must(err)
	t.Cleanup(func() { c.must(l.Down()) })
	c.probe = c.file("testdata/probe.js")
	t.Run("axe-core", func(t *testing.T) {
		text, err := os.ReadFile(tier.Software("axe-core/axe.min.js"))
		if c.axe = string(text); err != nil {
			tier.Missing(t, "accessibility is not checked; put axe.min.js from the npm package axe-core in %s", tier.Software("axe-core"))
		}
	})
	key := string(lab.NewKey())
	var g errgroup.Group
	for _, n := range l.Nodes() {
		c.must(errors.Join(n.WriteFile("/etc/corosync/corosync.conf", 0o644, lab.CorosyncConf(3)), n.WriteFile("/etc/corosync/authkey", 0o400, key),
			n.WriteFile("/usr/lib/ocf/resource.d/lab/worker", 0o755, c.file("testdata/worker"))))
		g.Go(func() error {
			return n.Shell(t.Context(), `set -e; useradd -G haclient anna; printf '%s:`+password+`\n' anna hacluster | chpasswd
				systemctl enable --now quorate.target quorate-console`).Err()
		})
	}
	c.must(g.Wait())
	c.browser = startBrowser(t, l)
	c.awaitNodes()
	c.load(services)
	c.baseline = c.sh(2, "cibadmin --query --scope configuration")
	return c
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) file(name string) string {
	text, err := os.ReadFile(name)
	c.must(err)
	return string(text)
}

func (c *cluster) sh(node int, line string) string {
	c.t.Helper()
	return c.pipe(node, "", line)
}

func (c *cluster) pipe(node int, input, line string) string {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 5*waitTimeout)
	defer cancel()
	r := c.Node(node).ExecInput(ctx, strings.NewReader(input), "sh", "-ec", line)
	c.must(r.Err())
	return r.Stdout
}

func (c *cluster) load(text string) {
	c.t.Helper()
	c.pipe(2, text, "crm configure load update -; crm_resource --wait")
}

// expectOutput checks that the output of a command on node 2 matches a pattern.
func (c *cluster) expectOutput(line, pattern string) {
	c.t.Helper()
	if out := c.sh(2, line); !regexp.MustCompile(pattern).MatchString(out) {
		c.t.Errorf("the output of %s does not match %q:\n%s", line, pattern, out)
	}
}

func (c *cluster) awaitNodes() {
	c.t.Helper()
	lab.Until(c.t, 2*waitTimeout, "three nodes", func() error {
		if err := c.Boot(c.t.Context()); err != nil {
			return err
		}
		s, err := c.Node(2).Status(c.t.Context())
		if err == nil && (len(s.Online()) != 3 || len(s.Unclean()) > 0) {
			err = fmt.Errorf("the online nodes are %v", s.Online())
		}
		return err
	})
}

// restoreBaseline restores the initial configuration. The resources "db" and "report"
// then run on node1, "import" on node2 and "shop" on node3.
func (c *cluster) restoreBaseline() {
	c.t.Helper()
	c.Fence().Refuse(false)
	c.awaitNodes()
	const replace = "cibadmin --replace --scope configuration --xml-pipe; crm_resource --wait"
	s, err := c.Node(2).Status(c.t.Context())
	if c.must(err); len(s.Failures) > 0 {
		c.sh(2, "crm_resource --cleanup")
	}
	if errors.Join(s.RunsOn("shop-web", "node3"), s.RunsOn("import", "node2")) != nil {
		c.pipe(2, strings.Replace(c.baseline, `value="100"`, `value="0"`, 1), replace)
	}
	c.pipe(2, c.baseline, replace)
}

func TestWebConsoleUserScenarios(t *testing.T) {
	shared := newCluster(t)
	for i, j := range []struct {
		name   string
		always bool
		walk   func(*tab)
	}{
		{"01 log in", true, logIn},
		{"03 who stopped it", true, whoStoppedIt},
		{"02 a process dies", true, processDies},
		{"a dependency fails", true, dependencyFails},
		{"buffered events", true, bufferedEvents},
		{"05 standby", true, standby},
		{"08 edit", true, edit},
		{"10 11 power cut", true, powerCut},
		{"04 why not there", true, whyNotThere},
		{"07 move", false, move},
		{"09 two administrators", false, twoAdministrators},
		{"13 what if", false, whatIf},
		{"15 16 wizard", false, wizard},
		{"17 reader", true, testReadOnlyRole},
		{"21 phone and keyboard", true, phoneAndKeyboard},
		{"22 markup", true, testEscapingAndLayout},
		{"24 report", false, report},
		{"25 passwords", false, passwords},
		{"revocation", true, revocation},
		{"PAM", false, pam},
		{"other actions", false, otherActions},
		{"commands and clusters", false, commands},
		{"18 drill", false, drill},
		{"20 the console dies", true, consoleDies},
		{"19 daemons stop", true, daemonsStop},
		{"12 14 partition", true, partition},
		{"06 timer", true, timer},
		{"23 many services", false, manyServices},
	} {
		if !part.Includes(i) {
			continue
		}
		t.Run(j.name, func(t *testing.T) {
			if !j.always {
				tier.RequireFull(t)
			}
			c := *shared
			c.t = t
			defer func() {
				if t.Failed() {
					for _, n := range c.Nodes() {
						t.Log(n.Journal(t.Context(), "-n", "12", "-u", "quorate-console*"))
					}
					t.Logf("fencings: %+v", c.Fence().Records())
				}
			}()
			c.restoreBaseline()
			j.walk(c.newTab())
		})
	}
}
