// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

const (
	// sameService makes the test agent ignore a final 2 in the name of a resource. It then treats base and base2 as one
	// service, as an agent does that identifies a service by its parameters.
	sameService = `|sh sed -i 's/^r=.*/&; r=${r%2}/' ocf/test/traced`
	renameBase  = `|edit "base" "base2"`
	baseIsUp    = `|sh ls up.base* && exit; echo VIOLATION: the service is down >>events.log`
)

// Like ocf:heartbeat:Route, the agent checks whether the service is active and then removes it, and fails if the removal fails.
// Repeating its stop is safe, but running two stops at once is not. The control restarts the resource under its name.
func TestRenameDoesNotStopOneServiceTwiceAtOnce(t *testing.T) {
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

// A renamed virtual machine must keep running until the service in it has stopped. The control restarts the machine
// under its name.
func TestRenamedMachineWaitsForItsFormerGuest(t *testing.T) {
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

// The stop of the address really makes the container unreachable here. The connection must not fail.
func TestRenamedBundleKeepsItsConnection(t *testing.T) {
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

// Two resources have the same agent and parameters, and the agent tells them apart by name. One is deleted, and the
// other is refreshed. The control refreshes without a deletion.
func TestDeletionDoesNotRestartRefreshedLookalike(t *testing.T) {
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
