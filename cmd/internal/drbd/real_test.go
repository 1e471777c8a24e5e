// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package drbd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/beevik/etree"
	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/crmd/haexporter"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/readings"
	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/test/e2e/lab"
)

// storageSeries returns the sorted SBD and DRBD series of a metrics page.
func storageSeries(page string) []string {
	return slices.Sorted(slices.Values(regexp.MustCompile(`(?m)^ha_cluster_(sbd|drbd)_.*`).FindAllString(page, -1)))
}

// export passes the state through a socket to the controller's collector, and returns the resulting series.
func export(t *testing.T, storage readings.Storage) []string {
	t.Helper()
	socket := filepath.Join(t.TempDir(), "s")
	defer readings.Serve(t.Context(), socket, slog.New(slog.DiscardHandler), func(context.Context) readings.Storage { return storage })()
	reg := prometheus.NewPedanticRegistry()
	reg.MustRegister(haexporter.New(haexporter.Config{
		Snapshot: func(context.Context) (*etree.Element, messaging.QuorumView, error) {
			return nil, messaging.QuorumView{}, errors.New("no CIB")
		},
		Now:    time.Now,
		Socket: func(string) string { return socket },
	}))
	page := httptest.NewRecorder()
	promhttp.HandlerFor(reg, promhttp.HandlerOpts{}).ServeHTTP(page, httptest.NewRequestWithContext(t.Context(), "GET", "/", nil))
	return storageSeries(page.Body.String())
}

