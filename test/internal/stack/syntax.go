// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The syntax of a verb is a list of its arguments, separated by spaces. An argument has the form NAME=TYPE. The type is
// a list of words that are separated by "|", or one of the following:
//
//	D  a duration     N  a number     R  a regular expression     S  any text
//	M  a machine, or a list of machines (see [world.pick])
const (
	actionWords = "start|stop|promote|demote|migrate_to|migrate_from|probe|monitor|reload-agent"
	daemonWords = "messagingd|cibd|lrmd|pengined|transitiond|crmd"

	// stepSyntax lists the arguments that every step accepts.
	stepSyntax = "after=D healed=S as=S via=M on=" + actionWords + "|notify|queued|fence|switched|unfence|join|merge"
)

// configSyntax holds the syntax of the verbs that describe the cluster. All other verbs are steps.
var configSyntax = map[string]string{
	"cluster": "nodes=N token=D fencing=device|watchdog|none fence-time=D fence-lag=D boot-time=D start-spread=D " +
		"compute-time=D latency=D small=S unplugged=S timing=N start-standby=S evidence=true|late|wrong " +
		"auto-tie-breaker=S faults=none no-quorum-policy=S batch-limit=N node-action-limit=N stonith-action=reboot|off " +
		"options=S qdevice=ffsplit timings=S tier=full check=promised saboteur=yes unchecked=G3|G4|G3,G4" +
		syntaxOf(extraClusterOptions, extraOperationOptions),
	"device": "kind=switch|strips|fabric|reservation|sbd level=N time=D delay=S action-limit=N paths=N",
	"remote": "name=S reconnect=S prefer=S after=S meta=S",
	"bundle": "name=S replicas=N prefer=S start=D stop=D meta=S",
	"cib":    "xml=S remove=S",
	"resource": "name=S kind=primitive|vm|clone|unique|promotable copies=N group=S guest=S after=S beside=S prefer=S " +
		"max=N notify=S priority=S on-fail=S on-fail-of=S failure-timeout=S migration-threshold=N ticket=S " +
		"second-monitor=D start-delay=D start-delay-of=S degraded=S pull=S bundle=S meta=S clone-meta=S " +
		strings.ReplaceAll(actionWords+"|", "|", "=D ") + syntaxOf(extraPrimitiveOptions, extraCloneOptions),
}

// A verb describes one kind of step.
type verb struct {
	run    func(*world, Line)
	syntax string
}

