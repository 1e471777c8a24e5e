// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heartbeat

import (
	"io/fs"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/quorate/quorate/cli/quorate/convert/plan"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/internal/savedtext"
	"github.com/quorate/quorate/internal/value"
)

const (
	supportedDirectives = `node cluster autojoin keepalive deadtime warntime initdead deadping udpport bcast udp mcast mcast6 ucast ucast6
		serial rds tipc baud hopfudge ping ping6 ping_group hbaping auto_failback nice_failback crm pacemaker release2 respawn failfast
		watchdog stonith stonith_host logfacility logfile debugfile use_logd debug compression quorum_server`
	// internalDirectives lists the directives that tuned heartbeat's internals. Dropping them has no visible
	// effect.
	internalDirectives = `uuidfrom apiauth conn_logd_time rtprio realtime hbgenmethod msgfmt compression_threshold traditional_compression
		max_rexmit_delay log_badpack syslogmsgfmt coredumps coreroot register_to_apphbd env memreserve normalpoll crm_daemon_dir
		crmd_spawns_pengine record_config_changes record_pengine_inputs enable_config_writes`
)

// A directive is one line of ha.cf, such as "deadtime 30". A directive with an empty name means that the file has
// no such line.
type directive struct {
	at   plan.Place
	name string
	args []string
	rest string // the arguments as written, commas included
}

func (d directive) value() string {
	if len(d.args) == 0 {
		return ""
	}
	return d.args[0]
}

// withLocation prefixes a text with the file name and line number of the ha.cf directive.
func (d directive) withLocation(reason string) string { return d.at.String() + ": " + reason }

type directives []directive

func (ds directives) all(names ...string) directives {
	return slices.DeleteFunc(slices.Clone(ds), func(d directive) bool { return !slices.Contains(names, d.name) })
}

func (ds directives) last(names ...string) directive {
	if all := ds.all(names...); len(all) > 0 {
		return all[len(all)-1]
	}
	return directive{at: plan.Place{File: configFile}}
}

// Parameter returns the value of the named directive, given the content of an ha.cf file. It returns "" if the
// file has no such directive.
func Parameter(config []byte, name string) (string, error) {
	text, err := savedtext.Decode(config)
	return parseConfig(strings.Split(text, "\n")).last(name).rest, err
}

func parseConfig(lines []string) directives {
	var ds directives
	for i, line := range lines {
		line, _, _ = strings.Cut(line, "#")
		if words := strings.FieldsFunc(line, func(r rune) bool { return r == ',' || unicode.IsSpace(r) }); len(words) > 0 {
			_, rest, _ := strings.Cut(line, words[0])
			ds = append(ds, directive{plan.Place{File: configFile, Line: i + 1}, words[0], words[1:], strings.TrimSpace(rest)})
		}
	}
	return ds
}

// read returns the lines of ha.cf, authkeys or haresources.
func (c *converter) read(name string) ([]string, bool) {
	data, err := fs.ReadFile(c.in.Dir, name)
	if err != nil {
		c.Errorf(plan.Place{File: name}, "cannot %v: copy the file from another node, or specify its directory with --from", err)
		return nil, false
	}
	text, err := savedtext.Decode(data)
	if err != nil {
		c.Errorf(plan.Place{File: name}, "%v", err)
	}
	return strings.Split(text, "\n"), err == nil
}

func (c *converter) readConfig() bool {
	text, ok := c.read(configFile)
	known := strings.Fields(supportedDirectives + " " + internalDirectives)
	for _, d := range parseConfig(text) {
		switch {
		case !slices.Contains(known, d.name):
			c.Errorf(d.at, "illegal directive %q%s", d.name, nearest.Aside(d.name, known))
		case len(d.args) == 0:
			c.Errorf(d.at, "%s needs a value", d.name)
		default:
			c.config = append(c.config, d)
		}
	}
	return ok
}

const on, off = "on", "off"

// parseChoice parses the value of an ha.cf directive. The value must be "on", "off" or one of
// the extra words that the caller allows. An absent directive counts as "off".
func (c *converter) parseChoice(d directive, others ...string) string {
	word := strings.ToLower(d.value())
	switch yes, ok := value.Bool(word); {
	case slices.Contains(others, word):
		return word
	case yes:
		return on
	case !ok && d.name != "":
		c.Errorf(d.at, "%s cannot be %q: expected one of %s", d.name,
			d.value(), strings.Join(append([]string{on, off}, others...), ", "))
	}
	return off
}

// parseDuration parses a directive's value as a duration. The value is in seconds, optionally
// with a fraction, or in milliseconds.
func (c *converter) parseDuration(name string, absent time.Duration) (time.Duration, directive) {
	d := c.config.last(name)
	if d.name == "" {
		return absent, d
	}
	number, millis := strings.CutSuffix(strings.ToLower(d.value()), "ms")
	unit := "s"
	if millis {
		unit = "ms"
	}
	t, err := time.ParseDuration(number + unit)
	if err != nil || strings.Trim(number, "0123456789.") != "" || t < time.Millisecond || t > 24*time.Hour {
		c.Errorf(d.at, "%s %q is not a valid time: specify seconds without a unit (2, 0.5) or milliseconds (500ms), up to a day",
			name, d.value())
		return absent, d
	}
	if len(d.args) > 1 {
		c.Notef(d.at, "%s %q is read as %v: the text after the first number is ignored", name, d.rest, t)
	}
	return t, d
}
