// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmshadow

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

const cluster = `<cib validate-with="pacemaker-3.8" admin_epoch="0" epoch="7" num_updates="3">
  <configuration>
    <crm_config/>
    <nodes/>
    <resources>
      <primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/>
    </resources>
    <constraints/>
  </configuration>
  <status/>
</cib>
`

// A fixture is a CIB file and a directory for its shadow copies.
type fixture struct {
	t     *testing.T
	dir   string
	env   map[string]string
	stdin string
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	dir := t.TempDir()
	b := &fixture{t: t, dir: dir, env: map[string]string{"CIB_file": filepath.Join(dir, "cib.xml"), "CIB_shadow_dir": dir}}
	b.put("cib.xml", cluster)
	return b
}

func (b *fixture) put(name, text string) {
	b.t.Helper()
	if err := os.WriteFile(filepath.Join(b.dir, name), []byte(text), 0o600); err != nil {
		b.t.Fatal(err)
	}
}

func (b *fixture) get(name string) string {
	b.t.Helper()
	text, err := os.ReadFile(filepath.Join(b.dir, name))
	if err != nil {
		b.t.Fatal(err)
	}
	return string(text)
}

// call runs the tool with space-separated arguments.
func (b *fixture) call(args string) (stdout, stderr string, code exit.Code) {
	b.t.Helper()
	var out, errOut bytes.Buffer
	got := Run(b.t.Context(), &cli.IO{
		Stdin: strings.NewReader(b.stdin), Stdout: &out, Stderr: &errOut,
		Env: func(name string) string { return b.env[name] },
	}, strings.Fields(args))
	return out.String(), errOut.String(), exit.Code(got)
}

func TestShadowCopyCanBeCreatedChangedAndCommitted(t *testing.T) {
	b := newFixture(t)
	out, errOut, code := b.call("--create trial")
	if code != exit.OK || !strings.HasSuffix(out, "\n\texport CIB_shadow=trial\n") {
		t.Fatal(code, out, errOut)
	}
	if d := cmp.Diff(cluster, b.get("shadow.trial")); d != "" {
		t.Fatal(d)
	}
	b.env["CIB_shadow"] = "trial"
	if out, _, code := b.call("--diff"); code != exit.OK || out != "" {
		t.Errorf("a new copy differs: exit code %d, %s", code, out)
	}
	b.put("shadow.trial", strings.NewReplacer(`epoch="7" num_updates="3"`, `epoch="8" num_updates="0"`, `id="db"`, `id="web"`).Replace(cluster))
	want := `Diff: --- 0.7.3 2
Diff: +++ 0.8.0 (no digest)
-- /cib/configuration/resources/primitive[@id='db']
+  /cib:  @epoch=8, @num_updates=0
++ /cib/configuration/resources:  <primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/>
`
	out, _, code = b.call("--diff")
	if d := cmp.Diff(want, out); d != "" || code != exit.Error {
		t.Errorf("exit code %d\n%s", code, d)
	}
	if out, errOut, code := b.call("--commit trial --force"); code != exit.OK {
		t.Fatal(code, out, errOut)
	}
	root, err := document.Parse([]byte(b.get("cib.xml")))
	if err != nil || document.ByID(root, "primitive", "web") == nil || document.ByID(root, "primitive", "db") != nil {
		t.Errorf("%v; the cluster has %s", err, b.get("cib.xml"))
	}
}

func TestOverwritingRequiresForce(t *testing.T) {
	b := newFixture(t)
	b.put("shadow.trial", "<cib/>")
	b.env["CIB_shadow"] = "other"
	for args, want := range map[string]exit.Code{
		"--create trial": exit.CantCreat, "--create-empty trial": exit.CantCreat,
		"--reset trial": exit.Usage, "--delete trial": exit.Usage, "--commit trial": exit.Usage,
	} {
		_, errOut, code := b.call(args)
		if code != want || !strings.Contains(errOut, "--force") {
			t.Errorf("%s: exit code %d, %q", args, code, errOut)
		}
		if mismatch := strings.Contains(errOut, "(trial) is not the same as the active one (other)"); mismatch != (want == exit.Usage) {
			t.Errorf("%s: %q", args, errOut)
		}
	}
	if b.get("shadow.trial") != "<cib/>" || b.get("cib.xml") != cluster {
		t.Error("something was overwritten")
	}
}

