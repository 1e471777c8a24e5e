// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cli"
)

// ReplayOptions selects what [Replay] shows. With the zero value, it shows only the status of the cluster.
type ReplayOptions struct {
	Scores      bool   // run the scheduler, and show the allocation scores
	Utilization bool   // run the scheduler, and show the nodes' utilization
	DotFile     string // run the scheduler, and write only the transition graph, to this file
	Why         string // explain only this RESOURCE[@NODE]
}

// Replay prints what crm_simulate prints for a saved scheduler input.
func Replay(stdio *cli.IO, input *etree.Element, o ReplayOptions) error {
	f := &flags{file: "-", dot: o.DotFile}
	f.o.Scores, f.o.Utilization, f.o.Quiet = o.Scores, o.Utilization, o.DotFile != ""
	if o.Why != "" {
		f.why = []string{o.Why}
	}
	f.setImpliedOptions()
	out := &textOutput{out: stdio.Stdout, err: stdio.Stderr}
	defer out.flush()
	f.o.Out = out
	return f.simulate(input, func(line string) { stdio.Errorf("%s\n", line) })
}
