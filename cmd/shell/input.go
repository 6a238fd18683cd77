package shell

import (
	"bufio"
	"errors"
	"io"
	"os"
	"strings"

	"golang.org/x/term"
)

// input is a source of lines.
type input interface {
	// readLine returns a line with its line break, if any. It returns io.EOF after the last one.
	readLine(prompt string) (string, error)
}

type script struct {
	reader *bufio.Reader
	lines  int // read so far
}

func newScript(r io.Reader) *script { return &script{reader: bufio.NewReader(r)} }

func (s *script) readLine(string) (string, error) {
	line, err := s.reader.ReadString('\n')
	if line != "" {
		s.lines++
	}
	if err == io.EOF && line != "" {
		err = nil
	}
	return line, err
}

var errInterrupted = errors.New("interrupted")

// terminal reads lines with editing and history. The history is not saved, because it may contain passwords.
type terminal struct {
	io.Writer
	file        *os.File
	editor      *term.Terminal
	interrupted bool
}

// terminalOf returns nil if in is not a terminal.
func terminalOf(in io.Reader, echo io.Writer) *terminal {
	file, ok := in.(*os.File)
	if !ok || !term.IsTerminal(int(file.Fd())) {
		return nil
	}
	t := &terminal{Writer: echo, file: file}
	t.editor = term.NewTerminal(t, "")
	return t
}

// Read feeds the editor one key at a time. The editor would take Ctrl-C for the end of the input and drop tabs.
func (t *terminal) Read(p []byte) (int, error) {
	const controlC = 3
	n, err := t.file.Read(p[:1])
	if n == 1 && p[0] == controlC {
		p[0], t.interrupted = '\r', true
	} else if n == 1 && p[0] == '\t' {
		n = copy(p, tabSymbol)
	}
	return n, err
}

// tabSymbol stands for a tab while a line is edited.
const tabSymbol = "␉"

// maxEditedLine is the number of characters after which the editor ignores input.
const maxEditedLine = 4096

var errLineTooLong = errors.New(`the line is too long for the editor; put the statement in a file and use \i`)

func (t *terminal) readLine(prompt string) (string, error) {
	fd := int(t.file.Fd())
	state, err := term.MakeRaw(fd)
	if err != nil {
		return "", err
	}
	defer term.Restore(fd, state)
	if width, height, err := term.GetSize(fd); err == nil && width > 0 {
		_ = t.editor.SetSize(width, height) // ReadLine reports a broken terminal.
	}
	t.editor.SetPrompt(prompt)
	t.interrupted = false
	line, err := t.editor.ReadLine()
	if t.interrupted {
		err = errInterrupted
	} else if len([]rune(line)) >= maxEditedLine {
		err = errLineTooLong
	}
	return strings.ReplaceAll(line, tabSymbol, "\t") + "\n", err
}

// copyData reads the data of COPY FROM STDIN, which ends with the line \. or with the input.
type copyData struct {
	from input
	line string // the unread part
	err  error
}

func (c *copyData) Read(p []byte) (int, error) {
	if c.line == "" && c.err == nil {
		c.line, c.err = c.from.readLine(">> ")
		if strings.TrimRight(c.line, "\r\n") == `\.` {
			c.err = io.EOF
		}
	}
	if c.err != nil {
		return 0, c.err
	}
	n := copy(p, c.line)
	c.line = c.line[n:]
	return n, nil
}
