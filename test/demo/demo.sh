#!/usr/bin/env bash
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Runs a demonstration on this machine: three nodes serve a web page, and then the active node loses power and is fenced
# through a simulated power switch (fence_demo). When run as root, each node is a network namespace and the service has
# a floating address (netns.sh). Otherwise, or with DEMO_PLAIN=1, the nodes use loopback addresses (plain.sh). KEEP=1
# leaves the cluster running. "demo.sh off DIRECTORY NODE" then cuts a node's power, and "demo.sh stop DIRECTORY" stops all.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
top=$(cd "$here/../.." && pwd)
bin=$(realpath -m "${BIN:-$top/bin}")

# The nodes and their child processes use the programs and agents of this source tree.
export PATH=$bin:$PATH QUORATE_PROGRAM=$bin/quorate OCF_RA_PATH=$top/agents/scripts/ocf
unset QUORATE_NODE QUORATE_ROOT

bold='' plain=''
if [ -t 1 ]; then bold=$'\033[1m' plain=$'\033[0m'; fi
say() { printf '\n%s== %s%s\n' "$bold" "$*" "$plain"; }
note() { printf '   %s\n' "$*"; }
indent() { sed 's/^./   &/'; }
ms() { echo $(($(date +%s%N) / 1000000)); }

# on NODE TOOL… runs a tool against the given node.
on() {
	local node=$1
	shift
	QUORATE_ROOT=$dir/node$node "$bin/quorate" "$@"
}

# processes DIRECTORY lists the processes of the nodes under a directory, including those that their agents
# started.
processes() {
	grep -lsz -e "^QUORATE_ROOT=$1/" -e "^QUORATE_ROOT=$1\$" -e "^$1\$" /proc/[0-9]*/environ /proc/[0-9]*/cmdline |
		cut -d/ -f3 | sort -un | grep -vx $$
}

# kill_all DIRECTORY sends SIGKILL to the processes of the nodes under a directory until none is left.
kill_all() {
	local pids
	for _ in 1 2 3 4 5; do
		pids=$(processes "$1" || true) # grep fails if a process exits during the scan
		if [ -z "$pids" ]; then return; fi
		# shellcheck disable=SC2086
		kill -9 $pids 2>/dev/null || true
	done
}

# power_off NODE simulates a power failure: the node loses its network and all its processes without warning.
power_off() {
	unplug "$1"
	kill_all "$dir/node$1"
	echo off >"$dir/node$1/power"
}

cleanup() {
	set +e
	trap '' INT TERM HUP PIPE
	for i in 1 2 3; do kill_all "$dir/node$i"; done
	net_down
	rm -rf "$dir"
}

# fetch downloads the web page to a file, with a short timeout.
fetch() {
	in_client timeout 0.25 bash -c "exec 3<>/dev/tcp/$host/$port && printf 'GET / HTTP/1.0\r\nHost: demo\r\n\r\n' >&3 && cat <&3" 2>/dev/null |
		tr -d '\r' | sed '1,/^$/d' >"$dir/page" && [ -s "$dir/page" ]
}

# until_true SECONDS LABEL COMMAND… retries a command until it succeeds, and prints dots while it waits.
until_true() {
	local limit=$(($(ms) + $1 * 1000)) what=$2 tick=0 now
	shift 2
	printf '   %s ' "$what"
	until "$@" >/dev/null 2>&1; do
		now=$(ms)
		if [ "$now" -gt "$limit" ]; then
			printf '\n   timed out; the logs end with:\n'
			tail -n 20 "$dir"/node*/log
			exit 1
		fi
		if [ "$now" -ge "$tick" ]; then printf '.' && tick=$((now + 100)); fi
		sleep 0.03
	done
	printf ' done\n'
}

configure_node() {
	local etc=$dir/node$1/etc
	mkdir -p "$etc/corosync" "$dir/node$1/usr/sbin"
	ln -s "$here/fence_demo" "$dir/node$1/usr/sbin/"
	echo "node$1" >"$etc/hostname"
	{
		printf 'totem {\n\tversion: 2\n\tcluster_name: demo\n\ttransport: udpu\n}\nnodelist {\n'
		for j in 1 2 3; do printf '\tnode {\n\t\tname: node%s\n\t\tnodeid: %s\n\t\tring0_addr: %s.%s\n\t}\n' "$j" "$j" "$net" "$j"; done
		printf '}\nquorum {\n\tprovider: corosync_votequorum\n}\nlogging {\n\tto_syslog: no\n}\n'
	} >"$etc/corosync/corosync.conf"
	if [ "$1" = 1 ]; then
		on 1 corosync-keygen >/dev/null
	else
		cp -p "$dir/node1/etc/corosync/authkey" "$etc/corosync/"
	fi
}

