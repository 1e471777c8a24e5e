// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import (
	"context"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/internal/vm"
)

const packages = "resource-agents fence-agents drbd-utils lvm2 nfs-kernel-server targetcli-fb open-iscsi sg3-utils " +
	"dlm-controld lvm2-lockd gfs2-utils ocfs2-tools libstonithd26 sbd"

// setUp creates the cluster that the recipes assume. A busy host can starve a guest, so the ring and systemd get long
// timeouts. Infrequent heartbeats and fewer systemd generators leave more of the emulated processor to the agents.
const setUp = `systemd-sysusers quorate.conf
systemd-tmpfiles --create quorate.conf
mkdir -p /etc/corosync /etc/systemd/system-generators
for name in cryptsetup getty gpt-auto hibernate-resume integritysetup rc-local run system-update veritysetup debug; do
	ln -s /dev/null /etc/systemd/system-generators/systemd-$name-generator
done
for name in messagingd cibd lrmd crmd pengined transitiond; do
	mkdir -p /etc/systemd/system/quorate-$name.service.d
	printf '[Service]\nWatchdogSec=120s\n' >/etc/systemd/system/quorate-$name.service.d/lab.conf
done
(umask 077 && yes 'the key of the test lab' | head -c 256 >/etc/corosync/authkey)
cat >/etc/corosync/corosync.conf <<END
totem {
	version: 2
	cluster_name: lab
	token: 8000
	heartbeat_interval: 1000
	merge: 1000
}
quorum {
	provider: corosync_votequorum
}
nodelist {
$(for i in 1 2 3; do printf 'node {\nname: node%s\nnodeid: %s\nring0_addr: 198.51.100.1%s\n}\n' $i $i $i; done)
}
END
systemctl enable --now corosync pacemaker
until crm_mon -1 | grep -F 'Online: [ node1 node2 node3 ]'; do sleep 3; done
[ "$(uname -n)" != node1 ] || crm -w configure <<END
primitive power stonith:fence_vm pcmk_host_list="node1 node2 node3"
property stonith-enabled=true
rsc_defaults resource-stickiness=100
commit
END`

// interrupted is canceled by SIGINT and SIGTERM. The current test then fails and removes its guests.
var interrupted context.Context

// snapshot boots and saves the cluster for the first test that needs it. The process holds it until it exits.
var snapshot = sync.OnceValues(func() (*vm.Snapshot, error) {
	dir, err := filepath.Abs(tier.Software("vms"))
	if err != nil {
		return nil, err
	}
	return vm.Prepare(interrupted, vm.Config{Dir: dir, Nodes: 3, Packages: strings.Fields(packages), SetUp: setUp})
})

func TestMain(m *testing.M) {
	var stop func()
	interrupted, stop = signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	m.Run()
}
