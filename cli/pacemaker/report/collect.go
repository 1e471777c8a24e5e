// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package report

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/cibsource"
)

const (
	// maxFile is the maximum size of one file in the report. If a log is longer, only its
	// end is kept.
	maxFile = 64 << 20
	// sourceTimeout limits the time to collect from one source.
	sourceTimeout = 30 * time.Second
)

// A request specifies what to collect on a node.
type request struct {
	span    span
	secrets []string // patterns for the names of secret values
	logs    []string // additional log files
	search  bool     // search for log files
	quick   bool     // omit the current status and the logs of other programs
	// fast stores this node's scheduler inputs with gzip, which takes a tenth of the time of bzip2. Other nodes are not
	// asked to do so, because they may run an older release.
	fast bool
}

// A collector writes one node's data to an archive.
type collector struct {
	request
	io   *cli.IO
	to   *tar.Writer
	mask *mask
	now  time.Time
	err  error // the first error from writing the archive
}

// collect writes the archive of this node.
func collect(ctx context.Context, sys *cli.IO, req request, now time.Time, to io.Writer) error {
	c := &collector{request: req, io: sys, to: tar.NewWriter(to), now: now}
	live := c.configuration(ctx)
	var err error
	if c.mask, err = newMask(req.secrets, sys.Paths, live); err != nil {
		return err
	}
	if !c.quick {
		c.addStatus(ctx, live)
	}
	c.addChanges(live)
	c.addFiles(ctx, live)
	c.addJournal(ctx)
	return errors.Join(c.err, c.to.Close())
}

// configuration returns the current CIB, or nil if the cluster is not running on this node.
func (c *collector) configuration(ctx context.Context) *etree.Element {
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	store, err := cibsource.Open(cibsource.Real(c.io))
	if err != nil {
		return nil
	}
	defer func() { _ = store.Close() }()
	root, err := cibio.Read(ctx, store)
	if err != nil {
		return nil
	}
	return root
}

// addMasked masks the secrets in a text and adds it to the archive.
func (c *collector) addMasked(name string, text []byte, changed time.Time) {
	if len(text) > maxFile {
		text = append([]byte("(the beginning of this file was omitted)\n"), text[len(text)-maxFile:]...)
	}
	c.addRaw(name, c.mask.maskText(text), changed)
}

func (c *collector) addRaw(name string, data []byte, changed time.Time) {
	if c.err != nil || len(data) == 0 {
		return
	}
	c.err = c.to.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(data)), ModTime: changed, Format: tar.FormatPAX})
	if c.err == nil {
		_, c.err = c.to.Write(data)
	}
}

// addCommandOutput adds the output of a command to the archive.
func (c *collector) addCommandOutput(ctx context.Context, name string, argv ...string) {
	out, err := runProgram(ctx, argv[0], argv...)
	if err != nil {
		out = fmt.Appendf(out, "\n%s: %v\n", strings.Join(argv, " "), err)
	}
	c.addMasked(name, out, c.now)
}

// addToolOutput adds the output of one of our own tools to the archive.
func (c *collector) addToolOutput(ctx context.Context, name string, argv ...string) {
	out, err := runBuiltinTool(ctx, argv...)
	if err != nil {
		out = fmt.Appendf(out, "\n%s: %v\n", strings.Join(argv, " "), err)
	}
	c.addMasked(name, out, c.now)
}

// runBuiltinTool runs one of the tools built into this program and returns the tool's output.
func runBuiltinTool(ctx context.Context, argv ...string) ([]byte, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return runProgram(ctx, self, append([]string{"quorate"}, argv...)...)
}

// runProgram runs a program and returns its combined output. The list argv starts with the program's
// name.
func runProgram(ctx context.Context, program string, argv ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, program) //nolint:gosec // the programs come from a fixed list
	cmd.Args, cmd.WaitDelay = argv, time.Second
	return cmd.CombinedOutput()
}

