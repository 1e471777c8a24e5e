// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsecret

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/internal/paths"
)

// This test checks that "cibsecret unstash" and "cibsecret delete" keep the secret's file until the cluster is
// idle. Both commands change a resource parameter, which might restart the resource. The stop operation of that
// restart runs with the old parameters, so it still needs the secret.
func TestFileOfADeletedSecretIsKeptUntilTheClusterIsIdle(t *testing.T) {
	for _, verb := range []string{"unstash", "delete"} {
		for _, waitResult := range []exit.Code{exit.OK, exit.Timeout} {
			out := &cli.IO{Stdout: io.Discard, Stderr: io.Discard, Env: func(string) string { return "" }, Paths: paths.Tree{Root: t.TempDir()}}
			store, key := secret.Folder(out.Paths.Abs("/var/lib/pacemaker/lrm/secrets")), secret.Key{Resource: "db", Param: "passwd"}
			if err := store.Set(key, "old"); err != nil {
				t.Fatal(err)
			}
			exists := func() bool { _, err := store.Get(key); return err == nil }
			existedDuringWait := false
			resource := func(_ context.Context, _ *cli.IO, args []string) int {
				if !slices.Contains(args, "--wait") {
					return 0
				}
				existedDuringWait = exists()
				return int(waitResult)
			}
			ctx, cancel := context.WithCancel(t.Context())
			cancel() // there are no daemons, so do not wait for the list of the other nodes
			code := run(ctx, Options{Resource: resource}, out, strings.Fields(verb+" db passwd"))
			if !existedDuringWait || exists() != (waitResult != exit.OK) || code != int(waitResult) {
				t.Errorf("%s with a wait that ends with %q: exit code %d, secret during the wait %t, secret afterward %t",
					verb, waitResult, code, existedDuringWait, exists())
			}
		}
	}
}
