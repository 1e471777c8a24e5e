// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/messaging"
)

// isStartupOnly reports whether the daemon reads a key of corosync.conf only when it starts. A reload does not
// change such a key. The path parameter names the key's section, such as "totem.interface".
func isStartupOnly(path, name string) bool {
	switch path {
	case "totem":
		return slices.Contains([]string{
			"version", "threads", "ip_version", "ip_dscp", "netmtu", "transport", "cluster_name", "nodeid", "clear_node_high_bit",
		}, name)
	case "totem.interface":
		return slices.Contains([]string{"bindnetaddr", "mcastaddr", "broadcast", "mcastport", "ttl"}, name)
	case "quorum":
		return slices.Contains([]string{
			"provider", "allow_downscale", "wait_for_all", "last_man_standing", "last_man_standing_window", "expected_votes_tracking",
			"auto_tie_breaker", "auto_tie_breaker_node", "lease",
		}, name)
	case "logging":
		return name == "blackbox"
	case "system":
		return true
	}
	return false
}

// A Change is one key that differs between two files. Old or New is "" if the key is
// absent.
type Change struct{ Key, Old, New string }

// String describes the change for an administrator.
func (c Change) String() string {
	if c.Key == "totem.key" {
		return c.Key + ": changed"
	}
	return fmt.Sprintf("%s: %s → %s", c.Key, cmp.Or(c.Old, "(unset)"), cmp.Or(c.New, "(unset)"))
}

// Changes lists the keys that differ, sorted by key.
func Changes(from, to *Config) []Change { return changes(from.Entries, to.Entries) }

func changes(from, to []messaging.CmapEntry) []Change {
	all := map[string]*Change{}
	at := func(key string) *Change {
		if all[key] == nil {
			all[key] = &Change{Key: key}
		}
		return all[key]
	}
	for _, e := range from {
		at(e.Key).Old = e.Value
	}
	for _, e := range to {
		at(e.Key).New = e.Value
	}
	var out []Change
	for _, c := range all {
		if c.Old != c.New {
			out = append(out, *c)
		}
	}
	slices.SortFunc(out, func(a, b Change) int { return cmp.Compare(a.Key, b.Key) })
	return out
}

// Amend merges a newly read configuration into the running configuration c, and returns the configuration that a
// reload would put into effect. Keys that are read only at startup keep their running values. The second result lists
// the ignored changes to those keys.
func (c *Config) Amend(fresh *Config) (merged *Config, kept []Change, err error) {
	root := fresh.root.clone()
	keepStartupSettings(root, c.root, "")
	for n := range c.Interfaces {
		if old := findInterface(c.root, n); old != nil {
			now := findInterface(root, n)
			if now == nil {
				continue // the link is being removed
			}
			keepKeys(now, old, "totem.interface")
		}
	}
	merged, err = Build(fresh.File, root)
	if err != nil {
		return nil, nil, fmt.Errorf("the file conflicts with settings that cannot change at run time: %w", err)
	}
	merged.Access = fresh.Access
	return merged, changes(merged.Entries, fresh.Entries), nil
}

// keepStartupSettings copies the startup-only keys, which a reload cannot change, from the old section into the new
// section s. It recurses into subsections, but skips the kinds that can appear several times, such as "interface" and
// "node".
func keepStartupSettings(s, old *Section, path string) {
	keepKeys(s, old, path)
	for _, name := range []string{"totem", "quorum", "logging", "system"} {
		sub := join(path, name)
		if !slices.Contains([]string{"totem", "quorum", "logging", "system"}, sub) {
			continue
		}
		o, n := mergedSub(old, name), mergedSub(s, name)
		if o == nil && n == nil {
			continue
		}
		if o == nil {
			o = &Section{Name: name}
		}
		if n == nil {
			n = &Section{Name: name, Line: o.Line}
			s.Subs = append(s.Subs, n)
		}
		keepStartupSettings(n, o, sub)
	}
}

