// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fastpath

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/client"
	cibv1 "github.com/quorate/quorate/proto/cib/v1"
)

// sourceRoot is the root of the source tree.
const sourceRoot = "../../.."

// BenchmarkGroup measures the delivery of one message from a client to a client on each node.
func BenchmarkGroup(b *testing.B) {
	c := startCluster(b, "messagingd")
	direct, library := c.join(b, "direct", dialDirect), c.join(b, "library", dialLibrary)
	for _, load := range []struct{ size, messages int }{{64, 10_000}, {1024, 3000}, {65536, 100}} {
		b.Run(fmt.Sprint("size=", load.size), func(b *testing.B) {
			body := make([]byte, load.size)
			c.compare(b, load.messages, func(n int) { deliver(b, direct, body, n) }, func(n int) { deliver(b, library, body, n) })
		})
	}
}

// BenchmarkQuery measures queries of a small section, which one client makes one after another.
func BenchmarkQuery(b *testing.B) {
	c := startCluster(b, "messagingd", "cibd")
	socket := c.nodes[0].Socket("cibd")
	query := &cibv1.DoRequest{Op: string(cib.OpQuery), Section: "nodes"}
	library := cibv1.NewStoreClient(dialLibrary(b, socket))
	for deadline := time.Now().Add(startTimeout); ; time.Sleep(100 * time.Millisecond) {
		resp, err := library.Do(b.Context(), query)
		if err == nil && resp.GetRefusal() == nil {
			break
		}
		if time.Now().After(deadline) {
			b.Fatalf("cibd does not answer: %v, %v", resp, err)
		}
	}
	streamed := func(api cibv1.StoreClient) func(int) {
		stream, err := api.Queries(b.Context())
		must(b, err)
		return func(n int) {
			for range n {
				must(b, stream.Send(&cibv1.QueriesRequest{Query: query}))
				if resp, err := stream.Recv(); err != nil || resp.GetAnswer().GetRefusal() != nil {
					b.Fatal(resp, err)
				}
			}
		}
	}
	c.compare(b, 300, streamed(cibv1.NewStoreClient(dialDirect(b, socket))), streamed(library))
}

func dialDirect(b *testing.B, socket string) client.Conn {
	conn, err := ipc.DialDirect(socket)
	must(b, err)
	b.Cleanup(func() { _ = conn.Close() })
	return conn
}

func dialLibrary(b *testing.B, socket string) client.Conn {
	conn, err := ipc.Dial(socket)
	must(b, err)
	b.Cleanup(func() { _ = conn.Close() })
	return conn
}

// deliver sends n messages from the first member, and waits until every member has received them.
func deliver(b *testing.B, members []messaging.Group, body []byte, n int) {
	var all errgroup.Group
	all.Go(func() (err error) {
		for i := 0; i < n && err == nil; i++ {
			err = members[0].Multicast(b.Context(), body)
		}
		return err
	})
	for _, g := range members {
		all.Go(func() error {
			for left := n; left > 0; {
				ev, err := g.Next(b.Context())
				if err != nil {
					return err
				}
				if _, ok := ev.(*messaging.Message); ok {
					left--
				}
			}
			return nil
		})
	}
	must(b, all.Wait())
}

// A cluster consists of three nodes with real daemons on the loopback interface.
type cluster struct {
	nodes []paths.Tree
	pids  []int // the daemons, and this process, which holds the clients
}

const startTimeout = time.Minute

const corosyncConf = `totem {
	version: 2
	cluster_name: fastpath
	transport: udpu
}
quorum {
	provider: corosync_votequorum
}
nodelist {
`

func startCluster(b *testing.B, daemons ...string) *cluster {
	programs := b.TempDir()
	for _, name := range daemons {
		cmd := exec.CommandContext(b.Context(), "go", "build", "-o", programs, "./cmd/"+name)
		cmd.Dir = sourceRoot
		if out, err := cmd.CombinedOutput(); err != nil {
			b.Fatalf("%v: %v\n%s", cmd, err, out)
		}
	}
	conf := []byte(corosyncConf)
	for id := 1; id <= 3; id++ {
		conf = fmt.Appendf(conf, "node {\nname: node%[1]d\nnodeid: %[1]d\nring0_addr: 127.0.97.%[1]d\n}\n", id)
	}
	c := &cluster{pids: []int{os.Getpid()}}
	for id := 1; id <= 3; id++ {
		root := b.TempDir()
		write(b, filepath.Join(root, "etc/corosync/corosync.conf"), string(conf)+"}\n")
		write(b, filepath.Join(root, "etc/corosync/authkey"), strings.Repeat("0123456789abcdef", 16))
		for _, name := range daemons {
			cmd := exec.CommandContext(b.Context(), filepath.Join(programs, name))
			cmd.Env = []string{"QUORATE_ROOT=" + root, fmt.Sprint("QUORATE_NODE=node", id)} // no settings for the Go runtime
			cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
			must(b, cmd.Start())
			b.Cleanup(func() { _ = cmd.Wait() })
			c.pids = append(c.pids, cmd.Process.Pid)
		}
		c.nodes = append(c.nodes, paths.Tree{Root: root})
	}
	return c
}

// join joins a group on every node, and waits until the first member sees all the others.
func (c *cluster) join(b *testing.B, name string, dial func(*testing.B, string) client.Conn) (members []messaging.Group) {
	ctx, cancel := context.WithTimeout(b.Context(), startTimeout)
	defer cancel()
	for _, n := range c.nodes {
		bus := client.New(dial(b, n.Socket("messagingd")))
		g, err := bus.Join(ctx, name)
		for ; err != nil && ctx.Err() == nil; g, err = bus.Join(ctx, name) {
			time.Sleep(100 * time.Millisecond)
		}
		must(b, err)
		members = append(members, g)
	}
	for {
		ev, err := members[0].Next(ctx)
		must(b, err)
		if change, ok := ev.(*messaging.ConfigChange); ok && len(change.Members) == len(members) {
			return members
		}
	}
}

// compare runs n operations with each variant in every iteration, in alternating order. It reports the medians of the
// CPU time and the elapsed time of one operation, and the percentages that the direct variant saves.
func (c *cluster) compare(b *testing.B, n int, direct, library func(n int)) {
	var cpu, elapsed [2][]time.Duration
	variants, order := []func(int){direct, library}, []int{0, 1}
	for b.Loop() {
		for _, i := range order {
			used, start := cpuTime(b, c.pids), time.Now()
			variants[i](n)
			elapsed[i] = append(elapsed[i], time.Since(start))
			cpu[i] = append(cpu[i], cpuTime(b, c.pids)-used)
		}
		slices.Reverse(order)
	}
	median := func(samples []time.Duration) float64 {
		slices.Sort(samples)
		return float64(samples[len(samples)/2].Microseconds()) / float64(n)
	}
	b.ReportMetric(0, "ns/op")
	for name, samples := range map[string][2][]time.Duration{"cpu": cpu, "elapsed": elapsed} {
		b.ReportMetric(median(samples[0]), name+"-direct-µs")
		b.ReportMetric(median(samples[1]), name+"-library-µs")
		b.ReportMetric(100*(1-median(samples[0])/median(samples[1])), name+"-saved-%")
	}
}

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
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

func write(b *testing.B, path, text string) {
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		b.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		b.Fatal(err)
	}
}
