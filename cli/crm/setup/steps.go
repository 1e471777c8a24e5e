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

	"github.com/quorate/quorate/cli/crm/ringconf"
	"github.com/quorate/quorate/cli/remote"
)

const (
	// Unit starts and stops the whole stack on a node.
	Unit = "quorate.target"
	// StopPatience bounds the stop of a node: longer than the default shutdown-escalation.
	StopPatience = 30 * time.Minute

	joinPatience = time.Minute
	pollPeriod   = 250 * time.Millisecond
	authkey      = "/etc/corosync/authkey"
)

// A Cluster makes plans for machines.
type Cluster struct {
	Fleet remote.Fleet
	Now   time.Time // names the folder that files are moved aside to
}

func (c Cluster) stamp() string { return c.Now.Format("20060102-150405.000") }

func (c Cluster) command(argv ...string) action {
	return func(ctx context.Context, node string) error { return c.Fleet.Run(ctx, node, nil, nil, argv...) }
}

// Stop stops the stack on nodes. All of them give up their resources before any leaves
// the ring, so that the last ones do not lose quorum halfway.
func (c Cluster) Stop(ctx context.Context, nodes ...string) error {
	ctx, cancel := context.WithTimeout(ctx, StopPatience)
	defer cancel()
	drained := make([]error, len(nodes))
	_ = remote.Each(nodes, func(i int, node string) error { // reported below
		drained[i] = c.command("systemctl", "stop", "pacemaker.service")(ctx, node)
		return nil
	})
	return remote.Each(nodes, func(i int, node string) error {
		if drained[i] != nil {
			return drained[i]
		}
		return c.command("systemctl", "stop", Unit, "corosync.service")(ctx, node)
	})
}

func (c Cluster) switchOn(ctx context.Context, node string) error {
	if err := c.Enable(ctx, node); err != nil {
		return err
	}
	return c.command("systemctl", "start", Unit)(ctx, node)
}

// Enable has a node start at boot, by the units that crmsh and pcs show and disable.
func (c Cluster) Enable(ctx context.Context, node string) error {
	return c.command("systemctl", "enable", "corosync.service", "pacemaker.service")(ctx, node)
}

func (c Cluster) switchOff(ctx context.Context, node string) error {
	if err := c.Stop(ctx, node); err != nil {
		return err
	}
	return c.command("systemctl", "disable", Unit, "pacemaker.service", "corosync.service")(ctx, node)
}

// AwaitOnline returns when the CIB of a host shows that all the named nodes have joined.
func (c Cluster) AwaitOnline(ctx context.Context, host string, names []string, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	missing := slices.Clone(names)
	for {
		// It fails until the daemon serves and somebody has joined.
		out, _ := c.Fleet.Output(ctx, host, "cibadmin", "--query", "--no-children", "--xpath", "//node_state[@join='member']")
		missing = slices.DeleteFunc(missing, func(name string) bool { return strings.Contains(out, ` uname="`+name+`"`) })
		if len(missing) == 0 {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s did not come online within %s: see journalctl -u 'quorate-*' there, and let UDP port 5405 through the firewalls",
				strings.Join(missing, ", "), limit)
		case <-time.After(pollPeriod):
		}
	}
}

func (c Cluster) await(host string, names []string) Step {
	return Step{what: "wait for " + strings.Join(names, ", ") + " to come online", nodes: []string{host}, do: func(ctx context.Context, host string) error {
		return c.AwaitOnline(ctx, host, names, joinPatience)
	}}
}

