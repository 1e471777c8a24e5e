// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"syscall"

	"github.com/quorate/quorate/test/internal/vm/wire"
)

const metadata = `<resource-agent name="fence_vm" shortdesc="Power switch of the test lab">
<parameters>
<parameter name="action"><content type="string" default="reboot"/></parameter>
<parameter name="plug"><content type="string"/></parameter>
</parameters>
<actions>
<action name="on"/><action name="off"/><action name="reboot"/><action name="status"/>
<action name="list"/><action name="monitor"/><action name="metadata"/>
</actions>
</resource-agent>`

// fence implements the fence agent, and returns its exit code. The fencer that runs the agent limits its time.
func fence(args []string) (int, error) {
	params := map[string]string{}
	if len(args) == 2 && args[0] == "-o" {
		params["action"] = args[1]
	} else {
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			name, value, _ := strings.Cut(lines.Text(), "=")
			params[name] = value
		}
	}
	if params["action"] == "metadata" {
		fmt.Println(metadata)
		return 0, nil
	}
	result, err := askSwitch(wire.Switch{
		ID:     rand.Int64(),
		Action: cmp.Or(params["action"], "reboot"),
		Node:   cmp.Or(params["plug"], params["port"], params["nodename"]),
	})
	fmt.Print(result.Stdout)
	fmt.Fprint(os.Stderr, result.Stderr)
	return result.Code, err
}

func askSwitch(request wire.Switch) (wire.Result, error) {
	// Only one process at a time can open a serial port.
	lock, err := os.Create("/run/fence_vm.lock")
	if err != nil {
		return wire.Result{}, err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return wire.Result{}, fmt.Errorf("lock the power switch: %w", err)
	}
	port, err := os.OpenFile(portDirectory+wire.PowerPort, os.O_RDWR, 0)
	if err != nil {
		return wire.Result{}, err
	}
	defer port.Close()
	err = json.NewEncoder(port).Encode(request)
	// Skip any answer to an earlier agent that was killed while it waited.
	var result wire.Result
	for results := json.NewDecoder(port); err == nil && result.ID != request.ID; {
		err = results.Decode(&result)
	}
	return result, err
}
