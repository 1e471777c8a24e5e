// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package report

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/history"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/internal/lazy"
)

// addJournal adds the systemd journal entries for the report's time range to the archive.
func (c *collector) addJournal(ctx context.Context) {
	since, until := fmt.Sprintf("--since=@%d", c.span.from.Unix()), fmt.Sprintf("--until=@%d", c.span.to.Unix()+1)
	argv := []string{"journalctl", "--no-pager", "--quiet", "--output=short-iso-precise", since, until}
	if c.quick {
		argv = append(argv, "--unit=quorate-*")
	}
	c.addCommandOutput(ctx, "journal.log", argv...)
	files := slices.Clone(c.logs)
	if c.search {
		files = append(files, c.logFiles()...)
	}
	slices.Sort(files)
	for _, f := range slices.Compact(files) {
		text, err := readEnd(f, maxFile)
		name := "logs/" + strings.Trim(strings.ReplaceAll(f, "/", "_"), "_")
		if err != nil {
			c.addMasked(name+".missing", []byte(err.Error()+"\n"), c.now)
			continue
		}
		c.addMasked(name, filterByTime(text, c.span), c.now)
	}
}

// addChanges writes changes.log, which lists the configuration changes in the report's time range.
// Its lines look like journal lines, so that the two files can be merged. The current CIB, which may be nil, supplies
// the names of the nodes.
func (c *collector) addChanges(live *etree.Element) {
	var lines []string
	for ch, err := range disk.Changes(c.io.Paths.CIBDir()) {
		if err != nil {
			c.addMasked("changes.log.missing", []byte(err.Error()+"\n"), c.now)
			break
		}
		by := history.AuthorOf(ch)
		at, err := time.ParseInLocation(operation.WrittenLayout, by.When, c.now.Location())
		if err != nil || !c.span.has(at) {
			continue
		}
		_, version := history.Versions(ch)
		what := strings.Join(history.Describe(ch, live), "; ")
		if what == "" {
			continue // a write that changed nothing
		}
		lines = append(lines, fmt.Sprintf("%s %s cib: configuration %s by %s with %s: %s\n",
			at.Format(time.RFC3339), cmp.Or(by.Node, "-"), version, cmp.Or(by.User, "-"), cmp.Or(by.Tool, "-"), what))
	}
	slices.Reverse(lines)
	c.addMasked("changes.log", []byte(strings.Join(lines, "")), c.now)
}

// logFiles returns the paths of the log files to collect. These are the files in Pacemaker's default log
// directory, and any log files that corosync.conf names.
func (c *collector) logFiles() []string {
	found, _ := filepath.Glob(filepath.Join(c.io.Paths.LogDir(), "*.log")) // fails only for a bad pattern
	text, err := os.ReadFile(c.io.Paths.CorosyncConf())
	if err != nil {
		return found
	}
	for _, m := range logfileSetting().FindAllSubmatch(text, -1) {
		if f := c.io.Paths.Abs(string(m[1])); exists(f) {
			found = append(found, f)
		}
	}
	return found
}

// logfileSetting matches a logfile setting in corosync.conf.
var logfileSetting = lazy.Regexp(`(?m)^\s*logfile\s*:\s*(/\S+)`)

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// metricsSetting matches the setting for a daemon's metrics address, in a systemd unit or in
// /etc/default/quorate.
var metricsSetting = lazy.Regexp(`METRICS_(CRMD|MESSAGINGD|CIBD|LRMD|PENGINED|TRANSITIOND)=(\S*)`)

// addMetrics adds the daemons' metrics.
func (c *collector) addMetrics(ctx context.Context) {
	at := map[string]string{}
	units, _ := filepath.Glob(c.io.Paths.Abs("/usr/lib/systemd/system/quorate-*.service"))
	for _, f := range append(units, c.io.Paths.Abs("/etc/default/quorate")) {
		text, _ := os.ReadFile(f) // a missing file defines no endpoints
		for _, m := range metricsSetting().FindAllSubmatch(text, -1) {
			at[strings.ToLower(string(m[1]))] = string(m[2])
		}
	}
	client := http.Client{Timeout: 5 * time.Second}
	for name, addr := range at {
		if addr == "" {
			continue
		}
		if strings.HasPrefix(addr, ":") {
			addr = "localhost" + addr
		}
		text, err := get(ctx, &client, "http://"+addr+"/metrics")
		if err != nil {
			text = []byte(err.Error() + "\n")
		}
		c.addMasked("metrics/"+name+".txt", text, c.now)
	}
}

func get(ctx context.Context, client *http.Client, url string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	res, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", url, res.Status)
	}
	return io.ReadAll(io.LimitReader(res.Body, maxFile))
}