func TestEmptyShadowCopyCanBeCreated(t *testing.T) {
	b := newFixture(t)
	if out, errOut, code := b.call("-b -e blank -v pacemaker-3.0"); code != exit.OK || !strings.HasPrefix(out, "Created new pacemaker-3.0 configuration\n") {
		t.Fatal(code, out, errOut)
	}
	if root, err := document.Parse([]byte(b.get("shadow.blank"))); err != nil || !document.Equal(root, document.Empty("pacemaker-3.0")) {
		t.Errorf("%v in %s", err, b.get("shadow.blank"))
	}
	if _, errOut, code := b.call("-b -e other -v pacemaker-77"); code != exit.Usage {
		t.Errorf("a schema that does not exist: exit code %d, %q", code, errOut)
	}
}

func TestActiveShadowCopyIsShown(t *testing.T) {
	b := newFixture(t)
	b.env["CIB_shadow"] = "trial"
	b.put("shadow.trial", "<cib><!-- ]]> --><configuration/></cib>")
	const display = "<cib>\n  <!-- ]]> -->\n  <configuration/>\n</cib>\n"
	for args, want := range map[string]string{"--which": "trial\n", "--file": filepath.Join(b.dir, "shadow.trial") + "\n", "--display": display} {
		if out, errOut, code := b.call(args); out != want || code != exit.OK {
			t.Errorf("%s: exit code %d, %q, %q", args, code, out, errOut)
		}
	}
	out, _, _ := b.call("--display --output-as=xml")
	root, err := document.Parse([]byte(out))
	if err != nil {
		t.Fatal(err, out)
	}
	if got := document.At(root, "shadow", "content").Text(); got != display {
		t.Errorf("%q", got)
	}
}

func TestMissingOrInvalidShadowCopyIsReported(t *testing.T) {
	b := newFixture(t)
	for args, want := range map[string]exit.Code{
		"": exit.Usage, "--which": exit.NoSuch, "--diff": exit.NoSuch, "--edit": exit.NoSuch, "--switch gone": exit.NoSuch, "--commit gone -f": exit.NoSuch,
		"--delete gone -f": exit.OK, "--create ../up": exit.Usage, "--create=": exit.Usage,
	} {
		if _, errOut, code := b.call(args); code != want {
			t.Errorf("%s: exit code %d, want %d; %q", args, code, want, errOut)
		}
	}
	b.env["CIB_shadow"] = "gone"
	if out, _, code := b.call("--delete gone -f"); code != exit.OK || !strings.HasSuffix(out, "\tunset CIB_shadow\n") {
		t.Errorf("the active copy is deleted: exit code %d, %q", code, out)
	}
	b.put("shadow.gone", "no XML")
	if _, errOut, code := b.call("--display"); code != exit.NoInput {
		t.Errorf("a file that is no copy: exit code %d, %q", code, errOut)
	}
}

func TestSpawnedShellUsesTheShadowCopy(t *testing.T) {
	b := newFixture(t)
	b.env["SHELL"] = "/bin/sh"
	b.stdin = "echo \"$PS1$CIB_shadow\"; exit 3\n"
	if out, errOut, code := b.call("--create trial"); code != exit.OK || !strings.Contains(out, "shadow[trial] # trial\n") {
		t.Errorf("exit code %d, %q, %q", code, out, errOut)
	}
	b.env["CIB_shadow"], b.env["PS1"] = "trial", "shadow[trial] # "
	if out, errOut, code := b.call("--switch trial"); code != exit.OK || out != "" {
		t.Errorf("within that shell: exit code %d, %q, %q", code, out, errOut)
	}
	b.env["EDITOR"] = "sed -i s/Dummy/Stateful/"
	if _, errOut, code := b.call("--edit"); code != exit.OK || !strings.Contains(b.get("shadow.trial"), "Stateful") {
		t.Errorf("edit: exit code %d, %q", code, errOut)
	}
	b.env["EDITOR"] = "/nowhere/editor"
	if _, errOut, code := b.call("--edit"); code != exit.OSFile || !strings.Contains(errOut, "No such file or directory") {
		t.Errorf("no editor: exit code %d, %q", code, errOut)
	}
}
