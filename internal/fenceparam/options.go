// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fenceparam

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/value"
)

// A HostCheck is a method for determining which nodes a device can fence.
type HostCheck string

// The values of pcmk_host_check.
const (
	StaticList  HostCheck = "static-list"
	DynamicList HostCheck = "dynamic-list"
	StatusCheck HostCheck = "status"
	NoCheck     HostCheck = "none"
)

// maxCount is the upper limit for retry counts and for pcmk_action_limit.
const maxCount = 1000

// DefaultRetries is the default total number of attempts for an action.
const DefaultRetries = 2

// Options holds the device parameters that the cluster interprets itself, such as
// pcmk_host_map.
type Options struct {
	// HostArgument is the name of the parameter that receives the target. If it is empty,
	// the name is taken from the agent's metadata. If it is "none", the target is not
	// passed.
	HostArgument string
	HostMap      map[string]string // maps lower-case node names to ports
	HostList     []string
	// HostCheck is the value of pcmk_host_check, or empty if that parameter is not set. See
	// [Options.Check].
	//
	// In two cases, the field is set to [StaticList] instead, so that a misconfigured device cannot fence arbitrary
	// nodes. In the first case, pcmk_host_check is not set, and a host list or host map is set, but neither contains a
	// valid node. In the second case, pcmk_host_check is "status", and the host list is set but contains no valid node.
	HostCheck HostCheck
	DelayMax  time.Duration
	// ActionLimit is how many actions can run on the device at once, or -1 for no limit.
	ActionLimit int

	delayBase time.Duration
	delays    map[string]time.Duration // base delay by lower-case node name
	verbs     map[string]string
	timeouts  map[string]time.Duration
	retries   map[string]int
}

// ParseOptions parses a device's parameters. The error lists all invalid parameters. Even
// if there is an error, the returned options contain the valid parameters and can be
// used.
func ParseOptions(params map[string]string) (Options, error) {
	o := Options{
		HostArgument: params["pcmk_host_argument"],
		ActionLimit:  1,
		verbs:        map[string]string{},
		timeouts:     map[string]time.Duration{},
		retries:      map[string]int{},
	}
	var errs []error
	bad := func(name string) {
		errs = append(errs, fmt.Errorf("fence: parameter %s has the invalid value %q", name, params[name]))
	}
	o.parseTargets(params, bad)
	var ok bool
	if v := params["pcmk_action_limit"]; v != "" {
		if n, ok := value.Int(v); ok && n != 0 && n >= -1 {
			o.ActionLimit = int(min(n, maxCount))
		} else {
			bad("pcmk_action_limit")
		}
	}
	if v := params["pcmk_delay_max"]; v != "" {
		if o.DelayMax, ok = value.Duration(v); !ok {
			bad("pcmk_delay_max")
		}
	}
	if !o.parseDelayBase(params["pcmk_delay_base"]) {
		bad("pcmk_delay_base")
	}
	for _, name := range slices.Sorted(maps.Keys(params)) {
		if params[name] != "" && !o.parsePerAction(name, params[name]) {
			bad(name)
		}
	}
	// Old configurations set action=off to keep a fenced machine off. Pacemaker also substitutes any other value, but
	// an action such as "status" would then count as a fencing.
	if params["action"] == "off" && o.verbs["reboot"] == "" {
		o.verbs["reboot"] = "off"
	}
	return o, errors.Join(errs...)
}

// parseTargets parses the parameters that say which nodes the device can fence. It calls bad for each invalid one.
func (o *Options) parseTargets(params map[string]string, bad func(name string)) {
	hostList, hostMap := strings.TrimSpace(params["pcmk_host_list"]), params["pcmk_host_map"]
	var ok bool
	if o.HostMap, ok = ParseHostMap(hostMap); !ok {
		bad("pcmk_host_map")
	}
	o.HostList = splitHosts(hostList)
	switch c := HostCheck(strings.ToLower(params["pcmk_host_check"])); c {
	case "", StaticList, DynamicList, StatusCheck, NoCheck:
		o.HostCheck = c
	default:
		bad("pcmk_host_check")
	}
	isUnreadable := hostList != "" && len(o.HostList) == 0
	if isUnreadable {
		bad("pcmk_host_list")
	}
	// If the host list or host map is set but contains no valid node, do not let the device fence any node. Treating
	// the device as unrestricted would be unsafe, because it might switch off the same machine for every target.
	if o.HostCheck == StatusCheck && isUnreadable ||
		o.HostCheck == "" && len(o.HostList)+len(o.HostMap) == 0 && strings.TrimSpace(hostList+hostMap) != "" {
		o.HostCheck = StaticList
	}
}

// parsePerAction parses pcmk_ACTION_action, pcmk_ACTION_timeout and pcmk_ACTION_retries.
// It returns false if the value is invalid.
func (o *Options) parsePerAction(name, text string) bool {
	rest, ok := strings.CutPrefix(name, "pcmk_")
	if !ok {
		return true
	}
	action, setting, found := strings.CutLast(rest, "_")
	if !found || action == "" {
		return true
	}
	switch setting {
	case "action":
		o.verbs[action] = text
	case "timeout":
		d, ok := value.Duration(text)
		if !ok {
			return false
		}
		o.timeouts[action] = d
	case "retries":
		n, ok := value.Int(text)
		if !ok || n < 0 {
			return false
		}
		o.retries[action] = int(min(n, maxCount))
	}
	return true
}

