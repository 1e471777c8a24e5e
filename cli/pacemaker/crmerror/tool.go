// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmerror

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/output"
)

// Tools returns the crm_error tool.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "crm_error", Short: "explain an error code", Run: Run}}
}

// Run is the entry point of crm_error.
func Run(ctx context.Context, io *cli.IO, args []string) int {
	var kind string
	var names, list bool
	out := output.NewReport("crm_error", args)
	cmd := &cobra.Command{
		Use: "crm_error [--] [CODE…]", Short: "display the name or description of an error code", Args: cobra.ArbitraryArgs,
		RunE: func(_ *cobra.Command, codes []string) error {
			if list && len(codes) > 0 {
				return exit.Errorf(exit.Usage, "crm_error: --list shows every code, so %s cannot be given with it", codes[0])
			}
			return out.Run(io, func() error {
				f := familyOf(kind)
				if list || len(codes) == 0 {
					for code := f.from; code <= f.to; code++ {
						if m, known := f.find(code); known {
							show(out, code, m, names, true)
						}
					}
					return nil
				}
				return explain(out, f, codes, names)
			})
		},
	}
	fs := cmd.Flags()
	fs.BoolVarP(&names, "name", "n", false, "Also show the name that each code has in Pacemaker's source code")
	fs.BoolVarP(&list, "list", "l", false, "List all known codes (the default if no CODE is given)")
	cli.AddVerb(fs, &kind, nil, "exit", "X", false, "Interpret the codes as exit codes of tools")
	cli.AddVerb(fs, &kind, nil, "rc", "r", false, "Interpret the codes as return codes of functions")
	out.Declare(cmd, io)
	return cli.Execute(ctx, io, cmd, args)
}

func familyOf(kind string) *family {
	switch kind {
	case "exit":
		return &exitCodes
	case "rc":
		return &returnCodes
	}
	return &legacyCodes
}

func explain(out *output.Report, f *family, codes []string, names bool) error {
	for _, text := range codes {
		code, err := strconv.ParseInt(text, 10, 32)
		if err != nil {
			return exit.Errorf(exit.Usage, "%q is not a code: it must be an integer", text)
		}
		m, _ := f.find(int(code))
		show(out, int(code), m, names, out.Verbose())
	}
	return nil
}

// show prints the meaning of a code. If the argument columns is true, show also prints the code's number and
// aligns the output in columns. The tool uses the column format for lists of codes and for the -V option.
func show(out *output.Report, code int, m codeInfo, name, columns bool) {
	switch {
	case columns && name:
		out.Printf("% 5d: %-26s  %s\n", code, m.name, m.text)
	case columns:
		out.Printf("% 5d: %s\n", code, m.text)
	case name:
		out.Printf("%s - %s\n", m.name, m.text)
	default:
		out.Printf("%s\n", m.text)
	}
	e := document.New("result-code", "code", strconv.Itoa(code))
	if name {
		document.Set(e, "name", m.name)
	}
	document.Set(e, "description", m.text)
	out.Add(e)
}
