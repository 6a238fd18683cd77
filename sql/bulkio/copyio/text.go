package copyio

import (
	"bytes"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
)

// field is one field of a line, with quotes and escapes removed.
type field struct {
	text      []byte
	null      bool // the field is unquoted and matches the null string
	isDefault bool // the field is unquoted and matches the option DEFAULT
	quoted    bool
}

// field returns the field with a text that was written as raw.
func (f *Format) field(text, raw []byte, quoted bool) field {
	return field{
		text: text, quoted: quoted, null: !quoted && string(raw) == f.null,
		isDefault: f.defaultMarker != nil && string(raw) == *f.defaultMarker,
	}
}

// isEscapable reports whether the escape character of CSV has its special meaning before c.
func (f *Format) isEscapable(c byte) bool { return c == f.quote || c == f.escape }

// isNull reports whether a field is NULL, taking FORCE_NOT_NULL and FORCE_NULL into account.
func (f *Format) isNull(value field, column int) bool {
	if value.null {
		return !f.forceNotNullAll && !marked(f.notNullColumns, column)
	}
	return value.quoted && (f.forceNullAll || marked(f.nullIfColumns, column)) && string(value.text) == f.null
}

// scanner splits text or CSV data into lines and fields. Its results are valid until the next call.
type scanner struct {
	line []byte // without the line terminator
	end  bool   // the line is the end marker \.
	// position, inQuotes and escaped are the state of the search for the end of the line, which resumes when more data
	// has arrived.
	position int
	inQuotes bool
	escaped  bool

	list   []field
	buffer []byte // unescaped text
}

func (s *scanner) reset() { s.position, s.inQuotes, s.escaped = 0, false, false }

// scan finds the end of the first line of data, and returns the line's length including its terminator. If complete is
// false, more data is needed. last says that no more data will come.
func (s *scanner) scan(f *Format, data []byte, last bool) (used int, complete bool, err error) {
	s.end = false
	stop := -1
	if !f.csv {
		for s.position < len(data) {
			i := bytes.IndexAny(data[s.position:], "\n\\")
			if i < 0 {
				s.position = len(data)
				break
			}
			i += s.position
			if data[i] == '\n' {
				stop = i
				break
			}
			if i+1 == len(data) {
				s.position = i
				break
			}
			s.position = i + 2 // skip the escaped character
		}
	} else {
		for ; s.position < len(data); s.position++ {
			c := data[s.position]
			switch {
			case s.escaped:
				s.escaped = false
			case s.inQuotes && c == f.escape && f.escape != f.quote:
				s.escaped = true
			case c == f.quote:
				s.inQuotes = !s.inQuotes
			case c == '\n' && !s.inQuotes:
				stop = s.position
			}
			if stop >= 0 {
				break
			}
		}
	}
	switch {
	case stop >= 0:
		used, s.line = stop+1, data[:stop]
	case !last:
		return 0, false, nil
	case len(data) == 0:
		return 0, false, nil
	default:
		used, s.line = len(data), data
	}
	if n := len(s.line); n > 0 && s.line[n-1] == '\r' {
		s.line = s.line[:n-1]
	}
	s.end = string(s.line) == `\.`
	return used, true, nil
}

// fields splits the line that scan has found.
func (s *scanner) fields(f *Format) ([]field, error) {
	s.list, s.buffer = s.list[:0], s.buffer[:0]
	if cap(s.buffer) < len(s.line) {
		// The fields point into the buffer, so it must not be reallocated while they are appended.
		s.buffer = make([]byte, 0, 2*len(s.line))
	}
	if f.csv {
		return s.csvFields(f)
	}
	line := s.line
	for {
		end := bytes.IndexByte(line, f.delimiter)
		if end < 0 {
			end = len(line)
		}
		if bytes.IndexByte(line[:end], '\\') >= 0 {
			end = s.escapedField(f, line)
		} else {
			s.list = append(s.list, f.field(line[:end], line[:end], false))
		}
		if end >= len(line) || len(s.list) == maxFields {
			return s.list, nil
		}
		line = line[end+1:]
	}
}

// maxFields is the number of fields after which a line is no longer split. No table has that many columns.
const maxFields = 10_000

// escapedField reads a text field that contains backslashes, and returns the offset of its end.
func (s *scanner) escapedField(f *Format, line []byte) int {
	begin := len(s.buffer)
	i := 0
	for i < len(line) && line[i] != f.delimiter {
		c := line[i]
		i++
		if c != '\\' || i == len(line) {
			s.buffer = append(s.buffer, c)
			continue
		}
		c = line[i]
		i++
		switch c {
		case 'b':
			c = '\b'
		case 'f':
			c = '\f'
		case 'n':
			c = '\n'
		case 'r':
			c = '\r'
		case 't':
			c = '\t'
		case 'v':
			c = '\v'
		case '0', '1', '2', '3', '4', '5', '6', '7':
			v := int(c - '0')
			for n := 0; n < 2 && i < len(line) && line[i] >= '0' && line[i] <= '7'; n++ {
				v = v*8 + int(line[i]-'0')
				i++
			}
			c = byte(v)
		case 'x':
			v, n := 0, 0
			for n < 2 && i+n < len(line) {
				d := hexDigit(line[i+n])
				if d < 0 {
					break
				}
				v = v*16 + d
				n++
			}
			if n > 0 {
				c = byte(v)
				i += n
			}
		}
		s.buffer = append(s.buffer, c)
	}
	// The null string is compared with the raw field, before escapes are processed.
	s.list = append(s.list, f.field(slices.Clip(s.buffer[begin:]), line[:i], false))
	return i
}

func hexDigit(c byte) int {
	switch {
	case c >= '0' && c <= '9':
		return int(c - '0')
	case c >= 'a' && c <= 'f':
		return int(c-'a') + 10
	case c >= 'A' && c <= 'F':
		return int(c-'A') + 10
	}
	return -1
}

func (s *scanner) csvFields(f *Format) ([]field, error) {
	line := s.line
	i := 0
	for {
		begin, quoted, inQuotes, from := len(s.buffer), false, false, i
		for i < len(line) {
			c := line[i]
			switch {
			case inQuotes && c == f.escape && i+1 < len(line) && f.isEscapable(line[i+1]):
				s.buffer = append(s.buffer, line[i+1])
				i += 2
				continue
			case c == f.quote:
				inQuotes = !inQuotes
				quoted = true
				i++
				continue
			case c == f.delimiter && !inQuotes:
			default:
				s.buffer = append(s.buffer, c)
				i++
				continue
			}
			break
		}
		if inQuotes {
			return nil, pgerror.New(pgerror.BadCopyFileFormat, "unterminated CSV quoted field")
		}
		text := s.buffer[begin:len(s.buffer):len(s.buffer)]
		s.list = append(s.list, f.field(text, line[from:i], quoted))
		if i >= len(line) || len(s.list) == maxFields {
			return s.list, nil
		}
		i++
	}
}
