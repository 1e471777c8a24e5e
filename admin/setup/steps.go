// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/admin/ringconf"
	"github.com/quorate/quorate/internal/ssh"
)

const (
	// Unit is the systemd unit that starts and stops all cluster daemons on a node.
	Unit = "quorate.target"
	// StopPatience is the timeout for stopping a node. It is longer than the default
	// shutdown-escalation.
	StopPatience = 30 * time.Minute

	joinTimeout = time.Minute
	pollPeriod  = 250 * time.Millisecond
	authkey     = "/etc/corosync/authkey"
)

// A Cluster creates setup plans, such as adding a node. The plans reach the machines through Fleet.
type Cluster struct {
	Fleet ssh.Fleet
	Now   time.Time // used in the name of the backup directory
}

func (c Cluster) stamp() string { return c.Now.Format("20060102-150405.000") }

func (c Cluster) command(argv ...string) action {
	return func(ctx context.Context, node string) error { return c.Fleet.Run(ctx, node, nil, nil, argv...) }
}

// checkLockspaces is a script that fails if the end of the node's messaging daemon would abandon DLM lockspaces. It
// disregards those of lvmlockd.service, because a stop of corosync.service stops that unit.
const checkLockspaces = `[ -d "$QUORATE_ROOT/run/dlm_controld" ] && systemctl --quiet is-active corosync.service || exit 0
released='^$'
if systemctl --quiet is-active lvmlockd.service; then released=^lvm_; fi
used=$(ls "$QUORATE_ROOT/sys/kernel/dlm" 2>/dev/null | grep -v "$released" | paste -s -d ' ')
[ -z "$used" ] || { echo "these DLM lockspaces are in use: $used" >&2; exit 1; }`

// Stop stops the cluster daemons on the given nodes, in two phases. First all the nodes stop their resources, and
// only then do they leave the membership. If some nodes left earlier, the remaining nodes could lose quorum while
// they were still stopping resources. For the same reason, no node leaves if one of them still has DLM lockspaces.
func (c Cluster) Stop(ctx context.Context, nodes ...string) error {
	ctx, cancel := context.WithTimeout(ctx, StopPatience)
	defer cancel()
	drained := make([]error, len(nodes))
	err := ssh.Each(nodes, func(i int, node string) error {
		if drained[i] = c.command("systemctl", "stop", "pacemaker.service")(ctx, node); drained[i] != nil {
			return nil // the error is reported below
		}
		return c.command("sh", "-c", checkLockspaces)(ctx, node)
	})
	if err != nil {
		return errors.Join(errors.Join(drained...), err, errors.New("only pacemaker.service was stopped, because a node that leaves "+
			"with DLM lockspaces is fenced: unmount their file systems and deactivate their volume groups, or run crm cluster start"))
	}
	return ssh.Each(nodes, func(i int, node string) error {
		if drained[i] != nil {
			return drained[i]
		}
		return c.command("systemctl", "stop", Unit, "corosync.service")(ctx, node)
	})
}

// switchOn returns an action that starts a node. It enables the start at boot, or disables it if isManual is true.
func (c Cluster) switchOn(isManual bool) action {
	return func(ctx context.Context, node string) error {
		choose := c.Enable
		if isManual {
			choose = c.disable
		}
		if err := choose(ctx, node); err != nil {
			return err
		}
		return c.command("systemctl", "start", Unit)(ctx, node)
	}
}

// Enable makes a node start the cluster at boot. It enables the systemd units by the names corosync.service and
// pacemaker.service. These names matter because crmsh and pcs use them to check whether the cluster starts at
// boot, and to disable the units.
func (c Cluster) Enable(ctx context.Context, node string) error {
	return c.command("systemctl", "enable", "corosync.service", "pacemaker.service")(ctx, node)
}

func (c Cluster) switchOff(ctx context.Context, node string) error {
	if err := c.Stop(ctx, node); err != nil {
		return err
	}
	return c.disable(ctx, node)
}

func (c Cluster) disable(ctx context.Context, node string) error {
	return c.command("systemctl", "disable", Unit, "pacemaker.service", "corosync.service")(ctx, node)
}

// AwaitOnline waits until all the named nodes have joined the cluster. It checks by querying the
// CIB on the given host.
func (c Cluster) AwaitOnline(ctx context.Context, host string, names []string, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	missing := slices.Clone(names)
	for {
		// The query fails until the daemon is up and at least one node has joined.
		out, _ := c.Fleet.Output(ctx, host, "cibadmin", "--query", "--no-children", "--xpath", "//node_state[@join='member']")
		missing = slices.DeleteFunc(missing, func(name string) bool { return strings.Contains(out, ` uname="`+name+`"`) })
		if len(missing) == 0 {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s did not come online within %s: "+
				"see journalctl -u 'quorate-*' on that node, and make sure that firewalls allow UDP port 5405",
				strings.Join(missing, ", "), limit)
		case <-time.After(pollPeriod):
		}
	}
}

func (c Cluster) await(host string, names []string) Step {
	return Step{
		what:  "wait for " + strings.Join(names, ", ") + " to come online",
		nodes: []string{host},
		do: func(ctx context.Context, host string) error {
			return c.AwaitOnline(ctx, host, names, joinTimeout)
		},
	}
}

