// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package remotekey

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/envfile"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd/link"
)

const short = "create the keys for remote nodes"

const authkeyBytes = 256

// Tools returns the "quorate remote" command.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "remote", Short: short, Dir: cli.NoLink, Run: func(ctx context.Context, io *cli.IO, args []string) int {
		cmd := &cobra.Command{
			Use: "remote authkey|fingerprint", Short: short, Args: cobra.ArbitraryArgs,
			RunE: func(_ *cobra.Command, words []string) error {
				files := link.FilesOf(io.Paths, settings(io))
				switch strings.Join(words, " ") {
				case "authkey":
					return failed(makeAuthkey(io, files.Authkey))
				case "fingerprint":
					return failed(printFingerprint(io, files))
				}
				return exit.Errorf(exit.Usage, "quorate remote: expected authkey or fingerprint")
			},
		}
		return cli.Execute(ctx, io, cmd, args)
	}}}
}

// settings returns a function that looks up a variable in the caller's environment, and then in the settings files of
// the daemons.
func settings(io *cli.IO) func(string) string {
	files := envfile.OfDaemons(io.Paths, slog.New(slog.NewTextHandler(io.Stderr, nil)))
	return func(name string) string { return cmp.Or(io.Env(name), files.Get(name)) }
}

func failed(err error) error {
	if err != nil {
		return exit.Errorf(exit.CantCreat, "quorate remote: %w", err)
	}
	return nil
}

// makeAuthkey creates the key file. It keeps an existing key, because other machines may already
// use it.
func makeAuthkey(io *cli.IO, path string) error {
	if _, err := os.Stat(path); err == nil {
		io.Printf("%s already exists and was not changed\n", path)
		return restrictToDaemonUser(path)
	}
	key := make([]byte, authkeyBytes)
	_, _ = rand.Read(key) // never fails
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), atomicfile.WriteFile(path, key, 0o400)); err != nil {
		return err
	}
	io.Printf("Created %s: copy it to all cluster nodes and remote nodes, and then run this command on each of them\n", path)
	return restrictToDaemonUser(path)
}

func printFingerprint(io *cli.IO, files link.Files) error {
	text, err := files.Fingerprint()
	if err != nil {
		return err
	}
	io.Printf("%s\n", text)
	return restrictToDaemonUser(files.Key)
}

// restrictToDaemonUser makes a key file readable only by the user account that runs the daemons. Operators must
// not be able to read the key, because it grants root access to the remote nodes.
func restrictToDaemonUser(path string) error {
	if u, err := user.Lookup(ipc.UserName); err == nil && os.Geteuid() == 0 {
		uid, _ := strconv.Atoi(u.Uid)
		if err := os.Chown(path, uid, -1); err != nil {
			return err
		}
	}
	return os.Chmod(path, 0o400)
}
