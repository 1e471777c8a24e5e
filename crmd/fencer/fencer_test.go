// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencer

import (
	"context"
	"crypto/md5" //nolint:gosec // the format of cibsecret
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/fenceparam"
)

// fakeAgents answers each action with the next result in that action's queue, and repeats the last result when the
// queue runs out.
type fakeAgents struct {
	info    fence.Info
	mute    error // the error that Info returns
	answers map[string][]agents.Result
	takes   map[string]time.Duration
	ran     []string
}

func (f *fakeAgents) Info(context.Context, string) (fence.Info, error) {
	time.Sleep(f.takes["metadata"])
	return f.info, f.mute
}

func (f *fakeAgents) Call(_ context.Context, c fence.Call) agents.Result {
	f.ran = append(f.ran, c.Action)
	if t := f.takes[c.Action]; t >= c.Timeout {
		time.Sleep(c.Timeout)
		return agents.Failed(agents.GenericError, agents.StatusTimeout, "timed out")
	} else if t > 0 {
		time.Sleep(t)
	}
	q := f.answers[c.Action]
	if len(q) == 0 {
		return agents.Result{}
	}
	if len(q) > 1 {
		f.answers[c.Action] = q[1:]
	}
	return q[0]
}

func (f *fakeAgents) Hosts(ctx context.Context, c fence.Call) ([]string, agents.Result) {
	c.Action = "list"
	r := f.Call(ctx, c)
	return fenceparam.ParseHosts(string(r.Stdout)), r
}

var (
	broken = agents.Failed(agents.GenericError, agents.StatusDone, "login failed")
	listed = agents.Result{Stdout: []byte("node1\nnode2\n")}
)

func fenceDevice(params map[string]string) fencing.Device {
	opts, _ := fenceparam.ParseOptions(params)
	return fencing.Device{ID: "pdu", Agent: "fence_pdu", Params: params, Options: opts}
}

func TestFencingWhenListActionFails(t *testing.T) {
	all := fence.Info{Target: "plug", Actions: []string{"list", "status", "off", "reboot"}}
	type queue = map[string][]agents.Result
	for name, c := range map[string]struct {
		info    fence.Info
		answers queue
		takes   map[string]time.Duration
		want    string
		cause   fencing.Cause
		fails   bool
	}{
		"list is retried": {info: all, answers: queue{"list": {broken, listed}}, want: "list list reboot"},
		"falls back to status": {
			info: all, answers: queue{"list": {broken}, "status": {{Exit: agents.InvalidParam}}}, want: "list list status reboot",
		},
		"fences anyway without a status action": {
			info:    fence.Info{Target: "plug", Actions: []string{"list", "reboot"}},
			answers: queue{"list": {broken}}, want: "list list reboot",
		},
		"fails if status fails too": {
			info: all, answers: queue{"list": {broken}, "status": {broken}}, want: "list list status status", fails: true,
		},
		"hung list leaves time to fence": {info: all, takes: map[string]time.Duration{"list": time.Hour}, want: "list status reboot"},
		"times out if list and status hang": {
			info: all, takes: map[string]time.Duration{"list": time.Hour, "status": time.Hour}, want: "list status", fails: true, cause: fencing.TimedOut,
		},
		"slow metadata shortens the timeout": {
			info: all, answers: queue{"list": {listed}}, takes: map[string]time.Duration{"metadata": 40 * time.Second, "reboot": 30 * time.Second},
			want: "list reboot", fails: true, cause: fencing.TimedOut,
		},
		"nothing runs after a metadata timeout": {
			info: all, takes: map[string]time.Duration{"metadata": time.Minute}, fails: true, cause: fencing.TimedOut,
		},
		"fails if the list lacks the target": {
			info: all, answers: queue{"list": {{Stdout: []byte("node1\n")}}}, want: "list", fails: true, cause: fencing.NotItsTarget,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := &fakeAgents{info: c.info, answers: c.answers, takes: c.takes}
				f := &Fencer{Class: a, Clock: clock.Runtime()}
				began := time.Now()
				err := f.Fence(t.Context(), fenceDevice(nil), "reboot", "node2", time.Minute)
				if (err != nil) != c.fails || fencing.CauseOf(err) != c.cause {
					t.Errorf("%v, cause %q", err, fencing.CauseOf(err))
				}
				if got := strings.Join(a.ran, " "); got != c.want {
					t.Errorf("it ran %q, want %q", got, c.want)
				}
				if took := time.Since(began); took > time.Minute {
					t.Errorf("it took %v", took)
				}
			})
		})
	}
}

