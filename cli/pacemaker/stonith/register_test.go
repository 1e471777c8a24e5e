// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stonith

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

func TestFenceDevicesAndLevelsCanBeRegistered(t *testing.T) {
	file := filepath.Join(t.TempDir(), "cib.xml")
	if err := os.WriteFile(file, []byte(devices), 0o600); err != nil {
		t.Fatal(err)
	}
	env := map[string]string{"CIB_file": file, "OCF_RESKEY_login": "admin"}
	for _, step := range []struct {
		args       string
		code       exit.Code
		has, lacks string // after the step, the CIB must contain the first text but not the second
	}{
		{"-R ilo", exit.Usage, `"pdu"`, `"ilo"`},
		{"-R ilo -a fence_ilo -e passwd", exit.Usage, `"pdu"`, `"ilo"`},
		{"-R ilo -a fence_ilo -o ip=192.0.2.1 -e login", exit.OK, `name="login" value="admin"`, "fencing-level"},
		{"-R ilo -a fence_ilo -o ip=192.0.2.2", exit.OK, `name="ip" value="192.0.2.2"`, "login"},
		{"-R pdu -a fence_apc", exit.Exists, "fence_pdu", "fence_apc"},
		{"-D pdu", exit.Exists, "fence_pdu", "fencing-level"},
		{"-r node1 -v ilo", exit.Usage, `"ilo"`, "fencing-level"},
		{"-r node1 -i 1 -v ilo", exit.OK, `index="1" target="node1" devices="ilo"`, `index="2"`},
		{"-r node1 -i 2 -v pdu", exit.OK, `index="2" target="node1" devices="pdu"`, "pdu,"},
		{"-r node1 -i 2 -v pdu -v ups", exit.OK, `devices="pdu,ups"`, `devices="pdu"`},
		{"-r @node[23] -i 1 -v pdu", exit.OK, `target-pattern="node[23]"`, "@"},
		{"-r rack=1 -i 1 -v ups", exit.OK, `target-attribute="rack" target-value="1"`, "rack=1"},
		{"-d node1 -i 1", exit.OK, `index="2" target="node1"`, `devices="ilo"`},
		{"-d node1", exit.OK, "target-pattern", `target="node1"`},
		{"-d rack=1", exit.OK, "target-pattern", "rack"},
		{"-D ilo", exit.OK, `"pdu"`, `"ilo"`},
		{"-D ilo", exit.OK, `"pdu"`, `"ilo"`},
	} {
		var out bytes.Buffer
		io := &cli.IO{Stdout: &out, Stderr: &out, Env: func(name string) string { return env[name] }}
		code := Run(t.Context(), io, strings.Fields(step.args))
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if code != int(step.code) || !bytes.Contains(text, []byte(step.has)) || bytes.Contains(text, []byte(step.lacks)) {
			t.Fatalf("%s: code %d, %s\n%s\nwant code %d, %s and no %s", step.args, code, &out, text, step.code, step.has, step.lacks)
		}
	}
}
