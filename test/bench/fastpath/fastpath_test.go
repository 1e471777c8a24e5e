// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fastpath

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// sourceRoot is the root of the source tree.
const sourceRoot = "../../.."

// lightClientCommit is a commit that still has the hand-written gRPC client.
const lightClientCommit = "4fa336c"

// BenchmarkClient measures a whole run of crm_attribute against a one-node cluster. The
// CPU time is the sum for the tool, cibd and messagingd.
func BenchmarkClient(b *testing.B) {
	old := checkOut(b, lightClientCommit)
	overlay := map[string]string{
		"internal/ipc/direct_client.go": readWithReplacements(b, old, "internal/ipc/direct_client.go",
			"c.invokeAlone(ctx, method, req, reply, opts)", "errNotTaken"),
	}
	ours := build(b, old, "crm_attribute", nil, "build", "./cmd/quick")
	library := build(b, old, "crm_attribute", overlay, "build", "./cmd/quick")
	root, daemons := startNode(b, ours)

	for _, c := range []struct{ name, args string }{
		{"query", "--name maintenance-mode --query"},
		{"transient", "--node node1 --lifetime reboot --name load --update VALUE"},
		{"permanent", "--node node1 --lifetime forever --name site --update VALUE"},
	} {
		b.Run(c.name, func(b *testing.B) {
			value := 0
			compareCPUTime(b, ours, library, func(tool string) float64 {
				value++
				args := strings.ReplaceAll(c.args, "VALUE", strconv.Itoa(value))
				cmd := command(root, tool, strings.Fields(args)...)
				before := cpuTime(b, daemons)
				output(b, cmd)
				used := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
				return float64((used + cpuTime(b, daemons) - before).Microseconds())
			})
		})
	}
}

// BenchmarkCodec measures the cost of delivering one ordered message from a client to the
// clients on three nodes. It does so by running BenchmarkClients from package
// messaging/node. That benchmark runs all the nodes and clients in one process.
func BenchmarkCodec(b *testing.B) {
	overlay := map[string]string{
		"messaging/server/wire/fast.go": readWithReplacements(b, sourceRoot, "messaging/server/wire/fast.go",
			") AppendFrame(", ") unusedAppend(", ") ParseFrame(", ") unusedParse("),
		"messaging/server/wire/protobuf.go": read(b, "testdata/protobuf.go"),
	}
	ours := build(b, sourceRoot, "node.test", nil, "test", "-c", "-vet=off", "./messaging/node")
	library := build(b, sourceRoot, "node.test", overlay, "test", "-c", "-vet=off", "./messaging/node")
	metric := regexp.MustCompile(`([0-9.]+) cpu-µs/msg`)

	for _, c := range []struct{ size, messages int }{{64, 200_000}, {1024, 50_000}, {65536, 2000}} {
		b.Run(fmt.Sprintf("size=%d", c.size), func(b *testing.B) {
			compareCPUTime(b, ours, library, func(program string) float64 {
				out := output(b, exec.CommandContext(b.Context(), program, "-test.run=^$",
					fmt.Sprintf("-test.bench=^BenchmarkClients$/senders=1/size=%d$", c.size),
					fmt.Sprintf("-test.benchtime=%dx", c.messages)))
				match := metric.FindStringSubmatch(out)
				if match == nil {
					b.Fatalf("no CPU time in the output:\n%s", out)
				}
				used, err := strconv.ParseFloat(match[1], 64)
				if err != nil {
					b.Fatal(err)
				}
				return used
			})
		})
	}
}

// compareCPUTime measures both programs in each iteration and reports the medians.
// The programs take turns running first. The measure argument returns the CPU time of one
// operation in microseconds.
func compareCPUTime(b *testing.B, ours, library string, measure func(program string) float64) {
	order := []string{ours, library}
	samples := map[string][]float64{}
	for b.Loop() {
		for _, program := range order {
			samples[program] = append(samples[program], measure(program))
		}
		slices.Reverse(order)
	}
	median := func(program string) float64 {
		slices.Sort(samples[program])
		return samples[program][len(samples[program])/2]
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(ours), "ours-cpu-µs")
	b.ReportMetric(median(library), "library-cpu-µs")
	b.ReportMetric(100*(1-median(ours)/median(library)), "saved-%")
}

// checkOut extracts a commit into a temporary directory and returns the directory.
func checkOut(b *testing.B, commit string) string {
	tree, archive := b.TempDir(), filepath.Join(b.TempDir(), "tree.tar")
	if exec.CommandContext(b.Context(), "git", "-C", sourceRoot, "archive", "-o", archive, commit).Run() != nil {
		b.Skipf("this benchmark needs a git clone that contains commit %s", commit)
	}
	output(b, exec.CommandContext(b.Context(), "tar", "-xf", archive, "-C", tree))
	return tree
}