// parseDelayBase parses pcmk_delay_base, which is either one delay for all nodes or a
// list of node:delay pairs.
func (o *Options) parseDelayBase(v string) bool {
	v = strings.TrimSpace(v)
	if v == "" {
		return true
	}
	// Try the node:delay form first, because a node name such as "1host" could be misread as a duration.
	m, ok := ParseHostMap(v)
	if len(m) == 0 {
		o.delayBase, ok = value.Duration(v)
		return ok
	}
	o.delays = map[string]time.Duration{}
	for node, text := range m {
		d, good := value.Duration(text)
		// Reject a delay that contains ":" or "=". The duration parser ignores trailing text,
		// so it would read "node1:0s,node2:10s" as one delay for node1 and silently drop the
		// delay for node2.
		ok = ok && good && !strings.ContainsAny(text, ":=")
		o.delays[node] = d
	}
	return ok
}

// ParseHosts parses the node names that an agent's "list" action has printed. Names are separated by commas,
// semicolons, white space or a literal \n.
//
// Agents may print aliases after a node name, and the result includes them. The result
// omits duplicates, the power states "on" and "off", and lines that look like error
// messages. Each name is cut off at its first invalid character.
func ParseHosts(s string) []string {
	lines := slices.DeleteFunc(strings.Split(strings.ReplaceAll(s, `\n`, "\n"), "\n"), func(line string) bool {
		return strings.Contains(line, "invalid") || strings.Contains(line, "variable")
	})
	return slices.DeleteFunc(splitHosts(strings.Join(lines, "\n")), func(name string) bool {
		return strings.EqualFold(name, "on") || strings.EqualFold(name, "off")
	})
}

// splitHosts parses a configured list of node names. Unlike [ParseHosts], it does not filter out power states or
// error messages, because those appear only in agent output.
func splitHosts(s string) []string {
	isSeparator := func(r rune) bool { return strings.ContainsRune(",; \t\n\r\v\f", r) }
	seen := map[string]bool{}
	var names []string
	for _, field := range strings.FieldsFunc(strings.ReplaceAll(s, `\n`, "\n"), isSeparator) {
		if name := hostPrefix(field); name != "" && !seen[name] {
			seen[name] = true
			names = append(names, name)
		}
	}
	return names
}

// hostPrefix returns the longest prefix of s that is a valid node name.
func hostPrefix(s string) string {
	for i := range len(s) {
		switch c := s[i]; {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '_', c == '-', c == '.':
		default:
			return s[:i]
		}
	}
	return s
}

// ParseHostMap parses node:port or node=port pairs that are separated by semicolons or spaces. A backslash escapes the
// next character. Node names are converted to lower case. Malformed pairs are skipped, and a later pair replaces an
// earlier one for the same node. The boolean result is false if a pair is malformed, ends in a comma or contradicts an
// earlier one.
//
// A pair is also skipped if the next word looks like another outlet of the same node, as in "node1:1 2". If that pair
// were accepted, only the first outlet would be switched off. A node with two power supplies would then keep running
// but count as fenced.
func ParseHostMap(s string) (map[string]string, bool) {
	m := map[string]string{}
	good := true
	var node, previous string
	var cur []rune
	inPort, quoted, afterComma := false, false, false
	end := func() {
		switch {
		case inPort && node != "" && len(cur) > 0:
			key, port := strings.ToLower(node), string(cur)
			good = good && (m[key] == "" || m[key] == port) && !strings.HasSuffix(port, ",")
			m[key], previous, afterComma = port, key, strings.HasSuffix(port, ",")
		case !inPort && string(cur) == ",":
			good, afterComma = false, true
		case !inPort && len(cur) > 0 && (afterComma || looksLikeOutlets(string(cur))):
			delete(m, previous)
			good = false
		case inPort || len(cur) > 0:
			good, previous = false, ""
		}
		node, cur, inPort = "", cur[:0], false
	}
	for _, r := range s {
		switch {
		case quoted:
			quoted = false
			cur = append(cur, r)
		case r == '\\':
			quoted = true
		case r == ';' || r == ' ' || r == '\t' || r == '\n' || r == '\r':
			end()
		case !inPort && (r == ':' || r == '='):
			node, cur, inPort = string(cur), cur[:0], true
		default:
			cur = append(cur, r)
		}
	}
	end()
	return m, good && !quoted
}

// looksLikeOutlets reports whether a stray word in a host map begins with a comma, or consists only of digits, dots and
// commas. Such a word is taken for a list of outlets, not a node name.
func looksLikeOutlets(word string) bool {
	return strings.HasPrefix(word, ",") || strings.Trim(word, "0123456789.,") == ""
}
