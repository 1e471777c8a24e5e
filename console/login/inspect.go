// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package login

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A RevokedError means that a user's account no longer allows the user's login to continue.
type RevokedError struct {
	Reason string // for example, "the account is locked"
}

func (e *RevokedError) Error() string { return e.Reason }

// A Stamp records the state of an account. A login is valid only while the account's stamp stays the same.
type Stamp struct {
	UID    int
	Groups string
	// Password is a digest of the password hash. The hash contains a random salt, so the digest cannot be used to
	// guess the password.
	Password [sha256.Size]byte
	Locked   bool // the password hash has been disabled
}

// compare returns a [RevokedError] if the account has changed between two stamps.
func (s Stamp) compare(now Stamp) error {
	switch {
	case now.UID != s.UID:
		return &RevokedError{"the user name belongs to a different account"}
	case now.Locked && !s.Locked:
		return &RevokedError{"the account is locked"}
	case now.Password != s.Password:
		return &RevokedError{"the password has changed"}
	case now.Groups != s.Groups: // the daemons still see the old groups, which may select other ACL roles
		return &RevokedError{"the user's groups have changed"}
	}
	return nil
}

// Inspect returns the current stamp of an account. It returns a [RevokedError] if the account does not exist, has
// expired or is not in haclient. Only root can read the password database, so Inspect must run before [Become].
func Inspect(ctx context.Context, name string) (Stamp, error) {
	passwd, err := lookUpEntry(ctx, "passwd", name)
	if err != nil {
		return Stamp{}, err
	} else if passwd == nil {
		return Stamp{}, &RevokedError{"the account does not exist"}
	}
	shadow, err := lookUpEntry(ctx, "shadow", name) // a directory account usually has no such entry
	if err != nil {
		return Stamp{}, err
	}
	if hasExpired(shadow, time.Now()) {
		return Stamp{}, &RevokedError{"the account or its password has expired"}
	}
	uid, _, groups, err := lookUpOperator(ctx, name)
	if err != nil {
		return Stamp{}, err
	}
	hash := passwd[1]
	if shadow != nil {
		hash = shadow[1]
	}
	slices.Sort(groups)
	return Stamp{
		UID:      uid,
		Groups:   fmt.Sprint(groups),
		Password: sha256.Sum256([]byte(hash)),
		Locked:   strings.HasPrefix(hash, "!") || strings.HasPrefix(hash, "*"),
	}, nil
}

// lookUpEntry returns the fields of a user's entry in a system database, or nil if there is no entry.
func lookUpEntry(ctx context.Context, database, name string) ([]string, error) {
	const notFound = 2 // the exit code of getent(1)
	out, err := exec.CommandContext(ctx, "/usr/bin/getent", database, name).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == notFound {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("getent %s %s: %w", database, name, err)
	}
	fields := strings.Split(strings.TrimSpace(string(out)), ":")
	if len(fields) < 2 {
		return nil, fmt.Errorf("getent %s %s: the entry is malformed", database, name)
	}
	return fields, nil
}

// hasExpired reports whether an entry of shadow(5) says that the account or its password has expired.
func hasExpired(shadow []string, now time.Time) bool {
	days := func(field int) (int64, bool) {
		if field >= len(shadow) {
			return 0, false
		}
		n, err := strconv.ParseInt(shadow[field], 10, 32)
		return n, err == nil && n >= 0
	}
	today := now.Unix() / (24 * 60 * 60)
	changed, ages := days(2)
	lifetime, limited := days(4)
	end, ends := days(7)
	return ends && today >= end || ages && (changed == 0 || limited && today > changed+lifetime)
}
