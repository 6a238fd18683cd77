package shell

import (
	"bufio"
	"fmt"
	"io"
	"strings"
	"unicode"

	"golang.org/x/text/width"
)

// pageRows is the number of rows whose widths are measured before they are printed. Later pages can only be wider.
const pageRows = 1000

// printer is a Receiver that prints results as tables or as CSV. Errors in writing appear when out is flushed.
type printer struct {
	out           *bufio.Writer
	notices       io.Writer
	csv, expanded bool

	columns []Column // nil unless the current statement returns rows
	widths  []int
	page    [][]string
	rows    int // of the current statement, including those in page
}

func (p *printer) Columns(columns []Column) {
	p.columns, p.widths, p.page, p.rows = columns, make([]int, len(columns)), nil, 0
	if p.csv {
		var names [][]byte
		for _, c := range columns {
			names = append(names, []byte(c.Name))
		}
		p.printCSV(names)
	}
}

func (p *printer) Row(values [][]byte) {
	if p.csv {
		p.printCSV(values)
		return
	}
	row := make([]string, len(values))
	for i, v := range values {
		row[i] = printable(string(v))
	}
	p.rows++
	if p.expanded {
		p.printRecord(row)
		return
	}
	p.page = append(p.page, row)
	if len(p.page) == pageRows {
		p.printPage()
	}
}

func (p *printer) CopyData(data []byte) { p.out.Write(data) }

func (p *printer) Notice(text string) { fmt.Fprintln(p.notices, printable(text)) }

func (p *printer) Complete(tag string) {
	switch {
	case p.csv:
	case strings.HasPrefix(tag, "COPY"): // Keep the tag apart from the data.
		p.out.Flush()
		p.Notice(tag)
	case p.columns == nil:
		fmt.Fprintln(p.out, tag)
	default:
		if !p.expanded {
			p.printPage()
		}
		if p.rows == 1 {
			fmt.Fprint(p.out, "(1 row)\n\n")
		} else {
			fmt.Fprintf(p.out, "(%d rows)\n\n", p.rows)
		}
	}
	p.columns = nil
}

// printCSV quotes as COPY does, so that NULL differs from the empty string. Package csv cannot do that.
func (p *printer) printCSV(values [][]byte) {
	fields := make([]string, len(values))
	for i, v := range values {
		text := string(v)
		looksLikeNull := v != nil && text == ""
		if looksLikeNull || text == `\.` || strings.ContainsAny(text, ",\"\r\n") {
			text = `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
		}
		fields[i] = text
	}
	fmt.Fprintln(p.out, strings.Join(fields, ","))
}

func (p *printer) names() (names []string) {
	for _, c := range p.columns {
		names = append(names, printable(c.Name))
	}
	return names
}

func (p *printer) printRecord(row []string) {
	names := p.names()
	widest := displayWidth(strings.Join(names, "\n"))
	fmt.Fprintf(p.out, "-[ RECORD %d ]-\n", p.rows)
	for i, value := range row {
		value = strings.ReplaceAll(value, "\n", "\n"+pad("", widest, false)+" | ")
		fmt.Fprintf(p.out, "%s | %s\n", pad(names[i], widest, false), value)
	}
}

func (p *printer) printPage() {
	for _, row := range append(p.page, p.names()) {
		for i, value := range row {
			p.widths[i] = max(p.widths[i], displayWidth(value))
		}
	}
	if isFirst := p.rows == len(p.page); isFirst {
		p.printRow(p.names())
		rules := make([]string, len(p.widths))
		for i, w := range p.widths {
			rules[i] = strings.Repeat("-", w+2)
		}
		fmt.Fprintln(p.out, strings.Join(rules, "+"))
	}
	for _, row := range p.page {
		p.printRow(row)
	}
	p.page = p.page[:0]
}

// printRow prints as many lines as the tallest value has. It consumes the values.
func (p *printer) printRow(row []string) {
	cells := make([]string, len(row))
	for more := true; more; {
		more = false
		for i := range row {
			line, rest, continues := strings.Cut(row[i], "\n")
			cells[i], row[i], more = pad(line, p.widths[i], p.columns[i].Numeric), rest, more || continues
		}
		fmt.Fprintln(p.out, strings.TrimRight(" "+strings.Join(cells, " | "), " "))
	}
}

func pad(text string, to int, alignRight bool) string {
	space := strings.Repeat(" ", to-displayWidth(text))
	if alignRight {
		return space + text
	}
	return text + space
}

// displayWidth returns the number of terminal cells that the longest line of text occupies.
func displayWidth(text string) (widest int) {
	cells := 0
	for _, r := range text {
		switch kind := width.LookupRune(r).Kind(); {
		case r == '\n':
			cells = 0
		case unicode.Is(unicode.Mn, r):
		case kind == width.EastAsianWide || kind == width.EastAsianFullwidth:
			cells += 2
		default:
			cells++
		}
		widest = max(widest, cells)
	}
	return widest
}

// printable escapes control characters, with which stored data could otherwise command the terminal.
func printable(text string) string {
	var b strings.Builder
	for _, r := range text {
		switch {
		case r == '\t':
			b.WriteString("    ")
		case r != '\n' && unicode.IsControl(r):
			fmt.Fprintf(&b, `\x%02X`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}