// The scripts move what makes a machine a node to the folder $1, and back.
const (
	nodeFiles = `etc/corosync/corosync.conf etc/corosync/authkey etc/corosync/qdevice var/lib/corosync/ev_tracking var/lib/pacemaker/cib/* var/lib/pacemaker/lrm/secrets`
	moveFiles = `move() {
	cd "$1"
	for f in ` + nodeFiles + `; do
		if [ -e "$f" ]; then mkdir -p "$2/${f%/*}"; mv -T "$f" "$2/$f"; fi
	done
}
aside=$QUORATE_ROOT$1
`
	moveAside = moveFiles + `mkdir -p -m 700 "$aside"; move "$QUORATE_ROOT/" "$aside"; touch "$aside/complete"`
	moveBack  = moveFiles + `[ -d "$aside" ] || exit 0
if [ -e "$aside/complete" ]; then move "$QUORATE_ROOT/" "$aside/attempt"; fi
move "$aside" "$QUORATE_ROOT"`
)

// clear leaves machines without a past: an old CIB with a high epoch would replace the cluster's.
func (c Cluster) clear(hosts []string) Step {
	dir := "/var/backups/quorate-" + c.stamp()
	return Step{
		what: "move any corosync.conf, keys and CIB to " + dir, nodes: hosts,
		do: c.command(remote.Script(moveAside, dir)...), undo: c.command(remote.Script(moveBack, dir)...),
	}
}

// packSecrets writes an archive of those of its arguments that exist.
const packSecrets = `cd "$QUORATE_ROOT/"; for f; do if [ -e ".$f" ]; then echo ".$f"; fi; done | tar -cf - -T -`

// copySecrets gives hosts the key, the arbitration certificates and cibsecret's files of a node.
func (c Cluster) copySecrets(from, keyfile string, hosts []string) Step {
	return Step{what: "copy the keys of " + from, nodes: hosts, do: func(ctx context.Context, host string) error {
		archive, err := c.Fleet.Output(ctx, from, remote.Script(packSecrets, keyfile, "/etc/corosync/qdevice", "/var/lib/pacemaker/lrm/secrets")...)
		if err != nil {
			return err
		}
		return c.Fleet.Run(ctx, host, strings.NewReader(archive), nil, remote.Script(`tar -xpf - -C "$QUORATE_ROOT/"`)...)
	}}
}

// WriteConf replaces a node's corosync.conf. A file that holds the key is for root alone.
func (c Cluster) WriteConf(ctx context.Context, node, text string) error {
	if ringconf.Edit(text).Value("totem.key") != "" {
		return c.Fleet.WriteFile(ctx, node, ringconf.Path, text, 0o600)
	}
	return c.Fleet.WriteFile(ctx, node, ringconf.Path, text, 0o644)
}

// A ring has each member's own corosync.conf, since parts such as logging may differ.
type ring struct {
	hosts   []string
	texts   []string
	stopped []string // those of hosts that are known not to run
}

func (c Cluster) readRing(ctx context.Context, hosts []string) (*ring, error) {
	r := &ring{hosts: hosts, texts: make([]string, len(hosts))}
	return r, remote.Each(hosts, func(i int, host string) (err error) {
		r.texts[i], err = c.Fleet.ReadFile(ctx, host, ringconf.Path)
		return err
	})
}

// rewrite returns the step that makes one edit in all files, and notes the result in r.
// The node via has the running cluster read them; "" is for no reload.
func (c Cluster) rewrite(r *ring, via, what string, edit func(*ringconf.File)) (Step, error) {
	hosts, before, after := r.hosts, r.texts, make([]string, len(r.texts))
	for i, text := range before {
		f := ringconf.Edit(text)
		edit(f)
		var err error
		if after[i], err = f.Text(); err != nil {
			return Step{}, fmt.Errorf("%s: %w", hosts[i], err)
		}
	}
	r.texts = after
	write := func(ctx context.Context, texts []string) error {
		return remote.Each(hosts, func(i int, host string) error { return c.WriteConf(ctx, host, texts[i]) })
	}
	reload, reloaded := c.command("corosync-cfgtool", "-R"), false
	return Step{
		what: what + " in corosync.conf of " + strings.Join(hosts, ", "), nodes: []string{c.Fleet.Self},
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
				err = errors.Join(err, reload(ctx, via))
			}
			return err
		},
	}, nil
}
