// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package alerts

import (
	"fmt"
	"strings"
	"time"
)

// layouts maps strftime(3) conversions to the equivalent Go time layouts.
var layouts = map[byte]string{
	'a': "Mon", 'A': "Monday", 'b': "Jan", 'B': "January", 'h': "Jan", 'c': "Mon Jan _2 15:04:05 2006",
	'd': "02", 'D': "01/02/06", 'e': "_2",
	'F': "2006-01-02", 'H': "15", 'I': "03", 'j': "002", 'm': "01", 'M': "04", 'p': "PM", 'r': "03:04:05 PM", 'R': "15:04", 'S': "05",
	'T': "15:04:05", 'x': "01/02/06", 'X': "15:04:05", 'y': "06", 'Y': "2006", 'z': "-0700", 'Z': "MST",
}

// Stamp formats a time with a date(1) format string. For example, %3N gives three digits of fractional seconds.
func Stamp(format string, at time.Time) string {
	var b strings.Builder
	for i := 0; i < len(format); i++ {
		if format[i] != '%' || i+1 == len(format) {
			b.WriteByte(format[i])
			continue
		}
		from, width := i, 0
		for i++; i < len(format) && format[i] >= '0' && format[i] <= '9'; i++ {
			width = min(10*width+int(format[i]-'0'), 6)
		}
		if i == len(format) {
			b.WriteString(format[from:])
			break
		}
		switch layout, known := layouts[format[i]]; {
		case format[i] == 'N':
			b.WriteString(fractionalSeconds(at, width))
		case known:
			b.WriteString(at.Format(layout))
		case format[i] == 's':
			fmt.Fprint(&b, at.Unix())
		case format[i] == 'u':
			fmt.Fprint(&b, (int(at.Weekday())+6)%7+1)
		case format[i] == 'w':
			fmt.Fprint(&b, int(at.Weekday()))
		case format[i] == 'V':
			_, week := at.ISOWeek()
			fmt.Fprintf(&b, "%02d", week)
		case format[i] == '%':
			b.WriteByte('%')
		case format[i] == 'n':
			b.WriteByte('\n')
		case format[i] == 't':
			b.WriteByte('\t')
		default:
			b.WriteString(format[from : i+1])
		}
	}
	return b.String()
}

// fractionalSeconds returns the given number of digits of fractional seconds. The number must be
// at most six.
func fractionalSeconds(at time.Time, digits int) string {
	return fmt.Sprintf("%06d", at.Nanosecond()/1000)[:digits]
}
