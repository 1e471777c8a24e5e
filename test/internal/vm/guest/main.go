// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/test/internal/vm/wire"
)

const portDirectory = "/dev/virtio-ports/"

// prepareScript runs at each boot. It waits for the drivers, which systemd loads in parallel.
const prepareScript = `name=$(uname -n)
until [ -e /sys/class/net/eth0 ] && [ -e ` + portDirectory + wire.CommandPort + ` ]; do sleep 1; done
ip address replace "198.51.100.1${name#node}/24" dev eth0
ip link set eth0 up
[ ! -d /etc/iscsi ] || [ -s /etc/iscsi/initiatorname.iscsi ] ||
	echo "InitiatorName=iqn.2026-01.org.example:$name" >/etc/iscsi/initiatorname.iscsi`

func main() {
	code, err := 0, error(nil)
	switch mode := strings.Join(os.Args[1:], " "); {
	case filepath.Base(os.Args[0]) == "fence_vm":
		code, err = fence(os.Args[1:])
	case mode == "prepare":
		err = syscall.Exec("/bin/sh", []string{"sh", "-ec", prepareScript}, os.Environ())
	case mode == "serve":
		err = serve()
	default:
		err = errors.New("usage: lab-guest prepare|serve")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

// serve runs the lab's commands concurrently until the port fails.
func serve() error {
	port, err := os.OpenFile(portDirectory+wire.CommandPort, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	var writing sync.Mutex
	for commands := json.NewDecoder(port); ; {
		var c wire.Command
		if err := commands.Decode(&c); err != nil {
			return fmt.Errorf("read a command: %w", err)
		}
		go func() {
			result := run(c)
			writing.Lock()
			defer writing.Unlock()
			if err := json.NewEncoder(port).Encode(result); err != nil {
				fmt.Fprintln(os.Stderr, "send a result:", err)
			}
		}()
	}
}

func run(c wire.Command) wire.Result {
	ctx, cancel := context.WithTimeout(context.Background(), c.Timeout)
	defer cancel()
	var stdout, stderr strings.Builder
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", c.Script)
	cmd.Dir, cmd.Stdout, cmd.Stderr = "/root", &stdout, &stderr
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin", "HOME=/root", "USER=root", "DEBIAN_FRONTEND=noninteractive"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 5 * time.Second // a daemon that the script started may keep the output open
	if err := cmd.Run(); err != nil && cmd.ProcessState.ExitCode() < 0 {
		fmt.Fprintln(&stderr, err)
	}
	return wire.Result{ID: c.ID, Code: cmd.ProcessState.ExitCode(), Stdout: stdout.String(), Stderr: stderr.String()}
}
