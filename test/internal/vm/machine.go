// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vm

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/quorate/quorate/test/internal/vm/wire"
)

// QEMU inherits one socket for each of these connections. The first has the file descriptor 3.
const (
	monitorSocket = iota
	commandSocket
	powerSocket
	networkSocket
	socketCount
)

// hardware holds the arguments of QEMU that are the same for all guests. With -no-reboot, a reset ends QEMU.
var hardware = strings.Fields(`-accel tcg -cpu Westmere -m 768 -nodefaults -display none -no-reboot -serial stdio
	-device i6300esb -action watchdog=reset -device virtio-rng-pci -device virtio-serial-pci
	-chardev socket,id=monitor,fd=3 -mon chardev=monitor,mode=control
	-chardev socket,id=command,fd=4 -device virtserialport,chardev=command,name=` + wire.CommandPort + `
	-chardev socket,id=power,fd=5 -device virtserialport,chardev=power,name=` + wire.PowerPort + `
	-netdev socket,id=network,fd=6
	-device virtio-blk-pci,drive=root
	-device virtio-blk-pci,drive=local,serial=local
	-device virtio-blk-pci,drive=shared,serial=shared,share-rw=on
	-device virtio-blk-pci,drive=layer
	-device virtio-blk-pci,drive=spare,serial=spare,share-rw=on`)

// kernelOptions turns off the protections and self-tests that are slow under emulation, and gives services
// more time to start.
const kernelOptions = "root=/dev/vda rootfstype=ext4 rw console=ttyS0 loglevel=5 systemd.show_status=0 net.ifnames=0 " +
	"mitigations=off tsc=reliable no_timer_check cryptomgr.notests norandmaps init_on_alloc=0 audit=0 apparmor=0 selinux=0 " +
	"nowatchdog systemd.default_timeout_start_sec=300 systemd.unit=multi-user.target"

var errDown = errors.New("the guest went down")

// A machine is one QEMU process. It lasts from power-on until the next power cut or reset.
type machine struct {
	kill    context.CancelFunc
	exited  chan struct{} // closed when the process has ended
	ready   chan struct{} // closed when QEMU's monitor accepts commands
	sockets [socketCount]net.Conn
	frames  chan []byte       // Ethernet frames on their way to the guest
	replies chan monitorReply // QEMU's answers to control
	lastID  atomic.Int64
	waiting sync.Map // maps the ID of each running command to a chan wire.Result
}

func (n *Node) qemuArguments() []string {
	path := n.lab.snapshot.path
	// cache=unsafe omits only the host's fsync. What a guest has flushed still survives the end of QEMU.
	drive := func(id, file, format string) string {
		return fmt.Sprintf("if=none,cache=unsafe,id=%s,file=%s,format=%s", id, strings.ReplaceAll(file, ",", ",,"), format)
	}
	return slices.Concat(hardware, []string{
		"-name", n.Name,
		"-kernel", path("image", "kernel"),
		"-initrd", path("image", "initrd"),
		"-append", kernelOptions + " systemd.hostname=" + n.Name,
		"-device", fmt.Sprintf("virtio-net-pci,netdev=network,romfile=,mac=52:54:00:00:00:%02x", n.number),
		"-drive", drive("root", n.path("root.qcow2"), "qcow2"),
		"-drive", drive("local", n.path("local"), "raw"),
		"-drive", drive("shared", path("running", "shared"), "raw"),
		"-drive", drive("spare", path("running", "spare"), "raw"),
		"-drive", drive("layer", path("layer.tar"), "raw") + ",readonly=on",
	})
}

func startMachine(n *Node, args []string) (*machine, error) {
	console, err := os.OpenFile(n.path("console"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	defer console.Close()
	ctx, kill := context.WithCancel(context.Background())
	m := &machine{
		kill:    kill,
		exited:  make(chan struct{}),
		ready:   make(chan struct{}),
		frames:  make(chan []byte, queueLength),
		replies: make(chan monitorReply, 1),
	}
	cmd := exec.CommandContext(ctx, qemu, append(n.qemuArguments(), args...)...)
	cmd.Stdout, cmd.Stderr = console, console
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	for i := 0; i < socketCount && err == nil; i++ {
		var theirs *os.File
		m.sockets[i], theirs, err = socketPair()
		defer theirs.Close()
		cmd.ExtraFiles = append(cmd.ExtraFiles, theirs)
	}
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		m.release()
		return nil, err
	}
	l := n.lab
	l.workers.Go(func() {
		m.readMonitor(func(cause Cause) { l.record(n, cause) })
		_ = cmd.Wait() // QEMU is usually killed, and its messages are in the console file
		m.release()
	})
	l.workers.Go(m.readResults)
	l.workers.Go(func() { l.servePowerSwitch(m.sockets[powerSocket]) })
	l.workers.Go(func() { l.forwardFrames(n, m.sockets[networkSocket]) })
	l.workers.Go(func() { m.deliverFrames(m.sockets[networkSocket]) })
	return m, nil
}

func socketPair() (ours net.Conn, theirs *os.File, err error) {
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, fmt.Errorf("create a socket pair: %w", err)
	}
	f := os.NewFile(uintptr(fds[0]), "socket")
	defer f.Close()
	ours, err = net.FileConn(f)
	return ours, os.NewFile(uintptr(fds[1]), "socket"), err
}

func (m *machine) release() {
	m.kill()
	for _, s := range m.sockets {
		if s != nil {
			s.Close()
		}
	}
	close(m.exited)
}

func (m *machine) hasExited() bool {
	select {
	case <-m.exited:
		return true
	default:
		return false
	}
}

func (m *machine) run(ctx context.Context, timeout time.Duration, script string) (wire.Result, error) {
	// Give the guest time to report its own timeout, because that report includes the script's output.
	const grace = 20 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout+grace)
	defer cancel()
	command, result := wire.Command{ID: m.lastID.Add(1), Script: script, Timeout: timeout}, make(chan wire.Result, 1)
	m.waiting.Store(command.ID, result)
	defer m.waiting.Delete(command.ID)
	socket := m.sockets[commandSocket]
	if err := errors.Join(socket.SetWriteDeadline(time.Now().Add(timeout)), json.NewEncoder(socket).Encode(command)); err != nil {
		return wire.Result{}, err
	}
	return receive(ctx, m, result)
}

// receive waits for a value from c. It fails if the machine or the context ends first.
func receive[T any](ctx context.Context, m *machine, c <-chan T) (value T, err error) {
	select {
	case value = <-c:
	case <-m.exited:
		err = errDown
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	return value, err
}

func (m *machine) readResults() {
	for results := json.NewDecoder(m.sockets[commandSocket]); ; {
		var r wire.Result
		if results.Decode(&r) != nil {
			return
		}
		if waiter, ok := m.waiting.LoadAndDelete(r.ID); ok {
			waiter.(chan wire.Result) <- r
		}
	}
}
