// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package plan

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/messaging/conf"
)

// Corosync returns corosync.conf, after checking that the daemon's parser accepts it.
func (p *Plan) Corosync() ([]byte, error) {
	root := &section{}
	totem := root.sub("totem")
	totem.keys.Set("version", 2, "the only version of this format")
	links := 0
	for _, n := range p.Nodes {
		s := root.sub("nodelist").add("node")
		s.keys.Set("name", n.Name, n.Why)
		s.keys.Set("nodeid", n.ID, "")
		if n.Votes != 1 {
			s.keys.Set("quorum_votes", n.Votes, "")
		}
		s.keys = append(s.keys, n.Links...)
		links = max(links, len(n.Links))
	}
	for link := 0; link < links && p.Port != 0; link++ {
		s := totem.add("interface")
		s.keys.Set("linknumber", link, "")
		s.keys.Set("mcastport", p.Port, "the old cluster's port, kept because firewall rules may refer to it")
	}
	root.sub("quorum").keys.Set("provider", "corosync_votequorum", "quorum is decided by counting the nodes' votes")
	for _, k := range p.Ring {
		s, path := root, strings.Split(k.Name, ".")
		for _, name := range path[:len(path)-1] {
			s = s.sub(name)
		}
		s.keys.Set(path[len(path)-1], k.Value, k.Why)
	}
	lines := root.lines("")
	text := []byte(strings.Join(lines, "\n") + "\n")
	ring, err := conf.Read("corosync.conf", text)
	if err == nil {
		err = errors.Join(ring.Introduced(nil)...)
	}
	if fault, ok := errors.AsType[*conf.SyntaxError](err); ok {
		return nil, fmt.Errorf("the generated corosync.conf has the invalid line %q: %s",
			strings.TrimSpace(lines[fault.Line-1]), fault.Text)
	}
	return text, err
}

type section struct {
	name string
	keys Settings
	subs []*section
}

func (s *section) add(name string) *section {
	s.subs = append(s.subs, &section{name: name})
	return s.subs[len(s.subs)-1]
}

func (s *section) sub(name string) *section {
	if i := slices.IndexFunc(s.subs, func(x *section) bool { return x.name == name }); i >= 0 {
		return s.subs[i]
	}
	return s.add(name)
}

func (s *section) lines(indent string) []string {
	var out []string
	line := func(text string) { out = append(out, indent+strings.ReplaceAll(text, "\n", " ")) }
	for _, k := range s.keys {
		if k.Why != "" {
			line("# " + k.Why)
		}
		line(k.Name + ": " + k.Value)
	}
	for _, sub := range s.subs {
		line(sub.name + " {")
		out = append(out, sub.lines(indent+"    ")...)
		line("}")
	}
	return out
}
