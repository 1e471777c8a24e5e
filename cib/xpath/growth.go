// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package xpath

import (
	"fmt"
	"regexp/syntax"
	"slices"
	"strings"
)

// This file bounds replace() and string-join(), the two functions whose results can be much longer than their
// arguments, and the regular expression searches of replace() and matches(). The XPath library cannot be interrupted
// during a call, so the worst case is charged in advance.

const (
	// maxGrowth limits the factor by which nested calls of replace() may lengthen a string.
	maxGrowth = 4096
	// unaffordable is a cost, in bytes of text, that exceeds every budget. Products of costs stop at this value.
	unaffordable = 1 << 40
	// costPerInstruction is the cost of running one instruction of a regular expression on one byte.
	costPerInstruction = 4
	// maxInstructions limits the size of a regular expression. The library compiles it before any cost is charged.
	maxInstructions = 1 << 16
	// longestNumber is an upper bound on the length of a computed number as a string.
	longestNumber = 350
	// longestCount is an upper bound on the length of a count, position or boolean as a string.
	longestCount = 8
)

// A growingCall is a call of matches(), replace() or string-join().
type growingCall struct {
	name  string
	start int      // offset of the first argument in the expression
	args  []string // the source text of the arguments
}

// A search describes the regular expression search of one call of matches() or replace().
type search struct {
	// once is set if the search stops at the first match. It then reads each byte only once.
	once         bool
	instructions int64 // the size of the pattern
	// repeats is set if the pattern can match text of any length. The search for each match may then read the rest of
	// the string, which takes quadratic time.
	repeats bool
	// scale is the factor by which the searched string can be longer than the longest text that it is made of.
	scale int64
}

// cost returns the cost of the search if its string is made of texts of at most n bytes.
func (s search) cost(n int) int64 {
	length, lookahead := product(int64(n), s.scale), s.instructions
	switch {
	case s.once:
		lookahead = 1
	case s.repeats:
		lookahead = length
	}
	return product(length, lookahead, s.instructions, costPerInstruction)
}

// addGrowth adds the cost of the calls to p. The calls must be in the order of their appearance.
func (p *callCost) addGrowth(calls []growingCall) error {
	for _, c := range calls {
		if err := c.checkArguments(); err != nil {
			return err
		}
	}
	var growth, fixed int64 = 1, 0
	for i, c := range calls {
		if c.name == "string-join" {
			continue
		}
		inner := c.nested(calls[i+1:])
		growth = max(growth, product(growthOf(inner), c.growth()))
		if growth > maxGrowth {
			return fmt.Errorf("%w: replace() could make a string more than %d times as long", ErrBound, maxGrowth)
		}
		s, err := c.search(inner)
		if err != nil {
			return err
		}
		p.searches = append(p.searches, s)
		fixed += s.cost(ownText(c.args[0]))
	}
	p.value = product(p.value, growth)
	p.fixed = product(p.fixed, growth) + fixed
	return nil
}

// checkArguments requires string literals for all arguments but the first. Their size is then known in advance.
func (c growingCall) checkArguments() error {
	count, literals := 3, "the pattern and the replacement"
	switch c.name {
	case "matches":
		count, literals = 2, "the pattern"
	case "string-join":
		count, literals = 2, "the separator"
	}
	if len(c.args) != count {
		return fmt.Errorf("%w: %s() takes %d arguments", ErrSyntax, c.name, count)
	}
	for _, arg := range c.args[1:] {
		if _, ok := literalValue(arg); !ok {
			return fmt.Errorf("%w: write %s of %s() as quoted text", ErrSyntax, literals, c.name)
		}
	}
	return nil
}

// nested returns those of the later calls that are part of c's first argument.
func (c growingCall) nested(later []growingCall) []growingCall {
	if n := slices.IndexFunc(later, func(d growingCall) bool { return d.start > c.start+len(c.args[0]) }); n >= 0 {
		return later[:n]
	}
	return later
}

// growth returns the factor by which the call can lengthen its first argument. It is 1 for matches(), and for
// string-join(), whose separator is charged with each step, like every other literal.
func (c growingCall) growth() int64 {
	if c.name != "replace" {
		return 1
	}
	replacement, _ := literalValue(c.args[2])
	return int64(1 + len(replacement))
}

func growthOf(calls []growingCall) int64 {
	growth := int64(1)
	for _, c := range calls {
		growth = product(growth, c.growth())
	}
	return growth
}

// search describes the search of a call of matches() or replace(). The argument lists the calls that produce the
// searched string.
func (c growingCall) search(inner []growingCall) (search, error) {
	pattern, _ := literalValue(c.args[1])
	re, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil {
		return search{}, fmt.Errorf("%w: the pattern of %s(): %w", ErrSyntax, c.name, err)
	}
	s := search{once: c.name == "matches", scale: growthOf(inner)}
	s.instructions, s.repeats = measure(re)
	if s.instructions > maxInstructions {
		return search{}, fmt.Errorf("%w: the pattern of %s() repeats too much text", ErrBound, c.name)
	}
	if s.once {
		return s, nil // The cost is linear, so it does not matter how the string is put together.
	}
	// Each thread of the search carries a copy of the submatches.
	s.instructions = product(s.instructions, int64(1+re.MaxCap()/8))
	if strings.Contains(c.args[0], "concat") {
		s.scale = product(s.scale, int64(1+strings.Count(c.args[0], ",")))
	}
	if s.repeats && slices.ContainsFunc(inner, func(d growingCall) bool { return d.name == "string-join" }) {
		return search{}, fmt.Errorf("%w: replace() cannot search the result of string-join() for a pattern with * or +", ErrBound)
	}
	return s, nil
}

// measure returns the approximate number of instructions in a regular expression, and reports whether the expression
// has a repetition without an upper limit.
func measure(re *syntax.Regexp) (instructions int64, repeats bool) {
	instructions = 1
	if re.Op == syntax.OpLiteral {
		instructions = int64(len(re.Rune))
	}
	repeats = re.Op == syntax.OpStar || re.Op == syntax.OpPlus || re.Op == syntax.OpRepeat && re.Max < 0
	for _, sub := range re.Sub {
		n, subRepeats := measure(sub)
		instructions += n
		repeats = repeats || subRepeats
	}
	if re.Op == syntax.OpRepeat {
		instructions = product(instructions, int64(max(1, re.Min, re.Max)))
	}
	return instructions, repeats
}

// product multiplies costs. The result is at most unaffordable, so it cannot overflow.
func product(factors ...int64) int64 {
	result := int64(1)
	for _, f := range factors {
		if f != 0 && result > unaffordable/f {
			result = unaffordable
		} else {
			result *= f
		}
	}
	return result
}
