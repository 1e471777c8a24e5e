// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package corosync

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cli"
)

// An option is one parsed command-line option.
type option struct {
	name string // one letter
	arg  string
}

// getopt parses arguments as getopt(3) does. Letters may be grouped, operands may appear
// between options, and "--" ends the options. In spec, a colon after a letter means that
// the option takes an argument.
//
// The "long" argument maps long option names to letters. It is nil for a tool that has no
// long options. Such a tool treats a long option as a group of unknown letters.
//
// If the options include -h, getopt returns only that option, so that a request for help never runs a command.
func getopt(tool string, args []string, spec string, long map[string]string) (opts []option, operands []string, err error) {
	opts, operands, err = scanOptions(tool, args, spec, long)
	if help := (option{name: "h"}); slices.Contains(opts, help) {
		return []option{help}, nil, err
	}
	if len(operands) > 0 && !slices.Contains(toolsWithOperands, tool) {
		err = fmt.Errorf("%s: %w", tool, cli.StrayWord(operands[0]))
	}
	return opts, operands, err
}

// toolsWithOperands lists the tools that check their operands themselves. For any other tool, [getopt] refuses operands.
var toolsWithOperands = []string{"corosync-cmapctl", "corosync-qdevice-net-certutil"}

func scanOptions(tool string, args []string, spec string, long map[string]string) (opts []option, operands []string, err error) {
	for i := 0; i < len(args); i++ {
		a := args[i]
		switch {
		case a == "--":
			return opts, append(operands, args[i+1:]...), nil
		case strings.HasPrefix(a, "--") && long != nil:
			name, value, has := strings.Cut(a[2:], "=")
			name, letter, err := longName(tool, name, long)
			if err != nil {
				return nil, nil, err
			}
			if strings.Contains(spec, letter+":") && !has {
				i++
				if i >= len(args) {
					return nil, nil, fmt.Errorf("%s: option '--%s' requires an argument", tool, name)
				}
				value = args[i]
			}
			opts = append(opts, option{letter, value})
		case len(a) > 1 && a[0] == '-':
			used, err := parseOptionGroup(tool, a[1:], args[i+1:], spec, &opts)
			if err != nil {
				return nil, nil, err
			}
			i += used
		default:
			operands = append(operands, a)
		}
	}
	return opts, operands, nil
}

// longName resolves a long option to its letter. The name may be abbreviated as long as it is
// unambiguous.
func longName(tool, name string, long map[string]string) (full, letter string, err error) {
	if letter, ok := long[name]; ok {
		return name, letter, nil
	}
	for _, known := range slices.Sorted(maps.Keys(long)) {
		switch {
		case !strings.HasPrefix(known, name):
		case letter != "" && letter != long[known]:
			return "", "", fmt.Errorf("%s: option '--%s' is ambiguous", tool, name)
		default:
			full, letter = known, long[known]
		}
	}
	if letter == "" {
		return "", "", fmt.Errorf("%s: unrecognized option '--%s'", tool, name)
	}
	return full, letter, nil
}

// parseOptionGroup parses a group of option letters and returns how many of the following arguments it
// consumed.
func parseOptionGroup(tool, letters string, rest []string, spec string, opts *[]option) (used int, err error) {
	for j := 0; j < len(letters); j++ {
		l := letters[j : j+1]
		at := strings.Index(spec, l)
		if at < 0 || l == ":" {
			return 0, fmt.Errorf("%s: invalid option -- '%s'", tool, l)
		}
		if at+1 >= len(spec) || spec[at+1] != ':' {
			*opts = append(*opts, option{name: l})
			continue
		}
		arg := letters[j+1:]
		if arg == "" {
			if len(rest) == 0 {
				return 0, fmt.Errorf("%s: option requires an argument -- '%s'", tool, l)
			}
			arg, used = rest[0], 1
		}
		*opts = append(*opts, option{l, arg})
		return used, nil
	}
	return used, nil
}
