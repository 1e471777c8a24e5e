// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hub

import (
	"bytes"
	"container/heap"
	"errors"
	"fmt"
	"net"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

const (
	maxFrame   = 64 << 10
	maxPending = 1 << 16 // limit on delayed frames; further ones are dropped
	maxKept    = 1 << 15 // number of frames to capture
	priority   = -20     // nice value, so that load does not delay the switch
)

// A Hub is a switch that injects faults.
type Hub struct {
	began time.Time
	wake  chan struct{}
	quit  int // an eventfd; the readers exit when it is readable
	done  sync.WaitGroup

	mu      sync.Mutex
	closed  bool         // guarded by mu
	model   *Model       // guarded by mu
	sockets []*socket    // indexed by port; guarded by mu
	pending deliveries   // guarded by mu
	count   uint64       // number of frames ever added to pending; guarded by mu
	kept    []Frame      // ring buffer of captured frames; guarded by mu
	next    int          // next index to overwrite in kept; guarded by mu
	stats   map[Fate]int // guarded by mu
}

type socket struct {
	fd    int
	macs  []net.HardwareAddr
	group int
}

// A Frame is a captured Ethernet frame, together with what happened to it on its way to
// one port.
type Frame struct {
	At   time.Duration
	Pair Pair
	Fate Fate
	Data []byte
}

// New returns a hub whose random faults are determined by seed.
func New(seed uint64) (*Hub, error) {
	quit, err := unix.Eventfd(0, unix.EFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("hub: %w", err)
	}
	h := &Hub{began: time.Now(), model: NewModel(seed), wake: make(chan struct{}, 1), quit: quit, stats: map[Fate]int{}}
	h.done.Go(h.deliverDue)
	return h, nil
}

// Now returns the current time on the model's clock.
func (h *Hub) Now() time.Duration { return time.Since(h.began) }

// Plug creates a TAP device in a network namespace, connects the device to a new switch port, and
// returns the port. The port receives the frames that are addressed to the given MAC address. The
// group number works like a VLAN ID: only ports in the same group can reach each other.
func (h *Hub) Plug(ns netns.NsHandle, name string, group int, mac net.HardwareAddr) (Port, error) {
	fd, err := openTAP(ns, name)
	if err != nil {
		return 0, fmt.Errorf("hub: device %s: %w", name, err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	p := Port(len(h.sockets))
	h.sockets = append(h.sockets, &socket{fd: fd, macs: []net.HardwareAddr{mac}, group: group})
	h.done.Go(func() { h.read(p, fd) })
	return p, nil
}

// Alias adds another MAC address to port p, so that p also receives the frames for that address.
// Tests use it to impersonate a machine.
func (h *Hub) Alias(p Port, mac net.HardwareAddr) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sockets[p].macs = append(h.sockets[p].macs, mac)
}

// openTAP creates a TAP device in ns. A device belongs to the namespace of the thread
// that opens it, so openTAP uses a dedicated thread that exits afterwards.
func openTAP(ns netns.NsHandle, name string) (int, error) {
	type result struct {
		fd  int
		err error
	}
	done := make(chan result)
	go func() {
		runtime.LockOSThread()
		fd, err := tapHere(ns, name)
		done <- result{fd, err}
	}()
	r := <-done
	return r.fd, r.err
}

func tapHere(ns netns.NsHandle, name string) (int, error) {
	if err := netns.Set(ns); err != nil {
		return 0, err
	}
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return 0, err
	}
	req, err := unix.NewIfreq(name)
	if err == nil {
		req.SetUint16(unix.IFF_TAP | unix.IFF_NO_PI)
		err = unix.IoctlIfreq(fd, unix.TUNSETIFF, req)
	}
	if err != nil {
		return 0, errors.Join(err, unix.Close(fd))
	}
	return fd, nil
}

// Set replaces the faults that affect frames from one port to another.
func (h *Hub) Set(p Pair, f Faults) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.model.Set(p, f)
}

// Change modifies the faults that affect frames from one port to another.
func (h *Hub) Change(p Pair, change func(*Faults)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f := h.model.Faults(p)
	change(&f)
	h.model.Set(p, f)
}