// stepTable returns the verbs of all steps.
func stepTable() map[string]verb {
	const daemon = "node=M for=D daemon=" + daemonWords
	return withInterventions(map[string]verb{
		"kill":          {(*world).killDaemon, daemon},
		"hang":          {(*world).hangDaemon, daemon},
		"crash-loop":    {(*world).loopDaemon, daemon + " lives=D down=D"},
		"freeze":        {(*world).freezeMachine, "node=M for=D"},
		"power-off":     {(*world).cutPower, "node=M for=D disk=empty"},
		"shutdown":      {(*world).shutDown, "node=M for=D disk=empty"},
		"cold-start":    {(*world).coldStart, "first=M gap=D orderly=S empty=N"},
		"partition":     {(*world).partition, "node=M for=D one-way=S arbiter=cut"},
		"step-clock":    {(*world).stepClock, "node=M by=D"},
		"fill-disk":     {(*world).fillDisk, "node=M for=D of=journal|cib"},
		"crash-service": {(*world).breakService, "resource=S node=M sick=S"},
		"fail-action":   {(*world).failAction, "resource=S node=M times=N for=D how=error|timeout|unkillable|degraded action=notify|" + actionWords},
		"break-device":  {(*world).breakDevice, "device=S for=D how=fails|hangs|slow|late|lies|denies"},
		"lose-sbd":      {(*world).loseSBDDisk, "node=M for=D"},
		"cut-arbiter":   {(*world).cutArbiter, "node=M for=D"},
		"kill-arbiter":  {(*world).killArbiter, "for=D"},
		"break-path":    {(*world).breakPath, "node=M device=S how=fails|hangs|missing"},
		"defect":        {(*world).addDefect, "node=M resource=S code=N action=notify|" + actionWords},
		"sabotage":      {(*world).sabotage, "of=plans|status for=D every=D seed=N"},

		"unfence":       {(*world).unfenceByHand, "node=M"},
		"restart-lrmd":  {(*world).restartExecutor, "node=M"},
		"write":         {(*world).writeNotes, "times=N"},
		"refresh":       {(*world).refresh, "resource=S node=M"},
		"cleanup":       {(*world).cleanUp, "resource=S node=M"},
		"clear-history": {(*world).clearHistory, ""},
		"fence":         {(*world).fenceByHand, "node=M action=reboot|off"},
		"terminate":     {(*world).setTerminate, "node=M"},
		"maintenance":   {(*world).maintenance, "for=D"},
		"unmanage":      {(*world).unmanage, "resource=S node=M for=D"},
		"standby":       {(*world).standby, "node=M for=D"},
		"move":          {(*world).move, "resource=S to=M for=D"},
		"ban":           {(*world).ban, "resource=S node=M for=D"},
		"delete":        {(*world).deleteResource, "resource=S for=D"},
		"disable":       {(*world).disable, "resource=S for=D"},
		"set":           {(*world).setParameter, "resource=S reload=S agent=S"},
		"attribute":     {(*world).setAttribute, "resource=S node=M name=S value=S transient=S"},
		"option":        {(*world).setOption, "name=S value=S"},
		"edit":          {(*world).edit, "xml=S remove=S"},
		"rename":        {(*world).rename, "resource=S to=S"},
		"confirm":       {(*world).confirmFencing, "node=M"},
		"ticket":        {(*world).setTicket, "revoke=S"},
		"connection":    {(*world).changeConnection, "do=disable|set|move for=D"},
		"add-node":      {(*world).joinNewNode, ""},
		"remove-node":   {(*world).removeNode, "node=M"},

		"expect": {(*world).expect, "resource=S runs=M not-on=M promoted=M count=N fenced=M up=M down=M dc=M quorate=M " +
			"trace=R times=N no-trace=R since=S cib=S no-cib=S node=M within=D for=D at=end"},
	})
}

func syntaxOf(lists ...[]Arg) string {
	var b strings.Builder
	for _, a := range slices.Concat(lists...) {
		b.WriteString(" " + a.Name + "=S")
	}
	return b.String()
}

// argumentTypes returns the type of each argument of a verb, or nil if the verb is unknown.
func argumentTypes(name string) map[string]string {
	syntax, ok := configSyntax[name]
	if !ok {
		v, ok := stepTable()[name]
		if !ok {
			return nil
		}
		syntax = stepSyntax + " " + v.syntax
	}
	types := map[string]string{}
	for word := range strings.FieldsSeq(syntax) {
		arg, kind, _ := strings.Cut(word, "=")
		types[arg] = kind
	}
	return types
}

// validate checks the line's verb, and the names and values of its arguments.
func (l Line) validate() error {
	types := argumentTypes(l.Verb)
	if types == nil {
		return fmt.Errorf("%q is not a known verb; syntax.go lists them", l.Verb)
	}
	for _, a := range l.Args {
		kind, ok := types[a.Name]
		if !ok {
			return fmt.Errorf("%s has no argument %q; use %s", l.Verb, a.Name, strings.Join(slices.Sorted(maps.Keys(types)), ", "))
		}
		if err := validateValue(kind, a.Value); err != nil {
			return fmt.Errorf("argument %s: %w", a.Name, err)
		}
	}
	if l.Verb == "expect" {
		return validateExpectation(l)
	}
	return nil
}

func validateValue(kind, value string) (err error) {
	switch {
	case value == "":
		err = errEmptyValue
	case kind == "D":
		_, err = time.ParseDuration(value)
	case kind == "N":
		_, err = strconv.Atoi(value)
	case kind == "R":
		_, err = regexp.Compile(value)
	case kind != "S" && kind != "M" && !slices.Contains(strings.Split(kind, "|"), value):
		err = fmt.Errorf("%q is not one of %s", value, kind)
	}
	return err
}
