// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package convert

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/client"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/quorate/convert/plan"
	"github.com/quorate/quorate/internal/atomicfile"
)

// cibTimeout limits the time to load the CIB into a running cluster.
const cibTimeout = time.Minute

// checksumFile returns a file that lists the checksums of the heartbeat or cman configuration files. Only root may read
// the returned file, because it includes the checksum of heartbeat's authkeys file. An attacker could use that checksum
// to find the secret by brute force.
func (c *conversion) checksumFile() file {
	var sums []byte
	for _, name := range []string{"ha.cf", "authkeys", "haresources", "cluster.conf"} {
		if data, err := os.ReadFile(filepath.Join(c.from, name)); err == nil {
			sums = fmt.Appendf(sums, "%x  %s\n", sha256.Sum256(data), name)
		}
	}
	return file{c.io.Paths.Abs("/etc/corosync/converted.sha256"), sums, 0o600}
}

// isConverted reports whether the current heartbeat or cman files are identical to the files
// that this node most recently converted.
func (c *conversion) isConverted() bool {
	now := c.checksumFile()
	applied, err := os.ReadFile(now.path)
	return err == nil && bytes.Equal(applied, now.data)
}

// isConfigured reports whether the node already has a corosync.conf. It also prints a warning if the heartbeat or
// cman files have changed after they were converted. The changed files are not converted again, because a second
// conversion would overwrite any changes made with crm.
func (c *conversion) isConfigured() (bool, error) {
	if _, err := os.Stat(c.io.Paths.CorosyncConf()); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if !c.isConverted() {
		c.io.Errorf("warning: the files in %s are ignored, because their current content has not been converted; "+
			"the cluster uses the existing %s and CIB. To use the ignored files, run `quorate convert %s --apply` on each node\n",
			c.from, c.io.Paths.CorosyncConf(), c.stack)
	}
	return true, c.checkOldStackStopped()
}

// install installs the plan as this node's configuration.
func (c *conversion) install(ctx context.Context, p *plan.Plan, ring []byte) error {
	if err := c.checkInstallable(p); err != nil {
		return err
	}
	key, keyErr := keyFile(p, c.io.Paths.Authkey())
	root, cibErr := p.CIB(false)
	if err := errors.Join(keyErr, cibErr); err != nil {
		return err
	}
	files := []file{key, c.checksumFile(), {c.io.Paths.CorosyncConf(), ring, 0o644}}
	conn, err := (&net.Dialer{Timeout: cibTimeout}).DialContext(ctx, "unix", c.io.Socket("cibd"))
	if err == nil {
		_ = conn.Close()
		return c.installRunning(ctx, files, root)
	}
	if err := c.installStopped(files, root); err != nil {
		return err
	}
	switch unit := map[string]string{"heartbeat": "heartbeat", "cman": "rgmanager"}[c.stack]; {
	case c.atStart:
		c.io.Printf("Configuration validated. Starting %s\n", c.stack)
	case p.Key == nil:
		c.io.Printf("Applied. Copy %s and the files in %s to the other nodes, then run this on each node: service %s start\n",
			key.path, c.from, unit)
	default:
		c.io.Printf("Applied. Run the same command on the other nodes, then run this on each node: service %s start\n", unit)
	}
	return nil
}

func (c *conversion) checkInstallable(p *plan.Plan) error {
	if p.Obstacle != "" {
		return errors.New(p.Obstacle)
	}
	// With --at-start, each node runs the conversion independently, so the conversion must not generate a random
	// cluster key. The nodes would get different keys and could not communicate, and each node would then run all
	// services.
	if _, err := os.Stat(c.io.Paths.Authkey()); err != nil && c.atStart && p.Key == nil {
		return fmt.Errorf("cannot derive an authkey, because the files to convert contain no secret: "+
			"run corosync-keygen on one node, copy %s to the other nodes, and start the cluster again", c.io.Paths.Authkey())
	}
	return c.checkOldStackStopped()
}

func (c *conversion) installStopped(files []file, root *etree.Element) error {
	path := filepath.Join(c.io.Paths.CIBDir(), "cib.xml")
	c.setVersion(root)
	if err := c.backUp(nil); err != nil {
		return err
	}
	// Write corosync.conf last. If the machine crashes before the file exists, the
	// conversion runs again at the next start.
	return replaceFiles([]file{{path, document.Format(root), 0o600}}, func() error {
		if err := chownLikeDir(path); err != nil {
			return err
		}
		return replaceFiles(files, func() error { return nil })
	})
}