start_node() {
	local root=$dir/node$1
	rm -rf "$root/run" # a reboot clears /run
	echo on >"$root/power"
	QUORATE_ROOT=$root become_in_node "$1" setsid "$bin/quorate" run --root "$root" --metrics "$net.$1:9664" \
		>>"$root/log" 2>&1 </dev/null &
	disown
}

all_online() { on "$1" crm_mon -1 | grep -q 'Online: \[ node1 node2 node3 \]'; }
runs_on() { on "$1" crm_resource -Q -W -r "$2" 2>/dev/null; }
is_switch_known() { [ -e "$dir/node1/asked" ] && [ -e "$dir/node2/asked" ] && [ -e "$dir/node3/asked" ]; }
idle() { on "$1" crm_resource --wait -T 1s; }

# The switch cannot boot a node, so fencing leaves the node off. Its answer "off" is right, so the cluster may use it as
# evidence instead of waiting for the token timeout.
power_switch() {
	cat <<END
<primitive id="switch" class="stonith" type="fence_demo">
  <instance_attributes id="switch-params">
    <nvpair id="switch-directory" name="directory" value="$dir"/>
    <nvpair id="switch-hosts" name="pcmk_host_list" value="node1 node2 node3"/>
    <nvpair id="switch-trust" name="pcmk_trust_off" value="true"/>
  </instance_attributes>
</primitive>
END
}

web_group() {
	cat <<END
<group id="web">
$(first_member)
  <primitive id="site" class="ocf" provider="quorate" type="webdemo">
    <instance_attributes id="site-params">
      <nvpair id="site-address" name="address" value="$host"/>
      <nvpair id="site-port" name="port" value="$port"/>
    </instance_attributes>
    <operations><op id="site-mon" name="monitor" interval="2s" timeout="10s"/></operations>
  </primitive>
</group>
END
}

