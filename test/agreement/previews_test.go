// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package agreement

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
)

var summaryLine = regexp.MustCompile(`(?m)^  \* (?:(\w+) +(\S+) +\( +(.*?) +\)|(Fence) \(\w+\) (\S+))`)

// simulate returns the actions of crm_simulate's transition summary, in the format of action.String.
func (c cluster) simulate() []string {
	stdout, stderr, code := c.run(c.after, "", "crm_simulate", "--live-check", "--run")
	_, summary, found := strings.Cut(stdout, "Transition Summary:")
	if code != 0 || !found {
		c.Fatalf("crm_simulate exits with %d:\n%s%s", code, stdout, stderr)
	}
	var actions []string
	for _, m := range summaryLine.FindAllStringSubmatch(summary, -1) {
		actions = append(actions, strings.TrimSpace(strings.ToLower(m[1]+m[4])+" "+m[2]+m[5]+" "+m[3]))
	}
	return sorted(actions)
}

// String formats an action like "move web node1 -> node2".
func (a action) String() string {
	where := cmp.Or(a.From, a.To)
	if a.Action == "move" {
		where += " -> " + a.To
	}
	return strings.TrimSpace(a.Action + " " + a.Resource + a.Node + " " + where)
}

// inConsoleWords returns the text with which the console describes an action.
func (a action) inConsoleWords() string {
	return map[string]string{
		"start":   "starts on " + a.To,
		"stop":    "stops on " + a.From,
		"move":    "stops on " + a.From + ", starts on " + a.To,
		"restart": "restarts on " + a.From,
		"fence":   "is fenced",
	}[a.Action]
}

// remark matches the lines of a plan's effects that are not actions.
var remark = regexp.MustCompile(`downtime|^stopped by force|^Not affected|^Nothing`)

// effects returns the console's actions as "OBJECT: TEXT". The argument lists the names that may begin a row.
func effects(page string, objects []string) []string {
	var rows []string
	object := ""
	for _, line := range planSection(page, "Effects") {
		switch {
		case slices.Contains(objects, line):
			object = line
		case remark.MatchString(line):
		default:
			rows = append(rows, object+": "+line)
		}
	}
	return sorted(rows)
}

func TestSimulateShellAndConsolePreviewTheSameActions(t *testing.T) {
	tree := installAgents(t)
	for name, c := range map[string]struct {
		running, change string
		want, stopping  []string
		// crm_simulate does not know that the DC will set have-watchdog.
		simulateDiffers bool
	}{
		"nothing": {running: healthy, change: "rsc_defaults resource-stickiness=1"},
		"start":   {running: healthy, change: "primitive new ocf:test:service\nlocation l new 1: node3", want: []string{"start new node3"}},
		"move": {
			running: healthy, change: "location db-home db 100: node2",
			want: []string{"move db node1 -> node2", "move web node1 -> node2"},
		},
		"restart": {
			running: healthy, change: "primitive db ocf:test:service port=3 op monitor interval=10s",
			want: []string{"restart db node1", "restart web node1"},
		},
		"ban": {
			running: healthy, change: "location l db rule -inf: defined #uname",
			want: []string{"stop db node1", "stop web node1"}, stopping: []string{"db", "web"},
		},
		"fence": {running: healthy, change: "node 4: node4", want: []string{"fence node4"}},
		"second transition": {
			running: healthy,
			change: "primitive new ocf:test:service\nprimitive report ocf:test:service meta critical=false\n" +
				"colocation c inf: report new\nlocation home new 10: node3\nlocation l report rule -inf: #uname ne node2",
			want: []string{"move new node2 -> node3", "start new node2", "start report node2", "stop report node2"},
		},
		"watchdog": {
			change: "property stonith-watchdog-timeout=10s\nprimitive new ocf:test:service",
			want:   []string{"start new node1"}, simulateDiffers: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			cl := newCluster(t, tree, c.running, c.change)
			r, text := cl.commit("--dry-run force")
			var all, first, rows []string
			for _, a := range r.Actions {
				all = append(all, a.String())
				if a.Transition == 1 {
					first = append(first, a.String())
				}
				rows = append(rows, a.Resource+a.Node+": "+a.inConsoleWords())
			}
			if !slices.Equal(sorted(all), c.want) || !slices.Equal(r.Stopping, c.stopping) || !r.Changed || r.Committed {
				t.Errorf("the shell previews %+v, want %q with %q stopping:\n%s", r, c.want, c.stopping, text)
			}
			if diff := gocmp.Diff(cl.simulate(), sorted(first)); diff != "" && !c.simulateDiffers {
				t.Errorf("-crm_simulate +shell:\n%s", diff)
			}
			objects := []string{"db", "web", "new", "report", "power", "node4"}
			if diff := gocmp.Diff(sorted(rows), effects(cl.plan(), objects)); diff != "" {
				t.Errorf("-shell +console:\n%s", diff)
			}
		})
	}
}
