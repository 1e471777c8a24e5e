// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"errors"
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents"
)

// filesystemActions returns the actions of the Filesystem agent, which mounts a file
// system.
func filesystemActions() map[string]action {
	return map[string]action{
		"start": filesystemStart, "stop": filesystemStop, "monitor": filesystemMonitor, "status": filesystemMonitor,
		"validate-all": filesystemValidate, "notify": statefulNotify,
	}
}

// A filesystem holds the parsed parameters of the Filesystem agent.
type filesystem struct {
	device, dir, fstype, options string
}

// parseFilesystem parses the parameters of the Filesystem agent and looks up the mount point. Even
// after an error, the result's dir field is either valid or empty.
func (c *Call) parseFilesystem() (filesystem, error) {
	f := filesystem{
		device:  normalizeDevice(c.param("device", "")),
		fstype:  c.param("fstype", ""),
		options: c.param("options", ""),
	}
	dir := strings.TrimRight(c.param("directory", ""), "/")
	if !filepath.IsAbs(dir) {
		return f, fmt.Errorf("parameter directory: %q is not an absolute path", c.param("directory", ""))
	}
	dir, err := resolveMountPoint(dir)
	if err != nil {
		return f, err
	}
	if dir == "/" {
		return f, errors.New("parameter directory: cannot manage the root file system")
	}
	f.dir = dir
	if f.device == "" {
		return f, errors.New("parameter device is not set: give the block device, share or directory to mount")
	}
	return f, nil
}

// failFilesystem returns the exit code for an error from parseFilesystem. If the parameters are invalid, the resource
// counts as stopped, because no start can have succeeded with those parameters. If the lookup of the mount point
// failed, every action fails, because the resource might still be mounted.
func (c *Call) failFilesystem(err error) agents.ExitCode {
	if errors.Is(err, errLookup) {
		return c.fail(agents.GenericError, "%v", err)
	}
	return c.failNotConfigured("%v", err)
}

// normalizeDevice returns the device in the form that mount and fsck accept. It converts mount's
// -U and -L options, which the device parameter may contain, to UUID= and LABEL= tags.
func normalizeDevice(device string) string {
	for _, o := range []struct{ option, tag string }{{"--uuid", "UUID="}, {"--label", "LABEL="}, {"-U", "UUID="}, {"-L", "LABEL="}} {
		if v, ok := strings.CutPrefix(strings.TrimSpace(device), o.option); ok {
			return o.tag + strings.Trim(v, "= \t\"'")
		}
	}
	return device
}

// udevLink returns the path under /dev/disk for a tag such as UUID=, or "" if the device is
// not a tag.
func (f filesystem) udevLink() string {
	tag, value, ok := strings.Cut(f.device, "=")
	subdir := map[string]string{"UUID": "by-uuid", "LABEL": "by-label", "PARTUUID": "by-partuuid", "PARTLABEL": "by-partlabel"}[tag]
	if !ok || subdir == "" {
		return ""
	}
	return filepath.Join("/dev/disk", subdir, value)
}

func (f filesystem) isBindMount() bool {
	for o := range strings.SplitSeq(f.options, ",") {
		if o == "bind" || o == "rbind" || o == "--bind" || o == "--rbind" {
			return true
		}
	}
	return f.fstype == "bind"
}

// isNetworkFS reports whether this is a network file system.
func (f filesystem) isNetworkFS() bool {
	switch strings.TrimPrefix(f.fstype, "fuse.") {
	case "nfs", "nfs4", "cifs", "smbfs", "smb3", "glusterfs", "ceph", "aznfs", "efs":
		return true
	}
	return false
}

// isVirtual reports whether the file system has no real device, so that the device parameter
// is only a name and not a path.
func (f filesystem) isVirtual() bool {
	switch f.fstype {
	case "tmpfs", "overlay", "overlayfs", "none", "proc", "sysfs", "zfs", "lustre":
		return true
	}
	return f.isNetworkFS()
}

// isShareable reports whether several nodes may mount the file system at the same time.
func (f filesystem) isShareable() bool {
	return f.fstype == "gfs2" || f.fstype == "ocfs2" || f.isVirtual() && f.fstype != "zfs" || f.isBindMount()
}

// disablesLocks reports whether the mount options make GFS2 assume that no other node has mounted it.
func (f filesystem) disablesLocks() bool {
	return f.fstype == "gfs2" && strings.Contains(f.options, "lockproto=lock_nolock")
}

// isReadOnly reports whether the mount options include ro.
func (f filesystem) isReadOnly() bool {
	return slices.Contains(strings.Split(f.options, ","), "ro")
}

