// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
	"github.com/quorate/quorate/test/monitoring"
)

const monitoringDir = "/usr/share/quorate/monitoring"

// A prometheus is a Prometheus server on node1.
type prometheus struct {
	t      *testing.T
	client *http.Client
}

// startPrometheus starts Debian's Prometheus with the configuration from the manual.
func (c *cluster) startPrometheus() prometheus {
	c.t.Helper()
	n := c.Node(1)
	page, err := os.ReadFile("../../docs/operations/metrics.md")
	c.must(err)
	block := regexp.MustCompile("(?s)```yaml(.*?)```").FindSubmatch(page)
	if block == nil {
		c.t.Fatal("the manual has no scrape configuration")
	}
	config := "global: {scrape_interval: 3s, evaluation_interval: 3s}" + strings.ReplaceAll(string(block[1]), "\n   ", "\n")
	c.must(n.WriteFile("/etc/prometheus/prometheus.yml", 0o644, config))
	c.run(n, "cp", monitoringDir+"/"+monitoring.RulesFile, "/etc/prometheus")
	c.run(n, "systemctl", "start", "prometheus")
	return prometheus{c.t, &http.Client{Timeout: toolTimeout, Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return c.Dial(ctx, n, 9090) },
	}}}
}

// hasData returns an error unless the query is valid and has a result.
func (p prometheus) hasData(query string) error {
	req, err := http.NewRequestWithContext(p.t.Context(), http.MethodGet, "http://node1/api/v1/query?query="+url.QueryEscape(query), nil)
	if err != nil {
		return err
	}
	res, err := p.client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	var answer struct {
		Error string
		Data  struct{ Result []struct{ Value [2]any } }
	}
	if err := json.NewDecoder(res.Body).Decode(&answer); err != nil {
		return fmt.Errorf("%s: %w", query, err)
	}
	for _, r := range answer.Data.Result {
		if r.Value[1] != "NaN" {
			return nil
		}
	}
	return fmt.Errorf("no data for %s %s", query, answer.Error)
}

// await waits until all queries have data.
func (p prometheus) await(queries ...string) {
	p.t.Helper()
	lab.Until(p.t, 2*time.Minute, "Prometheus has data", func() (all error) {
		var left []string
		for _, q := range queries {
			if err := p.hasData(q); err != nil {
				left, all = append(left, q), errors.Join(all, err)
			}
		}
		queries = left
		return all
	})
}

// pretendDRBD makes a node replay what drbdsetup printed with a real driver, because a container cannot have its own
// driver. The tests of cmd/internal/drbd read a real one.
func (c *cluster) pretendDRBD(n *lab.Node) {
	c.t.Helper()
	recorded, err := os.ReadFile("../../cmd/internal/drbd/testdata/events-8.4.txt")
	c.must(err, n.WriteFile("/usr/local/sbin/drbdsetup", 0o755, "#!/bin/sh\necho '"+string(recorded)+"'\n"))
	// In a container, /sys is a private tmpfs.
	c.run(n, "sh", "-c", `mount -o remount,rw /sys && mkdir -p /sys/module/drbd /run/drbd/splitbrain &&
		echo 8.4.11 >/sys/module/drbd/version && touch /run/drbd/splitbrain/drbd-split-brain-detected-r2-0`)
}

func TestDashboardAndRulesFindTheirDataInPrometheus(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat("/usr/bin/prometheus"); err != nil {
		tier.Missing(t, "Prometheus is missing: apt-get install prometheus")
	}
	c := newSBDCluster(t, 2, "two_node: 1")
	one, two := c.Node(1), c.Node(2)
	c.onAll("echo SBD_DEVICE=" + sbdDisk + " >>/etc/default/quorate")
	c.run(one, "quorate", "sbd", "create", "-1", "30", "-4", "60")
	c.run(one, "corosync-qnetd-certutil", "-i")
	c.pretendDRBD(two)
	c.up()
	p := c.startPrometheus()
	p.await(`sum(up{job="quorate"}) == 12`, `sum(quorate_watchdog_armed) == 2`, `sum(ha_cluster_sbd_devices{status="healthy"}) == 2`)

	c.configure(one, options{}, sbdDevice)
	c.run(one, "crm_ticket", "--ticket", "main", "--grant", "--force")
	c.crmConfigure(one, `primitive web ocf:quorate:Dummy params passwd=hunter2 op monitor interval=1s
location home web 100: node1
primitive retired ocf:quorate:Dummy meta target-role=Stopped
primitive slow ocf:quorate:Dummy params op_sleep=5 op start timeout=3s
`)
	p.await(`quorate_resource_condition{resource="web",condition="running"}`,
		`quorate_resource_condition{resource="retired",condition="stopped"}`,
		`quorate_resource_condition{resource="slow",condition="down"}`,
		`quorate_resource_operation_timeouts_total{resource="slow",action="start"} == 1`,
		`quorate_resource_last_failure_timestamp_seconds{resource="slow",result="timed out"}`,
		`ALERTS{alertname="QuorateServiceDown",service="slow"}`,
		`ALERTS{alertname="QuorateOperationTimedOut",resource="slow",alertstate="firing"}`)
	c.run(one, "crm", "-w", "resource", "move", "web", "node2")
	c.run(one, "crm", "-w", "resource", "clear", "web")
	c.run(two, "rm", sbdDisk)
	p.await(`count(quorate_resource_moves_total{resource="web"} == 2) == 2`,
		`ha_cluster_sbd_devices{instance="node2:9664",status="unhealthy"}`,
		`absent(last_over_time(ALERTS{service="retired"}[1h]))`)

	installed := one.Root() + monitoringDir
	queries, selectors := monitoring.DashboardQueries(t, installed, "shop"), monitoring.RuleSelectors(t, installed)
	p.await(queries...)
	for _, s := range selectors {
		p.await("last_over_time(" + s + "[1h])")
	}
	t.Logf("%d queries of the dashboard and %d selectors of the rules have data", len(queries), len(selectors))
	if out := c.run(one, "curl", "-sSf", "http://node[1-2]:[9664-9669]/metrics"); strings.Contains(out, "hunter2") {
		t.Error("the metrics contain a password")
	}

	if mode := c.run(one, "stat", "-c", "%a", "/run/quorate/pengined-conditions.sock"); mode != "600\n" {
		t.Errorf("the socket that lists all resources has the mode %s", mode)
	}

	c.run(one, "crm", "-F", "configure", "delete", "slow")
	p.await(`absent({job="quorate",resource="slow",__name__=~"quorate_.*|ha_cluster_.*"})`)
}
