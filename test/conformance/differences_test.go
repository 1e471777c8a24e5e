// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conformance

// A difference explains why some command lines have another result with our tools, and states both exit codes.
type difference struct {
	why          string
	theirs, ours int
	lines        []string
}

// deliberateDifferences lists the command lines on which our tools differ from Pacemaker 2.1.5 on purpose.
var deliberateDifferences = []difference{
	// Our tools refuse mistakes that Pacemaker's tools overlook.
	{"a mistake in the command line is reported", 0, 64, []string{
		`iso8601`, `crm_mon -1 --output-as=yaml`, `crm_failcount -r web -N node1 -G -n monitor -I often`,
	}},
	{"a word that is not an option is not ignored", 0, 64, []string{
		`crm_attribute -n batch-limit -v 5 operand`, `crm_diff -o cib.xml -n cib.xml operand`, `crm_ticket -t gold -s operand`,
		`crm_mon -1 operand`, `crmadmin -N operand other`, `iso8601 -d 2026-03-01 operand`,
	}},
	{"a word that is not an option is not ignored", 110, 64, []string{`crm_rule -c -r cli-prefer-rule-idle operand`}},
	{"--delete-attr takes no value, as documented, although Pacemaker 2.1.5 demands one", 0, 64, []string{
		`crm_attribute -n cluster-name --delete-attr yes`,
	}},
	{"an unknown node has no fail count", 0, 105, []string{`crm_failcount -r web -N nosuch -G`}},
	{"a missing file is an error", 0, 105, []string{`crm_mon -1 -x nosuch.xml`}},
	{"an unknown section is not taken to mean the whole CIB", 0, 78, []string{`cibadmin -Q -o bogus`}},
	{"an invalid XPath is not an empty result", 105, 64, []string{`cibadmin -Q -A '///'`}},
	{"truncated XML is refused, not completed", 0, 65, []string{`crm_diff -O '<a' -N '<a/>'`}},
	{"truncated XML is refused, not completed", 108, 78, []string{`cibadmin -C -o resources -X '<primitive'`}},
	{"bad input is reported without a failed assertion", 105, 65, []string{`crm_rule -c -r cli-prefer-rule-idle -X '<cib'`}},
	{"bad input is reported without a failed assertion", 70, 65, []string{`crm_simulate -x nosuch.xml`}},

	// Our tools accept more.
	{"Pacemaker 3 accepts this", 64, 0, []string{`crm_attribute -N node1 -t nodes -P 'si.*' -D`, `cibadmin -Ef '-?'`}},
	{"the meaning is clear, although Pacemaker refuses the command line", 64, 0, []string{
		`crm_resource -rweb -pfake -vtwo`, `crm_master -r db --uname node1 -l reboot -G`, `crm_failcount -r web -N node1`, `crm_mon -w`,
	}},
	{"the name of a section may have capital letters, as a lifetime may", 76, 0, []string{
		`crm_attribute -t CRM_CONFIG -n cluster-name -G`,
	}},

	// The exit codes are equal, but the CIBs differ.
	{"a file gets the version that a cluster would give it", 0, 0, []string{
		`cibadmin -B`, `cibadmin -Mc -o nodes -X '<node id="3" uname="node3"/>'`,
	}},
	{"a move replaces an earlier move in one write instead of two", 0, 0, []string{`crm_resource -r idle -M -N node1`}},
	{"a commit reaches a CIB file, which Pacemaker's tool leaves unchanged", 0, 0, []string{
		`crm_shadow -b -c copy && CIB_shadow=copy crm_attribute -n cluster-name -v other && crm_shadow -f -C copy`,
	}},
	{"earlier releases of Quorate drop the equals sign after a short option", 0, 0, []string{`crm_attribute -n cluster-name -v=other`}},
}