// readWithReplacements returns the text of a source file with the given replacements
// applied. The replacements are pairs of old and new text.
func readWithReplacements(b *testing.B, tree, path string, pairs ...string) string {
	text := read(b, filepath.Join(tree, path))
	for pair := range slices.Chunk(pairs, 2) {
		if !strings.Contains(text, pair[0]) {
			b.Fatalf("%s no longer contains %q: update the benchmark", path, pair[0])
		}
		text = strings.ReplaceAll(text, pair[0], pair[1])
	}
	return text
}

// build compiles a program and returns its path. The overlay map replaces source files for this
// build only: each key is a file's path, and its value is the replacement text.
func build(b *testing.B, tree, name string, overlay map[string]string, verb string, args ...string) string {
	dir := b.TempDir()
	replace := map[string]string{}
	for path, text := range overlay {
		replace[path] = filepath.Join(dir, filepath.Base(path))
		write(b, replace[path], text)
	}
	spec, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		b.Fatal(err)
	}
	specPath, program := filepath.Join(dir, "overlay.json"), filepath.Join(dir, name)
	write(b, specPath, string(spec))
	args = append([]string{verb, "-overlay", specPath, "-ldflags", "-s -w", "-o", program}, args...)
	cmd := exec.CommandContext(b.Context(), "go", args...)
	cmd.Dir = tree
	output(b, cmd)
	return program
}

const corosyncConf = `totem {
	version: 2
	cluster_name: fastpath
	transport: udpu
}
nodelist {
	node {
		name: node1
		nodeid: 1
		ring0_addr: 127.0.97.1
	}
}
quorum {
	provider: corosync_votequorum
}
`

// startNode starts messagingd and cibd in a temporary root directory, and waits until the
// given crm_attribute program can write to the CIB. It returns the root directory and the
// daemons' PIDs.
func startNode(b *testing.B, tool string) (root string, pids []int) {
	root = b.TempDir()
	write(b, filepath.Join(root, "etc/corosync/corosync.conf"), corosyncConf)
	write(b, filepath.Join(root, "etc/corosync/authkey"), strings.Repeat("0123456789abcdef", 16))
	var log strings.Builder
	for _, name := range []string{"messagingd", "cibd"} {
		cmd := command(root, build(b, sourceRoot, name, nil, "build", "./cmd/"+name))
		cmd.Env = append(cmd.Env, "QUORATE_NODE=node1")
		cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		if name == "messagingd" {
			cmd.Stderr = &log
		}
		if err := cmd.Start(); err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
			if b.Failed() && name == "messagingd" {
				b.Log(log.String())
			}
		})
		pids = append(pids, cmd.Process.Pid)
	}
	deadline := time.Now().Add(30 * time.Second)
	for {
		out, err := command(root, tool, "--name", "maintenance-mode", "--update", "false").CombinedOutput()
		if err == nil {
			break
		}
		if time.Now().After(deadline) {
			b.Fatalf("the node did not start: %v\n%s", err, out)
		}
		time.Sleep(100 * time.Millisecond)
	}
	cibadmin := filepath.Join(filepath.Dir(tool), "cibadmin")
	if err := os.Symlink(tool, cibadmin); err != nil {
		b.Fatal(err)
	}
	output(b, command(root, cibadmin, "--create", "--scope", "nodes", "--xml-text", `<node id="1" uname="node1"/>`))
	return root, pids
}

// command returns a command that runs a program with QUORATE_ROOT set to the given directory. The program gets no
// other environment variables, so the caller's Go runtime settings do not affect it.
func command(root, program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...) //nolint:noctx // tools exit by themselves; startNode kills daemons
	cmd.Env = []string{"QUORATE_ROOT=" + root}
	return cmd
}

// cpuTime returns the total CPU time that the processes have used.
func cpuTime(b *testing.B, pids []int) (total time.Duration) {
	for _, pid := range pids {
		var ts unix.Timespec
		clock := int32(^pid<<3 | 2) // the ID that clock_getcpuclockid(3) returns
		if err := unix.ClockGettime(clock, &ts); err != nil {
			b.Fatal(err)
		}
		total += time.Duration(ts.Nano())
	}
	return total
}

func output(b *testing.B, cmd *exec.Cmd) string {
	out, err := cmd.CombinedOutput()
	if err != nil {
		b.Fatalf("%v: %v\n%s", cmd, err, out)
	}
	return string(out)
}

func read(b *testing.B, path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		b.Fatal(err)
	}
	return string(text)
}

func write(b *testing.B, path, text string) {
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		b.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		b.Fatal(err)
	}
}