// These shell scripts back up and restore a node's cluster files. $1 is the backup directory.
const (
	nodeFiles = `etc/corosync/corosync.conf etc/corosync/authkey etc/corosync/qdevice var/lib/corosync/ev_tracking ` +
		`var/lib/corosync/quorum_device var/lib/pacemaker/cib/* var/lib/pacemaker/crmd/* var/lib/pacemaker/lrm/secrets`
	moveFiles = `move() {
	cd "$1"
	for f in ` + nodeFiles + `; do
		if [ -e "$f" ]; then mkdir -p "$2/${f%/*}"; mv -T "$f" "$2/$f"; fi
	done
}
aside=$QUORATE_ROOT$1
`
	moveAside = moveFiles + `mkdir -p -m 700 "$aside"; move "$QUORATE_ROOT/" "$aside"; touch "$aside/complete"
rm -rf "$QUORATE_ROOT/run/quorate/cib-unsaved"`
	moveBack = moveFiles + `[ -d "$aside" ] || exit 0
if [ -e "$aside/complete" ]; then move "$QUORATE_ROOT/" "$aside/attempt"; fi
move "$aside" "$QUORATE_ROOT"`
)

// backUpFilesStep returns a step that moves the hosts' old cluster files to a backup directory. If the files
// stayed in place, an old CIB with a high epoch could replace the cluster's CIB. For the same reason, the step
// deletes /run/quorate/cib-unsaved, where cibd keeps the CIB when cibd cannot write to disk.
func (c Cluster) backUpFilesStep(hosts []string) Step {
	dir := "/var/backups/quorate-" + c.stamp()
	return Step{
		what: "move any existing corosync.conf, keys and CIB to " + dir, nodes: hosts,
		do: c.command(ssh.Script(moveAside, dir)...), undo: c.command(ssh.Script(moveBack, dir)...),
	}
}

// packSecrets writes a tar archive of the given files, skipping those that do not exist.
const packSecrets = `cd "$QUORATE_ROOT/"; for f; do if [ -e ".$f" ]; then echo ".$f"; fi; done | tar -cf - -T -`

// copySecrets returns a step that copies secrets from one node to other hosts. The secrets are the
// cluster key, the qdevice certificates and the cibsecret files.
func (c Cluster) copySecrets(from, keyfile string, hosts []string) Step {
	return Step{what: "copy the keys from " + from, nodes: hosts, do: func(ctx context.Context, host string) error {
		archive, err := c.Fleet.Output(ctx, from,
			ssh.Script(packSecrets, keyfile, "/etc/corosync/qdevice", "/var/lib/pacemaker/lrm/secrets")...)
		if err != nil {
			return err
		}
		return c.Fleet.Run(ctx, host, strings.NewReader(archive), nil, ssh.Script(`tar -xpf - -C "$QUORATE_ROOT/"`)...)
	}}
}

// WriteConf replaces a node's corosync.conf. If the text contains the cluster key, only root may
// read the file.
func (c Cluster) WriteConf(ctx context.Context, node, text string) error {
	if ringconf.Edit(text).Value("totem.key") != "" {
		return c.Fleet.WriteFile(ctx, node, ringconf.Path, text, 0o600)
	}
	return c.Fleet.WriteFile(ctx, node, ringconf.Path, text, 0o644)
}

// A memberConfigs holds each member's copy of corosync.conf. The copies may differ in sections such as
// logging.
type memberConfigs struct {
	hosts    []string
	texts    []string
	stopped  []string  // the hosts on which the cluster is known to be stopped
	machines []machine // the members as they were before any edit
}

// isManual reports whether no member starts the cluster at boot.
func (r *memberConfigs) isManual() bool {
	return !slices.ContainsFunc(r.machines, func(m machine) bool { return !m.isManual })
}

func (c Cluster) readMemberConfigs(ctx context.Context, hosts []string) (*memberConfigs, error) {
	r := &memberConfigs{hosts: hosts, texts: make([]string, len(hosts))}
	return r, ssh.Each(hosts, func(i int, host string) (err error) {
		r.texts[i], err = c.Fleet.ReadFile(ctx, host, ringconf.Path)
		return err
	})
}

// editConfStep returns a step that applies the same edit to corosync.conf on every member. editConfStep also applies
// the edit to r, the caller's in-memory copies of the file. If the argument "via" names a node, the step finishes by
// running corosync-cfgtool -R on that node, which reloads the configuration.
func (c Cluster) editConfStep(r *memberConfigs, via, what string, edit func(*ringconf.File)) (Step, error) {
	hosts, before, after := r.hosts, r.texts, make([]string, len(r.texts))
	for i, text := range before {
		f := ringconf.Edit(text)
		edit(f)
		var err error
		after[i], err = f.Text()
		if err != nil {
			return Step{}, fmt.Errorf("%s: %w", hosts[i], err)
		}
	}
	r.texts = after
	write := func(ctx context.Context, texts []string) error {
		return ssh.Each(hosts, func(i int, host string) error { return c.WriteConf(ctx, host, texts[i]) })
	}
	// messagingd refuses to change the votes while a node is absent, because it does not know whether that node is down
	// and has the new file. This command does know that of a stopped member, and of a node that it adds or removes.
	forced := c.command("corosync-cfgtool", "-R", "--force")
	reload, reloaded := c.command("corosync-cfgtool", "-R"), false
	if len(r.stopped) > 0 || len(ringconf.Edit(before[0]).Names()) > len(hosts) {
		reload = forced
	}
	return Step{
		what: what + " in corosync.conf on " + strings.Join(hosts, ", "), nodes: []string{c.Fleet.Self},
		do: func(ctx context.Context, _ string) error {
			err := write(ctx, after)
			if err == nil && via != "" {
				err = reload(ctx, via)
				reloaded = err == nil
			}
			return err
		},
		undo: func(ctx context.Context, _ string) error {
			err := write(ctx, before)
			if reloaded {
				err = errors.Join(err, forced(ctx, via))
			}
			return err
		},
	}, nil
}