// Both exporters read the same stand-in for drbdsetup, because Debian has no DRBD 9. Debian's sbd reads the disks.
func TestSeriesMatchThoseOfHAClusterExporter(t *testing.T) {
	tree := tier.Debian(t, "ha-cluster-exporter", "prometheus-hacluster-exporter", "sbd")
	r := withStandIn(t, "9.2.0", "cat testdata/status-9.json")
	write(t, r.Paths.Abs(markerDir+"/"+markerPrefix+"web-data-1"), "")
	write(t, r.Paths.Abs(markerDir+"/unrelated-file"), "")
	good, missing, timeouts := r.Paths.Abs("/good"), r.Paths.Abs("/missing"), sbd.DefaultTimeouts()
	write(t, good, string(make([]byte, 1<<20)))
	if err := disks.Create(good, timeouts, false); err != nil {
		t.Fatal(err)
	}
	loop, err := exec.CommandContext(t.Context(), "losetup", "--find", "--show", good).Output()
	if err != nil {
		t.Fatalf("sbd needs a block device, and losetup failed: %v", err)
	}
	good = strings.TrimSpace(string(loop))
	defer func() { _ = exec.CommandContext(t.Context(), "losetup", "--detach", good).Run() }()
	write(t, r.Paths.Abs("/sbd.conf"), "SBD_DEVICE="+good+";"+missing+"\n")
	t.Setenv("LD_LIBRARY_PATH", strings.Join(must(filepath.Glob(tree+"/usr/lib/*-linux-gnu")), ":"))

	want := storageSeries(scrapeExporter(t, tree+"/usr/bin/ha_cluster_exporter",
		"--drbdsetup-path", r.Paths.Abs("/bin/drbdsetup"), "--drbdsplitbrain-path", r.Paths.Abs(markerDir),
		"--sbd-path", tree+"/usr/sbin/sbd", "--sbd-config-path", r.Paths.Abs("/sbd.conf"),
		"--crm-mon-path", missing, "--corosync-cfgtoolpath-path", missing))
	got := export(t, readings.Storage{DRBD: r.Read(t.Context()), SBD: []readings.SBDDisk{
		{Device: good, Readable: true, Watchdog: timeouts.Watchdog, MsgWait: timeouts.MsgWait},
		{Device: missing},
	}})
	if d := cmp.Diff(want, got); d != "" || len(got) != 47 {
		t.Errorf("got %d series, want 47 (-exporter +ours):\n%s", len(got), d)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func scrapeExporter(t *testing.T, program string, args ...string) (page string) {
	t.Helper()
	free := must(new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0"))
	address := free.Addr().String()
	_ = free.Close()
	cmd := exec.CommandContext(t.Context(), program, append(args, "--web.listen-address", address)...)
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = cmd.Process.Kill(), cmd.Wait() }()
	lab.Until(t, time.Minute, "the exporter answers", func() error {
		res, err := http.DefaultClient.Do(must(http.NewRequestWithContext(t.Context(), "GET", "http://"+address+"/metrics", nil)))
		if err != nil {
			return err
		}
		defer res.Body.Close()
		text, err := io.ReadAll(res.Body)
		page = string(text)
		return err
	})
	return page
}

// guestInit sets up two DRBD resources that mirror each other, and then runs the test. Its variables come
// from the kernel command line.
const guestInit = `#!/bin/sh
export PATH=/usr/sbin:/usr/bin:$TREE/usr/sbin:$TREE/usr/lib/drbd
mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t tmpfs run /run; mount -t tmpfs lib /var/lib
mkdir /run/lock /var/lib/drbd
for m in lib/lru_cache drivers/block/loop drivers/block/drbd/drbd; do insmod $TREE/usr/lib/uml/modules/*/kernel/$m.ko; done
ip link set lo up
for i in 0 1; do
	truncate -s 4M /run/disk$i && losetup /dev/loop$i /run/disk$i
	drbdmeta --force $i v08 /dev/loop$i internal create-md
	drbdsetup new-resource r$i; drbdsetup new-minor r$i $i 0; drbdsetup attach $i /dev/loop$i /dev/loop$i internal
	drbdsetup connect r$i ipv4:127.0.0.1:$((7788 + i)) ipv4:127.0.0.1:$((7789 - i)) --protocol=C
done
drbdsetup wait-connect 0; drbdsetup primary 0 --force
until grep -c ds:UpToDate/UpToDate /proc/drbd | grep -qx 2; do drbdsetup wait-sync 0; done
DRBD_GUEST=1 $PROGRAM -test.run '^TestRealDriverIsRead$'
echo o >/proc/sysrq-trigger
`

// The test boots User-Mode Linux with Debian's DRBD 8.4, and runs itself again in that guest.
func TestRealDriverIsRead(t *testing.T) {
	if os.Getenv("DRBD_GUEST") != "" {
		t.Setenv("TMPDIR", "/run")
		r := &Reader{Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler)}
		fmt.Println(strings.Join(export(t, readings.Storage{DRBD: r.Read(t.Context())}), "\n"))
		return
	}
	tree, dir := tier.Debian(t, "drbd-guest", "user-mode-linux", "drbd-utils"), t.TempDir()
	write(t, dir+"/init", guestInit)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, tree+"/usr/bin/linux.uml", "mem=256M", "rootfstype=hostfs", "ro", "con=null", "con0=null,fd:1",
		"quiet", "uml_dir="+dir, "init="+dir+"/init", "TREE="+tree, "PROGRAM="+must(os.Executable()))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	console, _ := cmd.CombinedOutput() // The exit code depends on how the guest ends.
	for _, want := range []string{
		`ha_cluster_drbd_resources{disk_state="uptodate",resource="r0",role="Primary",volume="0"} 1`,
		`ha_cluster_drbd_connections{peer_disk_state="uptodate",peer_node_id="0",peer_role="Primary",resource="r1",volume="0"} 1`,
		`ha_cluster_drbd_connections_sync{peer_node_id="0",resource="r0",volume="0"} 100`,
		`ha_cluster_drbd_written{resource="r1",volume="0"} 4056`,
	} {
		if !strings.Contains(string(console), want) {
			t.Fatalf("%s is missing from the guest's output:\n%s", want, console)
		}
	}
}
