// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/internal/ssh"
)

// These shell scripts read and edit /etc/default/quorate, the settings file of a node's daemons.
const (
	defaultsFile = "f=$QUORATE_ROOT/etc/default/quorate\n"
	// checkSBD checks that a node can use SBD. $1 is the watchdog device and $2 lists the disks. Either may be empty.
	//
	// Setting up SBD restarts lrmd. If a watchdog is already armed, the restarted lrmd must resume feeding the
	// watchdog before the watchdog expires. The script fails if the new settings could prevent that. It finds the
	// watchdog's state in the files that package lrmd/reset writes to /run.
	checkSBD = defaultsFile + `fail() { echo "$1" >&2; exit 1; }
setting() { sed -n "s/^$1=//p" "$f" 2>/dev/null | tail -n 1 | tr -d "\"'"; }
dog=${1:-$(setting WATCHDOG_DEVICE)} has=$(setting SBD_DEVICE)
[ "$dog" = software ] || [ -c "${dog:=/dev/watchdog}" ] || fail "there is no watchdog $dog: load its driver or the softdog module, or specify another device with -w"
[ -z "$has" ] || [ "$has" = "${2:-$has}" ] || fail "SBD_DEVICE is already set to $has: change it in $f while the cluster is stopped"
[ -n "$has" ] || [ ! -e "$QUORATE_ROOT/run/quorate-sbd.json" ] || fail "the watchdog is armed for the disks of an earlier setup: run systemctl restart pacemaker on one node at a time"
if [ -e "$QUORATE_ROOT/run/quorate-watchdog-deadline" ]; then
	old=$(setting WATCHDOG_DEVICE)
	[ "$dog" = "${old:-/dev/watchdog}" ] || fail "the watchdog ${old:-/dev/watchdog} is armed: change WATCHDOG_DEVICE in $f, and run systemctl restart pacemaker on one node at a time"
	[ -z "$2" ] || [ -e "$QUORATE_ROOT/run/quorate-sbd.json" ] || fail "the watchdog is armed and could reset this node while lrmd starts to watch the disks: set stonith-watchdog-timeout=0 until the setup is done"
fi
if systemctl --quiet is-active sbd.service; then fail "sbd.service is running and holds the watchdog open: stop and disable it first"; fi`
	// setVariables is a script that writes NAME=VALUE lines to the settings file. The lines are passed in $2. The
	// script first makes a backup of the file, and uses $1 as the suffix of the backup's name.
	setVariables = defaultsFile + `[ -n "$2" ] || exit 0
touch "$f"; cp -p "$f" "$f.$1"
printf '%s\n' "$2" | while read -r line; do sed -i -e "/^${line%%=*}=/d" -e '$a\' "$f"; printf '%s\n' "$line" >>"$f"; done`
	unsetVariables = defaultsFile + `[ ! -e "$f.$1" ] || mv "$f.$1" "$f"`
	// showVariables prints the SBD settings to copy to another node. It omits SBD_OPTS,
	// which names the disk slot of one particular node.
	showVariables = defaultsFile + `grep -sE '^(SBD_|WATCHDOG_DEVICE=)' "$f" | grep -v ^SBD_OPTS || true`
	// checkUnwatched is a script that checks that lrmd no longer monitors SBD disks after they have been removed from
	// the settings. It fails if the settings file has no SBD_DEVICE but lrmd is still monitoring disks.
	checkUnwatched = `
if [ -e "$QUORATE_ROOT/run/quorate-sbd.json" ] && ! grep -qs ^SBD_DEVICE= "$f"; then
	echo "lrmd still watches the SBD disks: run systemctl restart pacemaker before you remove them" >&2; exit 1
fi`
	// checkWatched is a script that waits until lrmd watches the SBD disks. A restart of lrmd does not prove that,
	// because lrmd continues without the disks or the watchdog if its node is in service.
	checkWatched = `for i in $(seq 30); do [ ! -e "$QUORATE_ROOT/run/quorate-sbd.json" ] || exit 0; sleep 1; done
echo "lrmd does not watch the SBD disks: see journalctl -u quorate-lrmd" >&2; exit 1`
	restartLRM = "\nsystemctl daemon-reload\nsystemctl restart quorate-lrmd.service"
)