func filesystemValidate(_ context.Context, c *Call) agents.ExitCode {
	f, err := c.parseFilesystem()
	if err != nil {
		return c.failFilesystem(err)
	}
	instances, _ := c.intParam("CRM_meta_clone_max", 1)
	if instances > 1 && !f.isShareable() && !f.isReadOnly() && !c.boolParam("force_clones", false) {
		return c.failNotConfigured(
			"a clone would mount %s on several nodes at once, which corrupts a file system of type %s",
			f.device, f.fstype)
	}
	if instances > 1 && f.disablesLocks() && !c.boolParam("force_clones", false) {
		return c.failNotConfigured(
			"a clone would mount %s on several nodes without locks, which corrupts it: remove lockproto=lock_nolock", f.device)
	}
	if f.isVirtual() && !f.isBindMount() || f.udevLink() != "" {
		return agents.OK // the mount command will report any problem with the device
	}
	if _, err := os.Stat(f.device); err != nil {
		return c.failNotInstalled("parameter device: %v", err)
	}
	return agents.OK
}

func filesystemStart(ctx context.Context, c *Call) agents.ExitCode {
	f, err := c.parseFilesystem()
	if err != nil {
		return c.failFilesystem(err)
	}
	list, err := readMounts()
	if err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	if _, mounted := mountAt(list, f.dir); mounted {
		c.claimDisk(f, list)
		return agents.OK
	}
	if hidden := mountsUnder(list, f.dir); len(hidden) > 0 {
		return c.fail(agents.GenericError, "%s is already mounted and would be hidden by a mount on %s; "+
			"add an ordering constraint that starts this resource first", hidden[0].dir, f.dir)
	}
	f.waitForDevice(ctx)
	if rc := filesystemValidate(ctx, c); rc != agents.OK {
		return rc
	}
	if err := os.MkdirAll(f.dir, 0o755); err != nil {
		return c.fail(agents.NotInstalled, "cannot create the mount point: %v", err)
	}
	if rc := c.runFsck(ctx, f); rc != agents.OK {
		return rc
	}
	if out, err := runCommand(ctx, "mount", f.mountArgs()...); err != nil {
		return c.fail(agents.GenericError, "mount %s on %s: %s", f.device, f.dir, errorText(out, err))
	}
	// Record the disk in the resource's state file. If the mount table cannot be read now, the next monitor will
	// record the disk.
	if list, err := readMounts(); err == nil {
		if _, mounted := mountAt(list, f.dir); !mounted {
			return c.fail(agents.GenericError,
				"the mount command succeeded but did not mount %s on %s; "+
					"remove options such as nofail and bg to see the error", f.device, f.dir)
		}
		c.claimDisk(f, list)
	}
	return agents.OK
}

// deviceWait is how many seconds to wait for a newly attached device to appear.
const deviceWait = "10"

// waitForDevice waits for udev to process new devices, but only if the device to be mounted does
// not exist yet.
func (f filesystem) waitForDevice(ctx context.Context) {
	file := f.udevLink()
	if file == "" {
		file = f.device
	}
	if _, err := os.Stat(file); err == nil || !strings.HasPrefix(file, "/dev/") {
		return
	}
	// Ignore errors: without udev, there is nothing to wait for.
	_, _ = runCommand(ctx, "udevadm", "settle", "--timeout="+deviceWait, "--exit-if-exists="+file)
}

func (f filesystem) mountArgs() []string {
	opts := f.options
	var args []string
	switch {
	case f.fstype == "bind":
		opts = strings.Trim("bind,"+opts, ",")
	case f.fstype != "" && f.fstype != "none":
		args = append(args, "-t", f.fstype)
	}
	var keep []string
	for o := range strings.SplitSeq(opts, ",") {
		if o = strings.TrimPrefix(strings.TrimPrefix(strings.TrimSpace(o), "-o "), "--"); o != "" {
			keep = append(keep, o)
		}
	}
	if len(keep) > 0 {
		args = append(args, "-o", strings.Join(keep, ","))
	}
	return append(args, "--", f.device, f.dir)
}

// runFsck runs fsck if run_fsck requests it. By default, it checks only file systems that
// have no journal.
func (c *Call) runFsck(ctx context.Context, f filesystem) agents.ExitCode {
	switch c.param("run_fsck", "auto") {
	case "no", "false", "0":
		return agents.OK
	case "auto", "":
		if f.fstype != "ext2" && f.fstype != "minix" {
			return agents.OK
		}
	}
	if f.isVirtual() || f.isBindMount() {
		return agents.OK
	}
	args := []string{"-a", f.device}
	if f.fstype != "" {
		args = append([]string{"-t", f.fstype}, args...)
	}
	out, err := runCommand(ctx, "fsck", args...)
	var exit *osexec.ExitError
	const uncorrected = 4 // fsck's lowest failure code; 1 and 2 mean that it corrected the errors
	if errors.As(err, &exit) && exit.ExitCode() < uncorrected {
		err = nil
	}
	if err != nil {
		return c.fail(agents.GenericError, "fsck of %s: %s", f.device, errorText(out, err))
	}
	return agents.OK
}

func runCommand(ctx context.Context, name string, args ...string) (string, error) {
	out, err := osexec.CommandContext(ctx, name, args...).CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// errorText returns a one-line description of a failed command. It uses the command's output, or
// the text of the error if there was no output.
func errorText(out string, err error) string {
	if out == "" {
		return err.Error()
	}
	return strings.ReplaceAll(out, "\n", "; ")
}