func TestFencingWithoutAgentMetadata(t *testing.T) {
	broken := errors.New("metadata timed out")
	for name, c := range map[string]struct {
		mute   error
		params map[string]string
		action string
		want   string
	}{
		"powers off a listed target":      {broken, map[string]string{"pcmk_host_list": "node2"}, "reboot", "off"},
		"refuses to unfence":              {broken, map[string]string{"pcmk_host_list": "node2"}, "on", ""},
		"refuses an unlisted target":      {broken, map[string]string{"pcmk_host_list": "node1"}, "reboot", ""},
		"refuses without a host list":     {broken, nil, "reboot", ""},
		"refuses if the agent is missing": {fence.ErrNotFound, map[string]string{"pcmk_host_list": "node2"}, "reboot", ""},
	} {
		t.Run(name, func(t *testing.T) {
			a := &fakeAgents{mute: c.mute}
			f := &Fencer{Class: a, Clock: clock.Runtime()}
			err := f.Fence(t.Context(), fenceDevice(c.params), c.action, "node2", time.Minute)
			if got := strings.Join(a.ran, " "); got != c.want || (err == nil) != (c.want != "") {
				t.Errorf("it ran %q: %v", got, err)
			}
		})
	}
}

func TestCachedHostListIsUsedWhenListActionFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &fakeAgents{
			info:    fence.Info{Target: "plug", Actions: []string{"list", "status", "reboot"}},
			answers: map[string][]agents.Result{"list": {listed, broken}},
		}
		f := &Fencer{Class: a, Clock: clock.Runtime()}
		fenceAll := func(params map[string]string, want string) {
			t.Helper()
			a.ran = nil
			if err := f.Fence(t.Context(), fenceDevice(params), "reboot", "node2", time.Minute); err != nil {
				t.Error(err)
			}
			if got := strings.Join(a.ran, " "); got != want {
				t.Errorf("it ran %q, want %q", got, want)
			}
		}
		fenceAll(nil, "list reboot")
		fenceAll(nil, "reboot") // The list is still cached.
		time.Sleep(time.Hour)
		fenceAll(nil, "list list reboot")
		fenceAll(map[string]string{"ip": "192.0.2.7"}, "list list status reboot") // New parameters invalidate the cached list.
	})
}

// scsi is an agent script with the actions of fence_scsi. It logs its input.
const scsi = `#!/bin/sh
in=$(cat)
case "$in" in
*action=metadata*) cat <<'END'
<resource-agent name="fence_scsi" shortdesc="a disk's reservations"><parameters>
<parameter name="devices"><content type="string"/></parameter><parameter name="passwd"><content type="string"/></parameter></parameters>
<actions><action name="on" on_target="1" automatic="1"/><action name="off"/><action name="status"/><action name="metadata"/></actions></resource-agent>
END
;;
*) echo $in >>"$0.log" ;;
esac
`

func scsiFencer(t *testing.T, node string) (f *Fencer, log func() string) {
	t.Helper()
	dir := t.TempDir()
	agent := filepath.Join(dir, "fence_scsi")
	sum := md5.Sum([]byte("geheim")) //nolint:gosec // the format of cibsecret
	if err := errors.Join(
		os.WriteFile(agent, []byte(scsi), 0o700), //nolint:gosec // a program
		os.MkdirAll(filepath.Join(dir, "disk"), 0o700),
		os.WriteFile(filepath.Join(dir, "disk", "passwd"), []byte("geheim"), 0o600),
		os.WriteFile(filepath.Join(dir, "disk", "passwd.sign"), []byte(hex.EncodeToString(sum[:])), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	class := fence.New(fence.Config{Dirs: []string{dir}, Secrets: dir, Env: os.Environ(), Exec: exec.Runner{Clock: clock.Runtime()}})
	return &Fencer{Class: class, Clock: clock.Runtime(), Node: node}, func() string {
		b, _ := os.ReadFile(agent + ".log")
		return strings.TrimSpace(string(b))
	}
}

// This test checks that an unfencing with fence_scsi runs only on the target node. The agent registers the key of
// the machine on which it runs, so it cannot unfence any other machine.
func TestSCSIUnfencingRunsOnlyOnTargetNode(t *testing.T) {
	params := map[string]string{"pcmk_host_list": "node1 node2", "devices": "/dev/sdz", "passwd": "lrm://"}
	opts, _ := fenceparam.ParseOptions(params)
	d := fencing.Device{ID: "disk", Agent: "fence_scsi", Params: params, Options: opts}

	f, log := scsiFencer(t, "node1")
	if err := f.Fence(t.Context(), d, "on", "node2", time.Minute); fencing.CauseOf(err) != fencing.OnTargetOnly || log() != "" {
		t.Errorf("%v, ran %q", err, log())
	}
	if err := f.Fence(t.Context(), d, "on", "NODE1", time.Minute); err != nil {
		t.Error(err)
	}
	if err := f.Fence(t.Context(), d, "off", "node2", time.Minute); err != nil {
		t.Error(err)
	}
	// The placeholder in the passwd parameter is replaced with the stored secret, just as for a monitor action.
	want := "action=on nodename=NODE1 devices=/dev/sdz passwd=geheim\naction=off nodename=node2 devices=/dev/sdz passwd=geheim"
	if log() != want {
		t.Errorf("it ran\n%s\nwant\n%s", log(), want)
	}
}