// SetSBD returns a plan that enables SBD on all nodes. If no disks are given, SBD uses only the
// watchdog. If watchdog is empty, each node keeps its current watchdog device. The caller must add
// the fence device and enable fencing.
func (c Cluster) SetSBD(ctx context.Context, devices []string, watchdog string) (Plan, error) {
	list := strings.Join(devices, ";")
	f, err := c.conf(ctx, c.Fleet.Self)
	switch {
	case err != nil:
		return nil, err
	case list == "" && f.Value("quorum.two_node") == "1":
		return nil, errors.New("a two-node cluster cannot use watchdog-only fencing: " +
			"add an arbitration server with --qnetd-hostname, or specify a shared disk with -s")
	}
	r, via, err := c.inspectMembers(ctx, f.Names())
	if err != nil {
		return nil, err
	}
	if len(r.stopped) > 0 {
		return nil, fmt.Errorf("the cluster is not running on %s: run crm cluster start there first", strings.Join(r.stopped, ", "))
	}
	check := Step{nodes: r.hosts}
	if err := check.each(ctx, c.command(ssh.Script(checkSBD, watchdog, list)...)); err != nil {
		return nil, err
	}
	var plan Plan
	var lines []string
	if watchdog != "" {
		lines = append(lines, "WATCHDOG_DEVICE="+watchdog)
	}
	for _, path := range devices {
		plan = append(plan, c.format(path, via, r.hosts)...)
	}
	if list != "" {
		lines = append(lines, `SBD_DEVICE="`+list+`"`)
	}
	if len(lines) > 0 {
		plan = append(plan, Step{
			what: "set " + strings.Join(lines, " ") + " in /etc/default/quorate, and restart lrmd", nodes: r.hosts,
			do:   c.command(ssh.Script(setVariables+restartLRM, c.stamp(), strings.Join(lines, "\n"))...),
			undo: c.command(ssh.Script(unsetVariables+restartLRM+checkUnwatched, c.stamp())...),
		})
	}
	if list == "" {
		return append(plan, Step{
			what: "set stonith-watchdog-timeout=10s", nodes: []string{via},
			do: c.command("crm_attribute", "--type", "crm_config", "--name", "stonith-watchdog-timeout", "--update", "10s"),
		}), nil
	}
	return append(plan, Step{
		what: "check that lrmd watches the disks", nodes: r.hosts, do: c.command(ssh.Script(checkWatched)...),
	}, Step{
		what:  "check that the node answers an SBD test message from " + via,
		nodes: r.hosts,
		do: func(ctx context.Context, node string) error {
			return c.command("quorate", "sbd", "message", node, sbd.Test.String())(ctx, via)
		},
	}), nil
}

func (c Cluster) format(path, via string, hosts []string) Plan {
	return Plan{{
		what: "format " + path + " for SBD if it is empty; this step cannot be undone", nodes: []string{via},
		do: c.command(ssh.Script(`quorate sbd -d "$1" dump >/dev/null 2>&1 || quorate sbd -d "$1" create`, path)...),
	}, {
		what: "check that " + path + " is the same disk as on " + via, nodes: hosts,
		do: func(ctx context.Context, node string) error {
			want, err1 := c.Fleet.Output(ctx, via, "quorate", "sbd", "-d", path, "dump")
			got, err2 := c.Fleet.Output(ctx, node, "quorate", "sbd", "-d", path, "dump")
			if err := errors.Join(err1, err2); err != nil || got == want {
				return err
			}
			return fmt.Errorf("the SBD device path refers to a different disk on %s: use a stable path under /dev/disk/by-id",
				node)
		},
	}}
}

// copySBD copies a member's SBD and watchdog settings to new nodes. Without these
// settings, the new nodes could not be fenced.
func (c Cluster) copySBD(from string, hosts []string) Step {
	return Step{
		what: "copy any settings for SBD and the watchdog from " + from, nodes: hosts,
		do: func(ctx context.Context, host string) error {
			lines, err := c.Fleet.Output(ctx, from, ssh.Script(showVariables)...)
			if err != nil {
				return err
			}
			return c.command(ssh.Script(setVariables, c.stamp(), strings.TrimSpace(lines))...)(ctx, host)
		},
		undo: c.command(ssh.Script(unsetVariables, c.stamp())...),
	}
}
