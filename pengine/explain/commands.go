// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"strings"

	"github.com/quorate/quorate/cib/location"
	"github.com/quorate/quorate/internal/quote"
)

// String describes the edit as a condition, such as "without constraint c1".
func (e Edit) String() string {
	where := ""
	if e.Node != "" {
		where = " on " + e.Node
	}
	switch e.Kind {
	case RemoveConstraint:
		return "without constraint " + e.ID
	case SetScore:
		return "with score " + e.Value + " for " + e.ID
	case SetMeta:
		return "with " + e.Name + "=" + e.Value + " for " + e.Resource
	case SetOption:
		return "with the cluster option " + e.Name + "=" + e.Value
	case SetNodeAttr:
		if e.Value == "" {
			return "without the " + e.Name + " attribute on " + e.Node
		}
		return "with " + e.Name + "=" + e.Value + " for " + e.Node
	case SetCapacity:
		return "with a capacity of " + e.Name + "=" + e.Value + where
	case CleanUp:
		if where == "" {
			where = " on all nodes"
		}
		return "after you fix the cause and clean up " + e.Resource + where
	case Forget:
		return "if a new probe found " + e.Resource + " stopped" + where
	case BringUp:
		return "with " + e.Node + " online"
	case GrantTicket:
		return "with ticket " + e.ID + " granted and active"
	case RegainQuorum:
		return "with quorum"
	case Prefer:
		return "with " + e.Resource + " moved to " + e.Node
	case Ban:
		return "with " + e.Resource + " banned from " + e.Node
	case Allow:
		return "with " + e.Resource + " allowed" + where
	}
	return string(e.Kind)
}

// Command returns the shell command that makes the edit. It returns "" if no single
// command can make the edit, or if a name contains characters that would change the
// meaning of the command.
func (e Edit) Command() string {
	for _, s := range []string{e.ID, e.Resource, e.Node, e.Name} {
		if strings.HasPrefix(s, "-") || !quote.Plain(s) {
			return ""
		}
	}
	if !quote.Plain(e.Value) {
		return ""
	}
	switch e.Kind { // these edits embed names in XML or in an XPath expression
	case RemoveConstraint, SetScore, Allow, GrantTicket:
		if strings.ContainsAny(e.ID+e.Resource+e.Node+e.Name+e.Value, "\"<&") {
			return ""
		}
	}
	return e.command()
}

func (e Edit) command() string {
	rsc, node, name, value := quote.Shell(e.Resource), quote.Shell(e.Node), quote.Shell(e.Name), quote.Shell(e.Value)
	switch e.Kind {
	case RemoveConstraint:
		if rsc, ok := strings.CutPrefix(e.ID, location.PreferPrefix); ok {
			return "crm_resource --clear --resource " + quote.Shell(rsc)
		}
		if rest, ok := strings.CutPrefix(e.ID, location.BanPrefix); ok {
			if i := strings.LastIndex(rest, "-on-"); i > 0 {
				return "crm_resource --clear --resource " + quote.Shell(rest[:i]) + " --node " +
					quote.Shell(rest[i+len("-on-"):])
			}
		}
		return "cibadmin --delete --xpath " + quote.Shell(`//constraints/*[@id="`+e.ID+`"]`)
	case SetScore:
		return "cibadmin --modify --xpath " + quote.Shell(`//`+e.Name+`[@id="`+e.ID+`"]`) + " --xml-text " +
			quote.Shell(`<`+e.Name+` id="`+e.ID+`" score="`+e.Value+`"/>`)
	case SetMeta:
		return "crm_resource --resource " + rsc + " --meta --set-parameter " + name + " --parameter-value " + value
	case SetOption:
		return "crm_attribute --name " + name + " --update " + value
	case SetNodeAttr:
		cmd := "crm_attribute --node " + node + " --name " + name
		if e.Lifetime != "" {
			cmd += " --lifetime " + e.Lifetime
		}
		if e.Value == "" {
			return cmd + " --delete"
		}
		return cmd + " --update " + value
	case SetCapacity:
		return "crm_attribute --node " + node + " --utilization --name " + name + " --update " + value
	case CleanUp:
		if e.Node == "" {
			return "crm_resource --cleanup --resource " + rsc
		}
		return "crm_resource --cleanup --resource " + rsc + " --node " + node
	case Forget:
		return "crm_resource --refresh --resource " + rsc + " --node " + node
	case Allow:
		more := ""
		if e.Value != "" {
			more = ` resource-discovery="` + e.Value + `"`
		}
		return "cibadmin --modify --allow-create --scope constraints --xml-text " +
			quote.Shell(
				`<constraints><rsc_location id="allow-`+e.Resource+`-on-`+e.Node+`" rsc="`+e.Resource+`" node="`+e.Node+`" score="0"`+more+`/></constraints>`,
			)
	case GrantTicket:
		// Omit --force, so that crm_ticket first warns the user that another site might hold the ticket.
		return "crm_ticket --ticket " + quote.Shell(e.ID) + " --activate --grant"
	case Prefer:
		return "crm_resource --move --resource " + rsc + " --node " + node
	case Ban:
		return "crm_resource --ban --resource " + rsc + " --node " + node
	}
	return ""
}
