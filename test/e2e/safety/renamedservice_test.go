// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

const (
	// sameService makes the test agent ignore a trailing "2" in a resource's name. The agent
	// then treats base and base2 as the same service, like a real agent that identifies a
	// service by its parameters.
	sameService = `|sh sed -i 's/^r=.*/&; r=${r%2}/' ocf/test/traced`
	renameBase  = `|edit "base" "base2"`
	baseIsUp    = `|sh ls up.base* && exit; echo VIOLATION: the service is down >>events.log`
)

// This test checks that renaming a resource does not cause two concurrent stops of the same
// service. Like ocf:heartbeat:Route, the agent's stop action first checks whether the service
// is active, then removes it, and fails if the removal fails. Two consecutive stops are
// therefore safe, but two concurrent stops are not. The control case restarts the resource
// without renaming it.
func TestRenameDoesNotCauseConcurrentStopsOfSameService(t *testing.T) {
	const (
		config = "primitive base ocf:test:traced op monitor interval=2s" + sameService +
			`|sh sed -i 's/^stop)$/&\n if has up.$r.$m; then sleep 0.3; if ! rm up.$r.$m; then note fails; exit 1; fi; fi/' ocf/test/traced`
		done = "|event start base|idle|calm" + baseIsUp
	)
	runWalkCases(t, map[string]string{
		"control": config + "|crm resource param base set size 1" + done,
		"renamed": config + renameBase + "|event stop base|wait 3000|calm",
		"renamed in maintenance mode": config + "|crm configure property maintenance-mode=true|idle" + renameBase +
			"|idle|crm configure property maintenance-mode=false|event stop base|wait 3000|calm",
	})
}

func TestRenamedGuestIsNotFenced(t *testing.T) {
	runWalkCases(t, map[string]string{
		"guest": tracedGuest + "primitive svc ocf:test:traced\nlocation far svc 200: g" + sameService +
			`|edit "vm" "vm2"|event start svc|idle|calm`,
	})
}

// This test renames the resource that manages a guest node's virtual machine. The virtual machine must keep running
// until the service inside it has stopped. The control case restarts the virtual machine without renaming it.
func TestRenamedVMKeepsRunningUntilItsServiceStops(t *testing.T) {
	const (
		config = tracedGuest + "primitive svc ocf:test:traced\nlocation far svc 200: g|file up.svc.vm@*|idle" + sameService +
			"|sh echo 4 >slow.stop.svc"
		done = "|event stop vm|wait 8000|calm"
	)
	runWalkCases(t, map[string]string{
		"control": config + "|crm resource param vm set size 1" + done,
		"renamed": config + `|edit "vm" "vm2"` + done,
	})
}

// This test checks that the connection to a bundle's replica does not fail when the bundle is
// renamed. The test patches the IPaddr2 agent so that stopping the replica's IP address makes
// the container unreachable, as it would on a real host.
func TestReplicaConnectionSurvivesBundleRename(t *testing.T) {
	const (
		config = tracedService + serviceBundle + `|file up.svc.*|idle|sh echo 4 >slow.stop.svc` +
			`|sh echo 'table ip gone { chain c { type filter hook output priority 0; ip daddr 127.0.0.21 drop; }; }' >gone.nft` +
			`|sh sed -i -e 's/^r=.*/&; case $r in box2-*) r=box-${r#box2-} ;; esac/' ` +
			`-e 's/^stop)$/& PATH=$PATH:\/usr\/sbin nft -f gone.nft/' ` +
			`-e 's/^start)$/& PATH=$PATH:\/usr\/sbin nft delete table ip gone/' ocf/heartbeat/IPaddr2`
		done = "|event stop box-podman-0|calm|sh ! grep -q 'no answer from box-0' node?.log"
	)
	runWalkCases(t, map[string]string{
		"control": config + "|crm resource stop box" + done,
		"renamed": config + `|edit "box" "box2"` + done,
	})
}

// This test checks that deleting a resource does not restart another resource that has the
// same agent and parameters. The agent tells the two apart by their names. An administrator
// deletes one resource and refreshes the other, which must keep running. In the control case,
// the first resource is only stopped.
func TestDeletionDoesNotRestartAnIdenticalResource(t *testing.T) {
	const (
		config = "primitive one ocf:test:traced\nprimitive two ocf:test:traced\nlocation l two 100: node3\ncolocation c inf: one two" +
			"|sh echo 5 >slow.stop.one"
		done = "|crm resource refresh two|wait 3000|idle|never stop two"
	)
	runWalkCases(t, map[string]string{
		"control": config + "|cibadmin -D --xpath //rsc_colocation|crm resource stop one|event stop one" + done,
		"deleted": config + "|cibadmin -D --xpath //rsc_colocation|cibadmin -D --xpath //primitive[@id='one']|event stop one" + done,
	})
}