// Close stops the hub and removes its devices.
func (h *Hub) Close() error {
	h.mu.Lock()
	if h.closed {
		h.mu.Unlock()
		return nil
	}
	h.closed = true
	h.mu.Unlock()
	_, err := unix.Write(h.quit, []byte{1, 0, 0, 0, 0, 0, 0, 0})
	h.kick()
	h.done.Wait()
	for _, s := range h.sockets {
		err = errors.Join(err, unix.Close(s.fd))
	}
	return errors.Join(err, unix.Close(h.quit))
}

// read forwards the frames that a device sends. It runs on a dedicated high-priority
// thread.
func (h *Hub) read(p Port, fd int) {
	runtime.LockOSThread()
	_ = unix.Setpriority(unix.PRIO_PROCESS, unix.Gettid(), priority)
	buf := make([]byte, maxFrame)
	fds := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}, {Fd: int32(h.quit), Events: unix.POLLIN}}
	for {
		if _, err := unix.Poll(fds, -1); err != nil && !errors.Is(err, unix.EINTR) {
			return
		}
		if fds[1].Revents != 0 || fds[0].Revents&(unix.POLLERR|unix.POLLNVAL) != 0 {
			return
		}
		for {
			n, err := unix.Read(fd, buf)
			if err != nil || n < etherHeader {
				break
			}
			h.forward(p, slices.Clone(buf[:n]))
		}
	}
}

// Inject sends a frame as if it came from a port.
func (h *Hub) Inject(from Port, frame []byte) { h.forward(from, slices.Clone(frame)) }

// Deliver writes a frame directly to a port's device, without applying faults or capturing
// the frame. Flood tests use this method to avoid slowing down the switch.
func (h *Hub) Deliver(to Port, frame []byte) error {
	h.mu.Lock()
	fd := h.sockets[to].fd
	h.mu.Unlock()
	if _, err := unix.Write(fd, frame); err != nil {
		return fmt.Errorf("hub: deliver: %w", err)
	}
	return nil
}

func (h *Hub) forward(from Port, frame []byte) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := h.Now()
	for i, s := range h.sockets {
		to := Port(i)
		if to == from || s.group != h.sockets[from].group || !s.accepts(frame) {
			continue
		}
		out, outcome := h.model.Step(now, Pair{from, to}, frame)
		h.capture(Frame{At: now, Pair: Pair{from, to}, Fate: outcome, Data: frame})
		for _, d := range out {
			h.pass(now, d)
		}
	}
}

func (s *socket) accepts(frame []byte) bool {
	if frame[0]&1 != 0 { // broadcast or multicast
		return true
	}
	return slices.ContainsFunc(s.macs, func(m net.HardwareAddr) bool { return bytes.Equal(m, frame[:6]) })
}

func (h *Hub) pass(now time.Duration, d Delivery) {
	if d.At <= now {
		_, _ = unix.Write(h.sockets[d.To].fd, d.Frame) // the frame is lost if the device is down
		return
	}
	if len(h.pending) >= maxPending {
		h.stats[QueueFull]++
		return
	}
	h.count++
	heap.Push(&h.pending, due{d, h.count})
	if h.pending[0].order == h.count {
		h.kick()
	}
}

func (h *Hub) kick() {
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

// deliverDue delivers delayed frames when they are due.
func (h *Hub) deliverDue() {
	runtime.LockOSThread()
	_ = unix.Setpriority(unix.PRIO_PROCESS, unix.Gettid(), priority)
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		wait, closed := h.flush()
		if closed {
			return
		}
		timer.Reset(wait)
		select {
		case <-timer.C:
		case <-h.wake:
		}
	}
}

func (h *Hub) flush() (wait time.Duration, closed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := h.Now()
	for len(h.pending) > 0 && h.pending[0].At <= now {
		d := heap.Pop(&h.pending).(due)
		_, _ = unix.Write(h.sockets[d.To].fd, d.Frame)
	}
	if len(h.pending) == 0 {
		return time.Hour, h.closed
	}
	return h.pending[0].At - now, h.closed
}

type due struct {
	Delivery
	order uint64
}

// deliveries is a heap ordered by due time, then by arrival.
type deliveries []due

func (q deliveries) Len() int { return len(q) }
func (q deliveries) Less(i, j int) bool {
	return q[i].At < q[j].At || q[i].At == q[j].At && q[i].order < q[j].order
}
func (q deliveries) Swap(i, j int) { q[i], q[j] = q[j], q[i] }

// Push implements heap.Interface.
func (q *deliveries) Push(x any) { *q = append(*q, x.(due)) }

// Pop implements heap.Interface.
func (q *deliveries) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}
