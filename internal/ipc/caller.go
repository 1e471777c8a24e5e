// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"context"
	"os"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// A Caller is the user on whose behalf a request is made. ACLs are evaluated for this
// user.
type Caller struct {
	Name   string
	Groups []string
}

// groupFile is the file that maps group IDs to names.
const groupFile = "/etc/group"

// daemonsUser returns the UID of UserName.
var daemonsUser = sync.OnceValues(func() (uint32, bool) { return lookupUser(UserName) })

// CallerOf returns the user on whose behalf the request in ctx is made. Normally that is the user at the other end
// of the socket. A request from root, [UserName] or the daemon's own user may instead act as another user, whose
// name is passed as the second argument. Users and groups are identified by number if they are not in the local
// passwd and group files.
func CallerOf(ctx context.Context, named string) Caller {
	cred, ok := PeerCred(ctx)
	if !ok {
		return Caller{Name: "nobody"} // cannot happen: the server rejects requests without credentials
	}
	return callerWith(cred, named)
}

// CallerWith returns the caller that has the given credentials.
func CallerWith(cred Cred) Caller { return callerWith(cred, "") }

func callerWith(cred Cred, named string) Caller {
	own := ""
	daemons, known := daemonsUser()
	switch {
	case cred.UID == 0:
		own = "root"
	case known && cred.UID == daemons, cred.UID == uint32(os.Geteuid()):
		own = UserName // whoever runs the daemons is treated as UserName
	}
	switch {
	case own != "" && named != "":
		return CallerNamed(named)
	case own != "":
		return Caller{Name: own}
	}
	id := strconv.FormatUint(uint64(cred.UID), 10)
	c := Caller{Name: id, Groups: groupNames(append([]uint32{cred.GID}, cred.Groups...))}
	if u, err := user.LookupId(id); err == nil {
		c.Name = u.Username
	}
	return c
}

// CallerNamed returns the named user, with the groups listed in the local group file.
func CallerNamed(name string) Caller {
	c := Caller{Name: name}
	if name == "root" || name == UserName {
		return c
	}
	u, err := user.Lookup(name)
	if err != nil {
		return c
	}
	ids, err := u.GroupIds()
	if err != nil {
		return c
	}
	var gids []uint32
	for _, id := range ids {
		if n, err := strconv.ParseUint(id, 10, 32); err == nil {
			gids = append(gids, uint32(n))
		}
	}
	c.Groups = groupNames(gids)
	return c
}

// groupNames returns the sorted names of the groups. A group without a name is
// represented by its number.
func groupNames(gids []uint32) []string {
	text, _ := os.ReadFile(groupFile) // if the file is unreadable, all groups are numeric
	return namesIn(string(text), gids)
}

func namesIn(groups string, gids []uint32) []string {
	left := map[string]bool{}
	for _, g := range gids {
		left[strconv.FormatUint(uint64(g), 10)] = true
	}
	var names []string
	for line := range strings.Lines(groups) {
		if f := strings.SplitN(line, ":", 4); len(f) == 4 && left[f[2]] {
			names = append(names, f[0])
			delete(left, f[2])
		}
	}
	for id := range left {
		names = append(names, id)
	}
	slices.Sort(names)
	return names
}
