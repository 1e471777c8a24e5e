// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"regexp"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

func systemInfo() sensor {
	return sensor{state: stateFileFunc("pidfile", "SysInfo-%s"), dampen: "0s", prepare: func(c *Call) (measurement, error) {
		name := c.param("disk_unit", "G")
		unit, ok := parseSize("1"+name, 0)
		if !ok || unit == 0 {
			return nil, fmt.Errorf("parameter disk_unit: %q is not one of B, K, M, G, T or P", name)
		}
		least, ok := parseSize(c.param("min_disk_free", "0"), unit)
		if !ok {
			return nil, fmt.Errorf("parameter min_disk_free: %q is not a size such as 500M", c.param("min_disk_free", ""))
		}
		return func(context.Context) (map[string]string, error) {
			values, health := systemAttributes(), green
			for dir := range strings.FieldsSeq("/ " + c.param("disks", "")) {
				var fs unix.Statfs_t
				if err := unix.Statfs(dir, &fs); err != nil {
					c.log("%s: %v", dir, err) // the file system may be mounted on another node
					continue
				}
				free := float64(fs.Bavail) * float64(fs.Bsize)
				label := cmp.Or(strings.ReplaceAll(strings.TrimLeft(dir, "/"), "/", "_"), "root")
				values[label+"_free"] = fmt.Sprint(int64(free / unit))
				health = max(health, colorOf(false, least > 0 && free <= least))
			}
			values["#health_disk"] = health.String()
			return values, nil
		}, nil
	}}
}

// parseSize parses a size such as "512M" and returns it in bytes. A number without a suffix is multiplied by the
// second argument, which is the size of the default unit in bytes.
func parseSize(text string, unit float64) (float64, bool) {
	m := regexp.MustCompile(`^([\d.]+) ?(?:([BKMGTP])I?B?)?$`).FindStringSubmatch(strings.ToUpper(text))
	if m == nil {
		return 0, false
	}
	if m[2] != "" {
		unit = math.Pow(1024, float64(strings.Index("BKMGTP", m[2])))
	}
	n, err := strconv.ParseFloat(m[1], 64)
	return n * unit, err == nil
}

// memoryStep is the granularity of memory attributes in MiB. Values are rounded up to a
// multiple of it, so that the attributes do not change with every monitor action.
const memoryStep = 50

// systemAttributes returns the system information attributes, omitting those that are
// unavailable.
func systemAttributes() map[string]string {
	values := map[string]string{}
	var u unix.Utsname
	if unix.Uname(&u) == nil {
		values["arch"], values["os"] = unix.ByteSliceToString(u.Machine[:]), "Linux-"+unix.ByteSliceToString(u.Release[:])
	}
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return values
	}
	if load, err := proc.LoadAvg(); err == nil {
		values["cpu_load"] = fmt.Sprintf("%.2f", load.Load15)
	}
	if cpus, err := proc.CPUInfo(); err == nil && len(cpus) > 0 {
		last := cpus[len(cpus)-1]
		values["cpu_info"], values["cpu_cores"] = last.ModelName, strconv.Itoa(len(cpus))
		if last.BogoMips > 0 {
			values["cpu_speed"] = fmt.Sprintf("%.2f", last.BogoMips)
		}
	}
	memory, _ := proc.Meminfo() // after an error, all fields are nil
	for name, size := range map[string]*uint64{
		"ram_total": memory.MemTotalBytes, "ram_free": memory.MemAvailableBytes, "free_swap": memory.SwapFreeBytes,
	} {
		if size != nil {
			values[name] = fmt.Sprint(int64(math.Ceil(float64(*size)/(memoryStep<<20))) * memoryStep)
		}
	}
	maps.DeleteFunc(values, func(_, v string) bool { return v == "" })
	return values
}

// readText returns the beginning of a regular file, or "" if it cannot be read. It does
// not block if the file has been replaced by a FIFO.
func readText(path string) string {
	const limit = 4 << 20
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return ""
	}
	defer f.Close()
	if st, err := f.Stat(); err != nil || !st.Mode().IsRegular() {
		return ""
	}
	text, _ := io.ReadAll(io.LimitReader(f, limit))
	return strings.TrimSpace(string(text))
}
