// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package login

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os/exec"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// These names duplicate constants of package ipc. Importing that package would link gRPC
// into the login helper.
const (
	daemonUser    = "hacluster"
	operatorGroup = "haclient"
)

// maxPassword is the longest password that both unix_chkpwd and saslauthd read completely.
const maxPassword = 255

// isValidUserName reports whether name is a valid name for a local or directory account.
func isValidUserName(name string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.@"
	return name != "" && len(name) <= 64 && !strings.ContainsAny(name[:1], "-.@0123456789") && strings.Trim(name, allowed) == ""
}

// Shadow checks the password of a local account with the helper program of pam_unix.
func Shadow(ctx context.Context, name string, password []byte) error {
	check := exec.CommandContext(ctx, "/sbin/unix_chkpwd", name, "nonull")
	check.Stdin = io.MultiReader(bytes.NewReader(password), strings.NewReader("\x00"))
	if err := check.Run(); err != nil {
		return fmt.Errorf("wrong password, or the account is locked or unknown (unix_chkpwd: %w)", err)
	}
	// Check for expiry separately, because the password check above accepts an expired
	// account.
	if err := exec.CommandContext(ctx, "/sbin/unix_chkpwd", name, "chkexpiry").Run(); err != nil {
		return fmt.Errorf("the account or its password has expired (unix_chkpwd: %w)", err)
	}
	return nil
}

// Saslauthd returns a function that checks passwords. The function asks the saslauthd
// daemon on the given socket, using the PAM service quorate-console.
func Saslauthd(socket string) func(context.Context, string, []byte) error {
	return func(ctx context.Context, name string, password []byte) error {
		conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
		if err != nil {
			return fmt.Errorf("saslauthd: %w", err)
		}
		defer conn.Close()
		defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
		// A saslauthd request has five fields: user name, password, service, realm and client
		// address. The last two are left empty. Older releases of saslauthd do not read the
		// address field.
		var packet []byte
		for _, field := range [][]byte{[]byte(name), password, []byte("quorate-console"), nil, nil} {
			packet = append(binary.BigEndian.AppendUint16(packet, uint16(len(field))), field...)
		}
		defer clear(packet)
		var head [4]byte
		if _, err = conn.Write(packet); err == nil {
			_, err = io.ReadFull(conn, head[:])
		}
		if err != nil {
			return fmt.Errorf("saslauthd: %w", err)
		}
		if string(head[2:]) != "OK" {
			return errors.New("saslauthd rejected the password")
		}
		return nil
	}
}

// Become drops root privileges and becomes the named user, who must be a member of haclient.
func Become(ctx context.Context, name string) (string, error) {
	uid, gid, groups, err := lookUpOperator(ctx, name)
	if err != nil {
		return "", err
	}
	if err := errors.Join(syscall.Setgroups(groups), syscall.Setgid(gid), syscall.Setuid(uid)); err != nil {
		return "", fmt.Errorf("cannot drop root privileges: %w", err)
	}
	return fmt.Sprint(name, []int{uid}, groups), nil
}

// lookUpOperator returns the IDs of a user. It returns a [RevokedError] if the user is root or is not in haclient.
func lookUpOperator(ctx context.Context, name string) (uid, gid int, groups []int, err error) {
	uids, errUser := lookUpIDs(ctx, "-u", name)
	gids, errGroup := lookUpIDs(ctx, "-g", name)
	groups, errGroups := lookUpIDs(ctx, "-G", name)
	operators, errOperators := user.LookupGroup(operatorGroup)
	switch err := cmp.Or(errUser, errGroup, errGroups, errOperators); {
	case err != nil:
		return 0, 0, nil, err
	case uids[0] == 0:
		return 0, 0, nil, &RevokedError{"root is not allowed to log in"}
	case !slices.ContainsFunc(groups, func(g int) bool { return strconv.Itoa(g) == operators.Gid }):
		return 0, 0, nil, &RevokedError{"the user is not a member of group " + operatorGroup}
	}
	return uids[0], gids[0], groups, nil
}

// lookUpIDs looks up a user's IDs by running id(1), which supports directory services such as
// LDAP. Without cgo, Go itself reads only the local account files.
func lookUpIDs(ctx context.Context, which, name string) ([]int, error) {
	out, err := exec.CommandContext(ctx, "/usr/bin/id", which, "--", name).Output()
	var list []int
	for word := range strings.SplitSeq(strings.TrimSpace(string(out)), " ") {
		n, errNumber := strconv.Atoi(word)
		if err := cmp.Or(err, errNumber); err != nil {
			return nil, fmt.Errorf("id %s %s: %w", which, name, err)
		}
		list = append(list, n)
	}
	return list, nil
}