// setVersion chooses the version of a converted CIB that is about to be installed on a stopped
// node.
//
// A new CIB normally keeps its low initial version. If the node joins a running cluster, the cluster's CIB then has the
// higher version and replaces the new CIB.
//
// If an administrator runs the conversion on a node that already has a CIB, the new CIB takes over the admin_epoch of
// the old CIB. If the heartbeat or cman files differ from the ones that this node last converted, admin_epoch is also
// incremented. The new CIB then replaces the other nodes' copies, however recent they are. Converting the same files
// again does not increment admin_epoch. Two nodes therefore get the same admin_epoch if they have converted the same
// versions of the files, even if one node repeated a conversion.
func (c *conversion) setVersion(root *etree.Element) {
	old, err := disk.ReadLatest(c.io.Paths.CIBDir())
	if c.atStart || err != nil {
		return
	}
	admin, _, _ := document.Versions(old)
	if !c.isConverted() {
		admin++
		c.io.Errorf("warning: when this node starts, its new CIB will replace the CIB of the other nodes, " +
			"discarding any changes made on them before then. To avoid that, run this command on the other nodes too\n")
	}
	_, epoch, _ := document.Versions(root)
	document.SetVersions(root, admin, epoch, 0)
}

// chownLikeDir changes a file's owner to the owner of the file's directory. That owner is normally the daemon user.
func chownLikeDir(path string) error {
	st, err := os.Stat(filepath.Dir(path))
	if err != nil {
		return err
	}
	if owner, ok := st.Sys().(*syscall.Stat_t); ok && int(owner.Uid) != os.Geteuid() {
		return os.Lchown(path, int(owner.Uid), int(owner.Gid))
	}
	return nil
}

func (c *conversion) installRunning(ctx context.Context, files []file, root *etree.Element) error {
	ctx, cancel := context.WithTimeout(ctx, cibTimeout)
	defer cancel()
	store, err := client.Dial(c.io.Socket("cibd"))
	if err != nil {
		return err
	}
	defer func() { _ = store.Close() }()
	old, err := cibio.ReadLatest(ctx, store, "convert")
	if err != nil {
		return err
	}
	if err := c.backUp(old); err != nil {
		return err
	}
	// Keep the nodes' attributes, so that a node in standby or maintenance stays in that state.
	for n := range document.Children(document.Section(root, "nodes"), "node") {
		was := document.ChildWith(document.Section(old, "nodes"), "node", "uname", document.Get(n, "uname"))
		if was != nil && document.Child(n, "instance_attributes") == nil {
			for set := range document.Children(was, "instance_attributes") {
				document.Append(n, document.Clone(set))
			}
		}
	}
	err = replaceFiles(files, func() error {
		data := document.Compact(document.Child(root, "configuration"))
		_, err := store.Do(ctx, cib.Request{Op: cib.OpReplace, Section: "configuration", Data: data, Client: "convert"})
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot apply the converted CIB to the running cluster: %w; it is safe to try again", err)
	}
	c.io.Printf("Applied; the cluster has the new CIB. " +
		"Run the same command on the other nodes, then run corosync-cfgtool -R on one node.\n")
	return nil
}

// backUp saves the files that the converted configuration will replace. If the cluster is running, the caller
// passes the live CIB, and backUp saves that document. If the cluster is stopped, the caller passes nil, and
// backUp saves the CIB file and its change logs.
func (c *conversion) backUp(running *etree.Element) error {
	paths, kept := []string{c.io.Paths.CorosyncConf(), c.io.Paths.Authkey()}, map[string][]byte{}
	if running != nil {
		kept["cib.xml"] = document.Format(running)
	} else {
		logs, _ := fs.Glob(os.DirFS(c.io.Paths.CIBDir()), "changes-*.log") // fails only for a bad pattern
		for _, name := range append(logs, "cib.xml") {
			paths = append(paths, filepath.Join(c.io.Paths.CIBDir(), name))
		}
	}
	for _, path := range paths {
		if data, err := os.ReadFile(path); err == nil {
			kept[filepath.Base(path)] = data
		} else if !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("cannot back up a file: %w", err)
		}
	}
	if len(kept) == 0 {
		return nil
	}
	parent := c.io.Paths.Abs("/var/backups")
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return fmt.Errorf("create the backup directory: %w", err)
	}
	dir, err := os.MkdirTemp(parent, "quorate-convert-"+time.Now().Format("20060102-150405-"))
	if err != nil {
		return fmt.Errorf("create the backup directory: %w", err)
	}
	for name, data := range kept {
		if err := atomicfile.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
			return fmt.Errorf("write a backup file: %w", err)
		}
	}
	c.io.Printf("The previous configuration is saved in %s\n", dir)
	return atomicfile.SyncDir(parent)
}
