// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package convert

import (
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/cockroachdb/datadriven"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/quorate/convert/cman"
	"github.com/quorate/quorate/cli/quorate/convert/heartbeat"
	"github.com/quorate/quorate/cli/quorate/convert/plan"
)

// convertArchive converts the configuration files that a txtar archive contains, and returns the resulting plan. The
// conversion runs on a simulated machine that has two networks. On that machine, the host name "west" resolves to a
// loopback address, as a machine's own name does on Debian.
func convertArchive(archive, host string) *plan.Plan {
	dir := fstest.MapFS{
		"ha.cf":       {Data: []byte("node east west\nbcast eth0\nauto_failback on\n")},
		"authkeys":    {Data: []byte("auth 1\n1 sha1 long-enough-to-be-a-secret\n"), Mode: 0o600},
		"haresources": {Data: []byte("east 192.0.2.50\n")},
	}
	for _, f := range txtar.Parse([]byte(archive)).Files {
		if fs.ValidPath(f.Name) {
			dir[f.Name] = &fstest.MapFile{Data: f.Data, Mode: 0o700}
		}
	}
	if dir["cluster.conf"] != nil {
		return cman.Convert(dir)
	}
	hosts := map[string][]netip.Addr{"east": {netip.MustParseAddr("192.0.2.1")}, "west": {netip.MustParseAddr("127.0.1.1")}}
	return heartbeat.Convert(heartbeat.Input{
		Dir: dir, Root: dir, Hostname: host, Resolve: func(name string) []netip.Addr { return hosts[name] },
		Devices: map[string][]netip.Prefix{"eth0": {netip.MustParsePrefix("192.0.2.2/24")}, "eth1": {netip.MustParsePrefix("203.0.113.2/24")}},
	})
}

// TestConversionsProduceTheExpectedConfiguration runs the files in testdata. Each command prints the conversion's warnings and
// errors, and then one part of the result. "ring" prints corosync.conf, "links" prints the
// addresses, "agents" prints one line per resource, and "cib" prints the CIB.
func TestConversionsProduceTheExpectedConfiguration(t *testing.T) {
	for _, path := range []string{"testdata/heartbeat", "testdata/cman"} {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var host string
			d.MaybeScanArgs(t, "on", &host)
			p := convertArchive(d.Input, host)
			var b strings.Builder
			for _, m := range p.Messages {
				if m.Level != plan.Note {
					fmt.Fprintln(&b, m)
				}
			}
			if !p.Refused() {
				show(t, &b, p, d.Cmd)
			}
			return b.String()
		})
	}
}

func show(t *testing.T, b *strings.Builder, p *plan.Plan, what string) {
	t.Helper()
	ring, ringErr := p.Corosync()
	cib, cibErr := p.CIB(true)
	if ringErr != nil || cibErr != nil {
		t.Fatal(ringErr, cibErr)
	}
	line := func(head string, settings plan.Settings) {
		b.WriteString(head)
		for _, s := range settings {
			fmt.Fprintf(b, " %s=%q", s.Name, s.Value)
		}
		b.WriteString("\n")
	}
	switch what {
	case "ring":
		b.Write(ring)
	case "cib":
		b.Write(document.Format(cib))
	case "links":
		for _, n := range p.Nodes {
			line(n.Name, n.Links)
		}
	case "agents":
		for _, s := range p.Services {
			for _, r := range s.Members {
				line(r.ID+" "+r.Class+":"+r.Type, append(r.Params, r.Meta...))
			}
		}
		for _, f := range p.Fences {
			line(f.ID+" "+f.Type, append(f.Params, f.Meta...))
		}
		for _, l := range p.Levels {
			fmt.Fprintln(b, "level", l.Target, l.Index, l.Devices)
		}
	default:
		t.Fatalf("the conversion succeeded, but the test command %q is unknown", what)
	}
}

// This test checks that a given heartbeat secret always yields the same, fixed cluster key. The nodes of a cluster
// might be converted by different Quorate releases, and they could not communicate if the releases derived
// different keys.
func TestClusterKeyDependsOnlyOnHeartbeatSecret(t *testing.T) {
	key := convertArchive("-- authkeys --\n1 md5 old\nauth 2\n2  SHA1\tnew # since May\n", "").Key
	if got, want := fmt.Sprintf("%.8x", key), "230e8b11678cd7f1"; got != want {
		t.Errorf("the key begins with %s, want %s", got, want)
	}
}

func FuzzHeartbeat(f *testing.F) { fuzz(f, "testdata/heartbeat") }

func FuzzCman(f *testing.F) { fuzz(f, "testdata/cman") }

// fuzz checks that any input is either rejected or converted, and that the result is deterministic.
func fuzz(f *testing.F, seeds string) {
	text, err := os.ReadFile(seeds)
	if err != nil {
		f.Fatal(err)
	}
	for example := range strings.SplitSeq(string(text), "\n\n") {
		input, _, _ := strings.Cut(example, "\n----")
		f.Add(input, "west")
		f.Add(input, "")
	}
	f.Fuzz(func(t *testing.T, archive, host string) {
		result := func() string {
			p := convertArchive(archive, host)
			if p.Refused() {
				return fmt.Sprint(p.Messages)
			}
			ring, _ := p.Corosync()
			cib, err := p.CIB(true)
			if err != nil {
				return err.Error()
			}
			return string(ring) + string(document.Format(cib))
		}
		if first, second := result(), result(); first != second {
			t.Errorf("two conversions differ:\n%s\n%s", first, second)
		}
	})
}
