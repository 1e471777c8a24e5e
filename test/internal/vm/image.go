// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vm

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
)

//go:embed image.sh
var imageScript string

const qemu = "qemu-system-x86_64"

// hostPackages maps each program that the lab runs on the host to its Debian package.
var hostPackages = map[string]string{
	qemu:         "qemu-system-x86",
	"qemu-img":   "qemu-utils",
	"mmdebstrap": "mmdebstrap",
	"mke2fs":     "e2fsprogs",
}

// Missing explains why this machine cannot run the lab. It returns "" if the machine can.
func Missing() string {
	if _, err := os.Stat("/etc/debian_version"); err != nil || runtime.GOARCH != "amd64" || os.Geteuid() != 0 {
		return "the virtual machines need root on Debian for amd64"
	}
	return ""
}

// run runs a program on the host and returns its output. The program is killed if the test process dies.
func run(ctx context.Context, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("run %s: %w\n%s", name, err, out)
	}
	return string(out), nil
}

func installHostPackages(ctx context.Context) error {
	var missing []string
	for program, pkg := range hostPackages {
		if _, err := exec.LookPath(program); err != nil {
			missing = append(missing, pkg)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	const script = `apt-get -qq update && apt-get -qq install --no-install-recommends "$@"`
	_, err := run(ctx, "sh", slices.Concat([]string{"-c", script, "sh"}, missing)...)
	return err
}

// cached calls build to fill dir, unless dir was completely built from the same inputs before.
func cached(dir string, inputs []string, build func() error) error {
	stamp, want := filepath.Join(dir, "inputs"), fmt.Sprintf("%x\n", sha256.Sum256(fmt.Appendf(nil, "%q", inputs)))
	if got, err := os.ReadFile(stamp); err == nil && string(got) == want {
		return nil
	}
	if err := emptyDirectory(dir); err != nil {
		return err
	}
	if err := build(); err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	return os.WriteFile(stamp, []byte(want), 0o644)
}

func emptyDirectory(dir string) error {
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	return os.MkdirAll(dir, 0o755)
}

// buildImage installs Debian and the given packages into a disk image in dir.
func buildImage(ctx context.Context, dir string, packages []string) error {
	return cached(dir, append([]string{imageScript}, packages...), func() error {
		if _, err := run(ctx, "apt-get", "-qq", "update"); err != nil {
			return err
		}
		isolated := []string{"--mount", "--pid", "--kill-child", "--mount-proc", "sh", "-c", imageScript, "image.sh", dir}
		_, err := run(ctx, "unshare", append(isolated, packages...)...)
		return err
	})
}

// layerScript builds the archive that a guest unpacks at its first boot. The archive omits the commit and the
// files' times, so that the same sources produce the same archive.
const layerScript = `tree=$1/layer
trap 'rm -rf "$tree"' EXIT
rm -rf "$tree"
cd "$(dirname "$(go env GOMOD)")"
make -s install BIN="$1/bin" DESTDIR="$tree" PREFIX=/usr COMMIT= TAG=
CGO_ENABLED=0 go build -trimpath -buildvcs=false -o "$tree/usr/sbin/lab-guest" ./test/internal/vm/guest
ln -s lab-guest "$tree/usr/sbin/fence_vm"
{ echo 127.0.0.1 localhost; for i in $(seq 9); do echo "198.51.100.1$i node$i"; done; } >"$tree/etc/hosts"
rm -r "$tree/usr/share/doc" "$tree/usr/share/man"
tar -C "$tree" --sort=name --mtime=@1000000000 -cf "$1/layer.tar" .`

// buildLayer builds Quorate from the working tree into dir/layer.tar, and returns the archive's checksum.
func buildLayer(ctx context.Context, dir string) (string, error) {
	if _, err := run(ctx, "sh", "-ec", layerScript, "sh", dir); err != nil {
		return "", err
	}
	f, err := os.Open(filepath.Join(dir, "layer.tar"))
	if err != nil {
		return "", err
	}
	defer f.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, f)
	return fmt.Sprintf("%x", sum.Sum(nil)), err
}

// createOverlay creates a disk that starts as a copy of another disk, and never writes to that disk.
func createOverlay(ctx context.Context, path, backing string) error {
	format := "raw"
	if strings.HasSuffix(backing, ".qcow2") {
		format = "qcow2"
	}
	_, err := run(ctx, "qemu-img", "create", "-f", "qcow2", "-F", format, "-b", backing, path)
	return err
}

// diskSize is the size in bytes of the local and shared disks.
const diskSize = 128 << 20

func createEmptyDisk(path string) error {
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		return err
	}
	return os.Truncate(path, diskSize)
}
