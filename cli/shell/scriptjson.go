// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/admin/recipe"
	"github.com/quorate/quorate/cli/exit"
)

// A jsonObject is one line of the output of "script json". The keys are those that crmsh uses.
type jsonObject = map[string]any

var errScriptRequest = errors.New(`expected ["list"], ["show", SERVICE], ["verify", SERVICE, {NAME: VALUE}] ` +
	`or ["run", SERVICE, {NAME: VALUE}]`)

// scriptJSON answers one request of crmsh's JSON interface to the script level. It prints one object per line, and
// reports a failure as an object with the key "error".
func scriptJSON(ctx context.Context, sh *shell, args []string) error {
	answers, err := answerScriptRequest(ctx, sh, strings.Join(args, " "))
	if err != nil {
		answers = []jsonObject{{"error": err.Error()}}
	}
	out := json.NewEncoder(sh.io.Stdout)
	for _, a := range answers {
		if err := out.Encode(a); err != nil {
			return fmt.Errorf("script.json: %w", err)
		}
	}
	if err != nil {
		return exit.Silent(exit.Error)
	}
	return nil
}

func answerScriptRequest(ctx context.Context, sh *shell, text string) ([]jsonObject, error) {
	var verb, name string
	var values jsonObject
	request := []any{&verb, &name, &values}
	in := json.NewDecoder(strings.NewReader(text))
	in.UseNumber()
	if err := in.Decode(&request); err != nil {
		return nil, fmt.Errorf("%w: %w", errScriptRequest, err)
	}
	switch n := len(request); {
	case verb == "list" && n == 1:
		var list []jsonObject
		for _, r := range recipe.Scripts() {
			list = append(list, summarizeRecipe(r))
		}
		return list, nil
	case verb == "show" && n == 2:
		r, err := recipe.Find(name)
		return []jsonObject{describeRecipe(r)}, err
	case (verb == "verify" || verb == "run") && n == 3:
		action, err := runRecipeForJSON(ctx, sh, name, assignments("", values), verb == "verify")
		return []jsonObject{action}, err
	}
	return nil, errScriptRequest
}

func summarizeRecipe(r recipe.Recipe) jsonObject {
	return jsonObject{"name": r.Name, "category": "basic", "shortdesc": r.Short, "longdesc": "The nodes need " + r.Needs + "."}
}

// describeRecipe returns a recipe's summary, with one step that holds all of its parameters.
func describeRecipe(r recipe.Recipe) jsonObject {
	params := []jsonObject{} // a recipe without parameters has an empty list, not null
	for _, p := range r.Params() {
		param := jsonObject{"name": p.Name, "shortdesc": p.Short, "longdesc": "", "required": p.Required, "type": "string"}
		if p.Default != "" {
			param["value"] = p.Default
		}
		params = append(params, param)
	}
	description := summarizeRecipe(r)
	description["steps"] = []jsonObject{{"shortdesc": r.Short, "longdesc": "", "required": true, "parameters": params}}
	return description
}

// assignments converts values to NAME=VALUE arguments. The names in a nested object get its key as a prefix, as in
// virtual-ip:ip.
func assignments(prefix string, values jsonObject) []string {
	var list []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		switch v := values[name].(type) {
		case nil:
		case jsonObject:
			list = append(list, assignments(prefix+name+":", v)...)
		default:
			list = append(list, fmt.Sprintf("%s%s=%v", prefix, name, v))
		}
	}
	return list
}

// runRecipeForJSON runs or verifies a recipe, and returns the result with everything that the shell printed.
func runRecipeForJSON(ctx context.Context, sh *shell, name string, params []string, onlyVerify bool) (jsonObject, error) {
	var printed strings.Builder
	original := sh.io
	defer func() { sh.io = original }()
	sh.io = ioForTool(original, original.Tool)
	sh.io.Stdout = &printed

	const purpose = "Configure cluster resources"
	args := append([]string{name}, params...)
	if onlyVerify {
		err := runRecipe(ctx, sh, append(args, "dry_run=yes"))
		return jsonObject{"name": "cib", "shortdesc": purpose, "longdesc": "", "nodes": "", "text": printed.String()}, err
	}
	err := runRecipe(ctx, sh, args)
	return jsonObject{"shortdesc": purpose, "rc": true, "output": printed.String()}, err
}
