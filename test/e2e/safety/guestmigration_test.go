// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"encoding/base64"
	"testing"
)

// movableAgent is the agent of a virtual machine that can migrate live. The file up.vm.HOST holds the process ID
// of the guest's remote daemon. The action "poweroff HOST" kills the guest if it runs on that host.
const movableAgent = `#!/bin/sh
cd "${0%/ocf/*}"
m=${2:-${QUORATE_ROOT##*/}} a=$1
note() { [ $a = monitor ] || echo "$(date +%M:%S.%1N) $a vm $m $*" >>events.log; }
case $a in meta-data)
	echo '<resource-agent name="movable"><version>1.1</version><parameters/><actions/></resource-agent>'; exit ;;
esac
[ $a != migrate_to ] || [ -e fail.$a.vm ] || mv up.vm.$m up.vm.$OCF_RESKEY_CRM_meta_migrate_target
if [ -e slow.$a.vm ]; then note begins; sleep $(cat slow.$a.vm); fi
for f in fail.$a.vm fail.$a.vm.$m; do
	if [ -e $f ]; then rm $f; note fails; exit 1; fi
done
case $a in
start)
	for f in up.vm.*; do [ ! -e $f ] || note VIOLATION: already $f; done
	mkdir -p inside/etc; cp -a node1/etc/pacemaker inside/etc
	env -i PATH="$PATH" QUORATE_ROOT=$PWD/inside OCF_RA_PATH=$PWD/ocf \
		setsid remoted -root $PWD/inside -address 127.0.0.15 >>vm.log 2>&1 </dev/null &
	echo $! >up.vm.$m ;;
stop | poweroff)
	if [ -e up.vm.$m ]; then kill -9 $(cat up.vm.$m); rm -rf up.vm.$m up.*.inside top.*.inside inside; note ends the guest; exit 0; fi ;;
monitor | migrate_from) [ -e up.vm.$m ] || exit 7 ;;
esac
note
`

// movableGuest returns a script that runs svc in a guest on node3. The guest's container gets the given meta-attributes.
func movableGuest(meta string) string {
	return "|sh echo " + base64.StdEncoding.EncodeToString([]byte(movableAgent)) + " >agent; base64 -d agent >ocf/test/movable; " +
		`sed -i "2i PATH=$PATH" ocf/test/movable; chmod +x ocf/test/movable; ` +
		`sed -i 's,sleep 3;,sleep 3; $PWD/ocf/test/movable poweroff $n;,' node?/usr/sbin/fence_recorded` +
		"|load primitive vm ocf:test:movable meta remote-node=g remote-addr=127.0.0.15 remote-connect-timeout=10s " + meta +
		" op monitor interval=2s\nlocation host vm 100: node3\n" + tracedService + "location far svc 200: g|file up.svc.inside|idle|sh : >events.log"
}

func losesHost(n string) string { return "|sh $PWD/ocf/test/movable poweroff node" + n + "|off " + n }

// This test checks that a guest node keeps running if its former host dies. Before the host dies, an administrator
// makes the guest's container unmanaged and migrates it by hand, as the documentation describes.
func TestManuallyMigratedGuestSurvivesLossOfFormerHost(t *testing.T) {
	moved := movableGuest("allow-migrate=true") + "|crm resource unmanage vm|idle|sh mv up.vm.node3 up.vm.node1" +
		"|crm resource refresh vm|load location away vm 500: node1|idle"
	const manage = "|sleep 10|crm resource manage vm|sleep 6|never ends the guest"
	runNestedCases(t, map[string]string{
		"control": moved + manage,
		"loss":    moved + losesHost("3") + manage,
		// In this case, the test also kills the guest's remote daemon before the container is managed again. The
		// cluster then fails to connect to the guest, and must restart the guest.
		"no answer": moved + losesHost("3") + "|sleep 10|sh kill -9 $(cat up.vm.node1)|crm resource manage vm|event start svc",
	})
}
