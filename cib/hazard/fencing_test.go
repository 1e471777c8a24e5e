// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// fencingCIB builds a CIB with the nodes a and b. Each line is "ID AGENT NAME=VALUE...", "level PATTERN INDEX DEVICES" or
// "option NAME=VALUE". A pattern that is a node's name selects that node by name.
func fencingCIB(t *testing.T, lines ...string) *etree.Element {
	t.Helper()
	var s sample
	for i, line := range lines {
		switch words := strings.Fields(line); words[0] {
		case "option":
			s.options = words[1]
		case "level":
			attr := map[bool]string{true: "target", false: "target-pattern"}[words[1] == "a" || words[1] == "b"]
			s.rest += fmt.Sprintf(`<fencing-level id="l%d" %s="%s" index="%s" devices="%s"/>`, i, attr, words[1], words[2], words[3])
		default:
			pairs := nvpairs(words[0], strings.Join(words[2:], ";"))
			s.resources += fmt.Sprintf(`<primitive id="%s" class="stonith" type="fence_%s"><instance_attributes>%s</instance_attributes>`+
				`<meta_attributes>%[3]s</meta_attributes></primitive>`, words[0], words[1], pairs)
		}
	}
	s.rest = "<fencing-topology>" + s.rest + "</fencing-topology>"
	root := s.cib(t)
	document.Add(document.Section(root, "nodes"), "node", "id", "2", "uname", "b")
	return root
}

func TestUnsafeFencingIsRefusedOrBarred(t *testing.T) {
	const (
		strips = "p apc ip=1 pcmk_host_list=a,b; q apc ip=2 pcmk_host_list=a,b; "
		disks  = "p scsi devices=/x provides=unfencing; q scsi devices=/y provides=unfencing; "
	)
	// The field barred lists each device and node for which some reboot is forbidden.
	for _, c := range []struct{ config, refused, barred string }{
		{"p apc plug=1 pcmk_host_list=a,b", "fence-plug:p", "pa pb"},
		{"p apc port=1 pcmk_host_list=a pcmk_host_map=b:2", "fence-plug:p", "pa pb"},
		{"p apc plug=1 pcmk_host_list=a pcmk_host_check=none", "fence-plug:p", "pa pb"},
		{"p mpath key=1 pcmk_host_argument=key pcmk_host_list=a,b provides=unfencing", "fence-plug:p", "pa pb"},
		{"p ipmilan ip=1 pcmk_host_list=a,b", "fence-plug:p", "pa pb"},
		{"p apc plug=1; level . 1 p", "fence-plug:p", "pa pb"},
		{"p apc plug=1", "", "pa pb"},
		{"p ipmilan ip=1; level a 1 p", "", "pb"},
		{"p ipmilan ip=1; q ipmilan ip=2; level a 1 p; level b 1 q", "", ""},
		{"p apc plug=1 pcmk_host_list=A,a.example.com", "", ""},
		{"p apc plug=dynamic pcmk_host_list=a,b", "", ""},
		{"p x port=22 pcmk_host_argument=uuid", "", ""},
		{"p ipmilan port_as_ip=1 pcmk_host_list=a,b", "", ""},
		{"p apc plug=1 pcmk_host_list=a,b target-role=Stopped", "", ""},
		{"p apc plug=1 pcmk_host_list=a,b; option waived-rules=fence-plug:p", "", ""},

		{"p apc method=Cycle pcmk_host_map=a:1,2 pcmk_host_list=a,b", "fence-cycle:p", "pa"},
		{"p apc method=cycle plug=1,2 pcmk_host_list=a", "fence-cycle:p", "pa pb"},
		{"p apc method=cycle pcmk_host_map=a:1", "", ""},

		{"p x pcmk_off_action=reboot; q x; level . 1 p,q", "fence-action:p", "pa pb"},
		{"p x; q x pcmk_off_action=REBOOT; level . 1 p; level . 1 q", "fence-action:q", "qa qb"},
		{"p x pcmk_off_action=reboot; q heuristics_ping; level . 1 q,p", "", ""},
		{"p x pcmk_reboot_action=status", "fence-action:p", "pa pb"},

		{"p sbd", "", ""},
		{"p sbd; option stonith-action=poweroff", "fence-sbd-off:p", "pa pb"},
		{"p sbd pcmk_off_action=reboot; option stonith-action=off", "", ""},
		{"p sbd method=onoff", "fence-sbd-off:p", "pa pb"},
		{"p sbd action=off", "fence-sbd-off:p", "pa pb"},
		{"p sbd; q x; level . 1 q,p", "fence-sbd-off:p", "pa pb"},
		{"p quorate_sbd; option stonith-action=off", "", ""},

		{"p scsi", "fence-unfencing:p", "pa pb"},
		{disks + "option x=y", "", "pa pb qa qb"},
		{disks + "level . 1 p,q", "", ""},

		{strips + "option x=y", "", "pa pb qa qb"},
		{strips + "level a 1 p,q", "", "pb qb"},
		{strips + "level a 1 p,q; level b 1 p,q", "", ""},
		{"p x; q x; level a 1 p,q", "", "pb qb"},
		{"p apc pcmk_host_list=a; q ipmilan pcmk_host_list=a", "", ""},

		{strips + "level . 1 p; level ^a 1 q", "fence-level-overlap:a", "pa"},
		{strips + "level . 1 p; level ^a 2 q", "fence-level-overlap:a", ""},
		{strips + "level . 1 p; level ^a 1 q; level a 1 p,q", "", ""},
	} {
		root := fencingCIB(t, strings.Split(c.config, "; ")...)
		if got := waiversOf(Check(Write{Before: fencingCIB(t), After: root})); got != c.refused {
			t.Errorf("%s: refused for %q, want %q", c.config, got, c.refused)
		}
		var barred []string
		for _, b := range Bars(root, time.Time{}) {
			for _, node := range []string{"a", "b"} {
				if b.Forbids("reboot", node, b.Level) {
					barred = append(barred, b.Device+node)
				}
			}
		}
		slices.Sort(barred)
		if got := strings.Join(slices.Compact(barred), " "); got != c.barred {
			t.Errorf("%s: barred %q, want %q", c.config, got, c.barred)
		}
		if c.barred != "" && len(Find(root, time.Time{})) == 0 {
			t.Errorf("%s: no hazard is listed", c.config)
		}
	}
}

func TestUnsafeDeviceDoesNotBlockOtherChanges(t *testing.T) {
	const unsafe = "p apc plug=1 pcmk_host_list=a,b"
	if got := Check(Write{Before: fencingCIB(t, unsafe), After: fencingCIB(t, unsafe+" ip=2", "q x")}); got != nil {
		t.Error(got)
	}
}