// addStatus adds the current status of the daemons and the machine.
func (c *collector) addStatus(ctx context.Context, live *etree.Element) {
	if live != nil {
		c.addRaw("RUNNING", []byte("\n"), c.now)
		c.addToolOutput(ctx, "crm_mon.txt", "crm_mon", "-1rfA")
		c.addToolOutput(ctx, "members.txt", "crm_node", "-p")
		c.addToolOutput(ctx, "fencing.txt", "stonith_admin", "--history", "*")
		c.addToolOutput(ctx, "crm_verify.txt", "crm_verify", "-LV")
	} else {
		c.addRaw("STOPPED", []byte("\n"), c.now)
	}
	c.addToolOutput(ctx, "quorum.txt", "corosync-quorumtool", "-s")
	c.addToolOutput(ctx, "links.txt", "corosync-cfgtool", "-s")
	c.addToolOutput(ctx, "cmap.txt", "corosync-cmapctl")
	c.addToolOutput(ctx, "stats.txt", "corosync-cmapctl", "-m", "stats")
	c.addToolOutput(ctx, "doctor.txt", "doctor")
	c.addToolOutput(ctx, "changes.txt", "cib", "log", "-n", "200")
	c.addCommandOutput(ctx, "sysinfo.txt", "sh", "-c", "uname -a; cat /etc/os-release; "+
		"systemctl --version; nproc; head -5 /proc/meminfo; dpkg -l 'quorate*' 'corosync*' 'pacemaker*' 'resource-agents*' "+
		"'fence-agents*' 'crmsh*' 'pcs*' 2>/dev/null || rpm -qa 2>/dev/null | "+
		"grep -E 'quorate|corosync|pacemaker|resource-agents|fence-agents|crmsh|pcs'")
	c.addCommandOutput(ctx, "sysstats.txt", "sh", "-c", "uptime; df -h; df -i; cat /proc/meminfo; "+
		"ps -eo pid,ni,rtprio,pcpu,rss,etime,args --sort=-pcpu | head -60; ip addr; ip route; ip -s link")
	c.addCommandOutput(ctx, "permissions.txt", "ls", "-ldn", c.io.Paths.RunDir(),
		c.io.Paths.StateDir(), c.io.Paths.PacemakerDir(), c.io.Paths.CIBDir(),
		c.io.Paths.PengineDir(), c.io.Paths.CorosyncConf(), c.io.Paths.Authkey())
	c.addMetrics(ctx)
}

// addFiles adds the configuration files to the archive. It also adds the state
// files that were written during the report's time range.
func (c *collector) addFiles(ctx context.Context, live *etree.Element) {
	p := c.io.Paths
	if live != nil {
		c.addRaw("cib.xml", c.mask.maskXML(document.Format(live)), c.now)
	} else {
		c.addFile("cib.xml", filepath.Join(p.CIBDir(), "cib.xml"))
	}
	c.addFile("corosync.conf", p.CorosyncConf())
	c.addFile("default-quorate", p.Abs("/etc/default/quorate"))
	for _, group := range []struct{ to, pattern string }{
		{"cib", filepath.Join(p.CIBDir(), "cib-*.raw")},
		{"cib", filepath.Join(p.CIBDir(), "changes-*.log")},
		{"cib", filepath.Join(p.CIBDir(), "cib.xml.broken*")},
		{"pengine", filepath.Join(p.PengineDir(), "pe-*")},
		{"blackbox", filepath.Join(p.StateDir(), "fdata*")},
	} {
		found, _ := filepath.Glob(group.pattern) // fails only for a bad pattern
		// Masking a scheduler input means compressing it again, so read as many files at once as there are processors.
		for batch := range slices.Chunk(found, runtime.GOMAXPROCS(0)) {
			if c.err = cmp.Or(c.err, ctx.Err()); c.err != nil {
				return
			}
			files := make([]maskedFile, len(batch))
			var readers sync.WaitGroup
			for i, path := range batch {
				readers.Go(func() { files[i] = c.readMasked(group.to+"/"+filepath.Base(path), path, c.span.from) })
			}
			readers.Wait()
			for _, f := range files {
				c.addRaw(f.name, f.data, f.changed)
			}
		}
	}
}

func (c *collector) addFile(name, path string) {
	f := c.readMasked(name, path, time.Time{})
	c.addRaw(f.name, f.data, f.changed)
}

// A maskedFile is a file that is ready to be added to the archive.
type maskedFile struct {
	name    string
	data    []byte
	changed time.Time
}

// readMasked reads a file and masks its secrets. The result has no data if the file does not exist or was last modified
// before since. If the file cannot be read, the result holds the reason, under a name that ends in ".missing".
func (c *collector) readMasked(name, path string, since time.Time) maskedFile {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && (!info.Mode().IsRegular() || info.ModTime().Before(since)) {
		return maskedFile{}
	}
	var data []byte
	if err == nil {
		data, err = readEnd(path, maxFile)
	}
	if err == nil && filepath.Ext(path) == ".bz2" {
		if data, err = c.mask.maskCompressed(data, c.fast); err == nil && c.fast {
			name = strings.TrimSuffix(name, ".bz2") + ".gz"
		}
	} else if err == nil && (name == "cib.xml" || strings.HasPrefix(name, "cib/") || strings.HasPrefix(name, "pengine/")) {
		data = c.mask.maskXML(data)
	} else if err == nil {
		data = c.mask.maskText(data)
	}
	if err != nil {
		return maskedFile{name: name + ".missing", data: c.mask.maskText([]byte(err.Error() + "\n")), changed: c.now}
	}
	return maskedFile{name: name, data: data, changed: info.ModTime()}
}

// readEnd returns at most the last n bytes of a file.
func readEnd(path string, n int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.Size() > n {
		if _, err := f.Seek(-n, io.SeekEnd); err != nil {
			return nil, err
		}
	}
	return io.ReadAll(io.LimitReader(f, n))
}
