// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/internal/vm"
)

// lockHolder locks a file on the NFS mount, and runs each line from /run/requests with that file as descriptor 3.
// Linux fails the writes through a descriptor whose lock was lost.
const lockHolder = `mkfifo /run/requests /run/results
cat >/run/holder <<'END'
exec 3<>/mnt/records 4<>/run/requests 5<>/run/results
flock -n 3 || exit
while read -r request <&4; do eval "$request"; echo $? >&5; done
END
systemd-run --unit=holder sh /run/holder`

// mountAsRival mounts the export a second time. The mount has its own network namespace, address and host name, so the
// server sees another client, and the kernel cannot refuse a lock without asking the server. The lab's network
// delivers frames by the last byte of their address, which must therefore be that of node3.
const mountAsRival = `ip netns add rival
ip link add rival link eth0 address 52:54:00:00:01:03 netns rival type macvlan
ip -n rival address add 198.51.100.50/24 dev rival
ip -n rival link set rival up
mkdir /rival
nsenter --net=/run/netns/rival unshare --uts sh -ec 'hostname rival; mount -t nfs4 198.51.100.100:/srv/nfs/data /rival'`

// startRival starts a loop that asks for the lock until it gets it. The loop appends each exit code of flock to
// /run/attempts. The code 75 means that another client has the lock.
const startRival = `systemd-run sh -c 'until flock -n -E 75 /rival/records true; do echo $? >>/run/attempts; sleep 3; done
echo granted >>/run/attempts'`

func writeUnderLock(number int) string {
	// The descriptor stays open, so each record follows the previous one without a seek.
	write := fmt.Sprintf(`printf '%%511d\n' %d | dd status=none bs=512 conv=fsync >&3`, number)
	return fmt.Sprintf("cat >/run/requests <<'END'\n%s\nEND\nread -r code </run/results; exit $code", write)
}

// wantRivalRefused waits for two more answers to the rival, and checks that all answers so far were refusals.
func (d *drill) wantRivalRefused() {
	d.t.Helper()
	attempts := strings.Fields(d.run(d.node3, `touch /run/attempts
before=$(wc -l </run/attempts)
until grep -q granted /run/attempts || [ $(wc -l </run/attempts) -ge $((before + 2)) ]; do sleep 2; done
cat /run/attempts`))
	if slices.ContainsFunc(attempts, func(code string) bool { return code != "75" }) {
		d.t.Fatalf("the other client's requests for the lock ended with %v, want only 75", attempts)
	}
	d.logf("the other client has been refused the lock %d times", len(attempts))
}

func TestKernelNFSKeepsRecordsAndLocksThroughMoveAndFailover(t *testing.T) {
	d := newDrill(t)
	d.runStep(step{where: "all", script: "systemctl start rpcbind nfs-client.target nfs-server"}) // as the package does
	page := d.openPage("recipes/nfs-kernel")
	page.run("Setting it up")
	page.run("Mounting it")
	d.run(d.node3, lockHolder)
	client := d.startClient(writeUnderLock, d.node3)
	client.awaitWrites(d.node3)
	d.run(d.node3, mountAsRival)
	d.run(d.node3, startRival)
	wantLockOn := func(server *vm.Node) {
		t.Helper()
		client.awaitWrites(d.node3)
		client.wantNoErrors()
		d.wantRivalRefused()
		d.run(server, `grep "POSIX.*WRITE.*:$(stat -c %i /srv/nfs/data/records) 0 EOF" /proc/locks
grep -x 'name: ".* rival"' /proc/fs/nfsd/clients/*/info`)
	}
	wantLockOn(d.node1)

	page.run("Moving it")
	wantLockOn(d.node2)
	d.wantEvents()
	page.run("Testing a failover")
	wantLockOn(d.node1)

	client.verify(d.node1, "/srv/nfs/data/records")
	client.wantNoErrors()
	d.run(d.node3, "systemctl stop holder")
	d.await(d.node3, "cat /run/attempts", "granted") // only the holder's lock stood in the rival's way
	d.wantEvents(vm.Event{Node: "node2", Cause: vm.Fenced})
	d.wantNoFailures()
}