// keepKeys resets the startup-only keys in section s to their values in the old section,
// because a reload cannot change such keys.
func keepKeys(s, old *Section, path string) {
	s.Keys = slices.DeleteFunc(s.Keys, func(k Key) bool { return isStartupOnly(path, k.Name) })
	for _, k := range old.Keys {
		if isStartupOnly(path, k.Name) {
			s.Keys = append(s.Keys, k)
		}
	}
}

// mergedSub finds the subsections of s with the given name and merges them, because repeated subsections are
// interpreted as one. It returns the merged section, or nil if s has no such subsection.
func mergedSub(s *Section, name string) *Section {
	var first *Section
	s.Subs = slices.DeleteFunc(s.Subs, func(sub *Section) bool {
		switch {
		case sub.Name != name:
			return false
		case first == nil:
			first = sub
			return false
		}
		first.Keys = append(first.Keys, sub.Keys...)
		first.Subs = append(first.Subs, sub.Subs...)
		return true
	})
	return first
}

// findInterface finds the interface section of a link.
func findInterface(root *Section, link int) *Section {
	seen := 0
	for _, t := range root.Subs {
		if t.Name != "totem" {
			continue
		}
		for _, s := range t.Subs {
			if s.Name != "interface" {
				continue
			}
			if linkNumber(s, seen) == link {
				return s
			}
			seen++
		}
	}
	return nil
}

func (s *Section) clone() *Section {
	out := &Section{Name: s.Name, Line: s.Line, Keys: slices.Clone(s.Keys)}
	for _, sub := range s.Subs {
		out.Subs = append(out.Subs, sub.clone())
	}
	return out
}

// Shared returns the settings on which all nodes must agree, sorted by key. It omits logging, access rights and
// paths, which may differ between nodes. It also omits the secret key (authkey), because nodes compare the IDs of
// their secret keys instead.
func (c *Config) Shared() []messaging.CmapEntry {
	var out []messaging.CmapEntry
	for _, e := range c.Entries {
		top, rest, _ := strings.Cut(e.Key, ".")
		switch {
		case top != "totem" && top != "nodelist" && top != "quorum":
		case e.Key == "totem.nodeid" || e.Key == "totem.keyfile" || e.Key == "totem.key":
		case strings.HasPrefix(rest, "interface.") && (strings.HasSuffix(rest, ".bindnetaddr") || strings.HasSuffix(rest, ".addr")):
		case strings.HasPrefix(rest, "device.heuristics."):
		default:
			out = append(out, e)
		}
	}
	// If a key appears twice, the last value wins.
	slices.Reverse(out)
	slices.SortStableFunc(out, func(a, b messaging.CmapEntry) int { return cmp.Compare(a.Key, b.Key) })
	return slices.CompactFunc(out, func(a, b messaging.CmapEntry) bool { return a.Key == b.Key })
}

// Digest returns a hash of the given cmap entries.
func Digest(entries []messaging.CmapEntry) [32]byte { return sha256.Sum256(Text(entries)) }

// Text formats entries as lines, which [ParseText] parses.
func Text(entries []messaging.CmapEntry) []byte {
	var b []byte
	for _, e := range entries {
		b = append(b, e.Key...)
		b = append(b, ' ')
		b = append(b, e.Value...)
		b = append(b, '\n')
	}
	return b
}

// ParseText parses the output of [Text], skipping malformed lines.
func ParseText(text []byte) []messaging.CmapEntry {
	var out []messaging.CmapEntry
	for line := range strings.Lines(string(text)) {
		key, value, ok := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if ok && key != "" {
			out = append(out, messaging.CmapEntry{Key: key, Type: "str", Value: value})
		}
	}
	return out
}

// Disagreements describes the differences between this node's settings and another
// node's. The limit argument caps the number of differences listed.
func Disagreements(own, theirs []messaging.CmapEntry, node messaging.NodeID, limit int) []string {
	var out []string
	for _, c := range changes(theirs, own) {
		if len(out) == limit {
			return append(out, "and more")
		}
		out = append(out, fmt.Sprintf("%s is %s on this node, but %s on node %d",
			c.Key, cmp.Or(c.New, "not set"), cmp.Or(c.Old, "not set"), node))
	}
	return out
}