# timeline prints the main events that the surviving nodes logged after the power failure.
timeline() {
	for i in 1 2 3; do
		if [ "$i" != "$active" ]; then sed "s/^/node$i /" "$dir/node$i/log"; fi
	done | awk -v lost=$((lost % 86400000)) '
		function value(key) { return match($0, " " key "=(\"[^\"]*\"|[^ ]*)") ? substr($0, RSTART + length(key) + 2, RLENGTH - length(key) - 2) : "" }
		function text(key,  v) { v = value(key); gsub(/"/, "", v); return v }
		{
			split(substr(text("time"), 12, 12), t, ":")
			after = (t[1] * 3600 + t[2] * 60 + t[3]) * 1000 - lost
			if (after < -43200000) after += 86400000
			msg = text("msg")
			if (after < 0) next
		}
		msg == "peer silent" { msg = "node" text("node") " is " text("reason") }
		msg == "a member was removed on evidence" { msg = text("name") " is gone: " text("detail") }
		msg == "membership formed" { msg = "membership formed: members " text("members") ", left " text("left") }
		msg == "fencing" { msg = "fencing " text("target") " with the device " text("device") }
		msg == "node left the ring" { msg = text("node") " left the ring" }
		msg == "transition computed" { input = text("input"); sub(/.*\//, "", input); msg = "transition computed: " text("actions") " actions, saved as " input }
		msg ~ /^(node[0-9]+ (is silent|is gone|left)|fencing node|membership formed:|this node is the dc|transition computed:|Initiating (start|stop)|Result of (start|stop))/ {
			if (!(msg in told) || msg ~ /^this/) printf "%5d  %s  %s\n", after, $1, msg
			told[msg] = 1
		}' | sort -n -s -k 1,1
}

# decision replays the scheduler inputs that were saved after the power failure, and prints the resulting actions.
decision() {
	local input summary
	for input in "$dir"/node["$survivor$third"]/var/lib/pacemaker/pengine/pe-*.bz2; do
		if [ ! "$input" -nt "$dir/lost" ]; then continue; fi
		summary=$(on "$survivor" crm_simulate -S -x "$input" | sed -n '/^Transition Summary/,/^$/p' | grep '\*' || true)
		if [ -z "$summary" ]; then continue; fi
		note "the scheduler's decisions, replayed by crm_simulate from ${input##*/}:"
		indent <<<"$summary"
	done
}

choose_form() {
	local why
	if [ "${DEMO_PLAIN:-}" = 1 ]; then
		why="DEMO_PLAIN=1"
	elif [ "$(id -u)" != 0 ]; then
		why="not root"
	else
		form=netns
		# shellcheck source=test/demo/netns.sh
		. "$here/netns.sh"
		if net_up >"$dir/why"; then return; fi
		why=$(head -n 1 "$dir/why")
	fi
	form=plain
	# shellcheck source=test/demo/plain.sh
	. "$here/plain.sh"
	net_up
	note "running without network namespaces, so there is no floating address ($why)"
}

if [ "${1:-}" = stop ] || [ "${1:-}" = off ]; then
	dir=$(cd "${2:?specify the directory of the demo}" && pwd)
	read -r form owner <"$dir/form"
	# shellcheck source=test/demo/netns.sh
	. "$here/$form.sh"
	if [ "$1" = off ]; then power_off "${3:?specify the number of the node}"; else cleanup; fi
	exit
fi

dir=$(mktemp -d "${TMPDIR:-/tmp}/quorate-demo.XXXXXX")
# shellcheck disable=SC2317
net_down() { :; } # replaced when choose_form sources netns.sh or plain.sh
trap cleanup EXIT
trap 'exit 130' INT TERM HUP
trap 'exit 141' PIPE

say "Three nodes on this machine"
choose_form
echo "$form $$" >"$dir/form"
describe
host=${url#http://} host=${host%/} port=80
case $host in *:*) port=${host#*:} host=${host%:*} ;; esac
for i in 1 2 3; do configure_node $i; done
began=$(ms)
for i in 1 2 3; do start_node $i; done
for i in 1 2 3; do until_true 30 "node$i sees all three nodes" all_online $i; done
note "the cluster formed in $(($(ms) - began)) ms"

say "Configuring a simulated power switch, and a web service as a resource group"
power_switch | on 1 cibadmin -C -o resources -p
web_group | on 2 cibadmin -C -o resources -p
until_true 20 "waiting for the web page at $url" fetch
until_true 20 "waiting for the cluster to become idle" idle 3
until_true 20 "waiting until the switch has reported every node as on" is_switch_known
active=$(runs_on 1 site | tr -dc 0-9)
on 3 crm_mon -1 | indent

say "The page"
indent <"$dir/page"
survivor=$((active % 3 + 1)) third=$(((active + 1) % 3 + 1))

say "node$active loses power"
lost=$(ms)
touch "$dir/lost"
power_off "$active"
until_true 30 "waiting for the web page to come back" fetch
back=$(ms)
note "the page was unavailable for $((back - lost)) ms; it now reads:"
indent <"$dir/page"

say "What moved, and why"
until_true 20 "waiting for the cluster to become idle" idle "$survivor"
note "the group web moved from node$active to $(runs_on "$survivor" site); the logs show these events (ms after the power loss):"
timeline | indent
decision
show_address "$survivor" "$third"
on "$survivor" crm_mon -1r | indent

say "node$active comes back"
plug "$active"
start_node "$active"
until_true 30 "node$active is a member again" all_online "$survivor"
note "the page stays on $(runs_on "$survivor" site)"

if [ "${KEEP:-}" = 1 ]; then
	trap - EXIT
	say "The cluster stays up"
	note "the page:   $url"
	note "metrics:    http://$net.1:9664/metrics"
	note "status:     QUORATE_ROOT=$dir/node1 $bin/quorate crm_mon"
	note "move it:    QUORATE_ROOT=$dir/node1 $bin/quorate crm_resource --move -r web"
	note "power off:  $here/demo.sh off $dir 1"
	note "logs:       $dir/node*/log"
	look_more
	note "stop it:     $here/demo.sh stop $dir"
else
	say "Cleaning up"
fi
