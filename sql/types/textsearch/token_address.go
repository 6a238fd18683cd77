package textsearch

import "strings"

// hostState is the state of the scanner for host names. A label is one of the dot-separated parts of a name. A name can
// end only in a label that follows a dot and consists of two or more letters, such as "com".
type hostState uint8

const (
	inLabel      hostState = iota // in a label that cannot end the name: the first label, or one with a digit or hyphen
	afterHyphen                   // just after - or _, where a letter or digit must follow
	afterDot                      // just after a dot, where a new label must begin
	domainBegins                  // after a dot and one letter, as in "example.c"
	inDomain                      // after a dot and two or more letters, as in "example.co", where the name may end
)

// hostAfter checks whether the word or number that ends at p is the start of a host name, URL or email address. It
// returns the token's type and end, or 0 if it is not.
func (z *Tokenizer) hostAfter(p int) (TokenType, int) {
	state := inLabel
	switch c := z.byteAt(p); {
	case c == '.':
		state = afterDot
	case c == '-' || c == '_':
		state = afterHyphen
	case c == '@':
		if end := z.address(p + 1); end > 0 {
			return Email, end
		}
		return 0, 0
	case !isHostCharacter(c):
		return 0, 0
	}
	if p < z.noHostBefore {
		return 0, 0
	}
	kind, host, end := z.host(p+1, state, false)
	if kind == URL {
		z.pending = append(z.pending[:0], Token{Host, z.text[z.at:host]}, Token{URLPath, z.text[host:end]})
	}
	return kind, end
}

// address returns the end of the host name after the @ of an email address, or 0 if there is none.
func (z *Tokenizer) address(p int) int {
	if !isHostCharacter(z.byteAt(p)) {
		return 0
	}
	if end := z.digits(p); end > 0 && z.exponent(end) > 0 {
		return 0
	}
	kind, _, end := z.host(p+1, inLabel, true)
	if kind != Host {
		return 0
	}
	return end
}

// host continues scanning a host name at p, in the given state, and takes the longest possible name. Unless onlyHost is
// true, it also accepts a URL or an email address that begins with the name. end is the end of the token, or 0 if there
// is none. For a URL, the result named host is the offset at which the host name ends and the path begins.
func (z *Tokenizer) host(p int, state hostState, onlyHost bool) (kind TokenType, host, end int) {
	longest := 0 // the last offset at which the name could have ended
	for ; ; p++ {
		c := z.byteAt(p)
		switch {
		case isDigit(c):
			state = inLabel
			continue
		case isASCIILetter(c):
			switch state {
			case afterDot:
				state = domainBegins
			case domainBegins:
				state = inDomain
			case afterHyphen:
				state = inLabel
			}
			continue
		case state == afterHyphen || state == afterDot:
			return z.hostAt(longest, p, onlyHost)
		}
		if state == inDomain {
			longest = p
		}
		switch {
		case c == '-' || c == '_':
			state = afterHyphen
		case c == '.':
			state = afterDot
		case c == '@' && !onlyHost:
			if end := z.address(p + 1); end > 0 {
				return Email, 0, end
			}
			return z.hostAt(longest, p, onlyHost)
		case state != inDomain:
			return z.hostAt(longest, p, onlyHost)
		default:
			if port := z.digits(p + 1); c == ':' && port > 0 {
				p = port
			}
			if path := z.urlPath(p); path > 0 && !onlyHost {
				return URL, p, path
			}
			return Host, p, p
		}
	}
}

// hostAt returns the result of a scan by host that could not continue at p. If a valid host name ended earlier, at the
// offset longest, that name is the token. If longest is 0 there is no token, and unless onlyHost is true, p is saved in
// z.noHostBefore so that the same text is not scanned again.
func (z *Tokenizer) hostAt(longest, p int, onlyHost bool) (TokenType, int, int) {
	if longest > 0 {
		return Host, longest, longest
	}
	if !onlyHost {
		z.noHostBefore = p
	}
	return 0, 0, 0
}

// urlPath returns the end of a URL path that begins with a slash at p, or 0 if there is none.
func (z *Tokenizer) urlPath(p int) int {
	if z.byteAt(p) != '/' {
		return 0
	}
	end := p + 1
	for c := z.byteAt(end); c > ' ' && c < 0x7f && strings.IndexByte("\"<>\\^`{|}", c) < 0; c = z.byteAt(end) {
		end++
	}
	if end == p+1 {
		return 0
	}
	return end
}

// fileState is the state of the scanner for file names. Each state describes the text that was just read.
type fileState uint8

const (
	directory     fileState = iota // just read a slash, as in "usr/", so a path component begins
	homeDirectory                  // just read a ~ that begins the name or a path component
	leadingDot                     // just read a dot at the start of the name, as in "./a" or "../a"
	// just read "/.", which may continue as "/./", "/.." or a hidden file such as "/.profile"
	dotInPath
	parent // just read "..", the parent directory
	inFile
)

// fileAfter checks whether the word that ends at p is the start of a file name. It returns the name's end, or 0 if it
// is not.
func (z *Tokenizer) fileAfter(p int) int {
	if z.byteAt(p) == '/' {
		return z.file(p+1, directory)
	}
	if !isFileCharacter(z.byteAt(p + 1)) {
		return 0
	}
	return z.file(p+1, inFile)
}

// file returns the end of the longest possible file name, or 0 if there is none.
func (z *Tokenizer) file(p int, state fileState) int {
	longest := 0
	for ; ; p++ {
		c := z.byteAt(p)
		switch {
		case state == inFile:
			longest = p
			switch {
			case isFileCharacter(c) || c == '-' || (c == '.' && isFileCharacter(z.byteAt(p+1))):
			case c == '/':
				state = directory
			default:
				return p
			}
		case state == parent:
			switch {
			case c == '/':
				longest, state = p, directory
			case p == len(z.text) || strings.IndexByte(" \t\n\v\f\r", c) >= 0:
				return p
			default:
				return longest
			}
		case state != leadingDot && isFileCharacter(c):
			state = inFile
		case c == '.' && state == directory:
			state = dotInPath
		case c == '.' && (state == dotInPath || state == leadingDot):
			state = parent
		case c == '/' && state != directory:
			state = directory
		case c == '~' && state == directory:
			state = homeDirectory
		default:
			return longest
		}
	}
}

// tag returns the end of an XML tag or comment whose < is just before p, or 0 if there is none.
func (z *Tokenizer) tag(p int) int {
	rest := z.text[p:]
	switch {
	case strings.HasPrefix(rest, "!--"):
		if z.openComment {
			return 0
		}
		end := strings.Index(rest[3:], "-->")
		z.openComment = end < 0
		if z.openComment {
			return 0
		}
		return p + 3 + end + 3
	case strings.HasPrefix(rest, "?x") || strings.HasPrefix(rest, "!D") || strings.HasPrefix(rest, "!d"):
		return z.attributes(p + 2)
	}
	start := p
	name := strings.TrimPrefix(rest, "/")
	if name == "" {
		return 0
	}
	isClosing := len(name) < len(rest)
	beginsName := isASCIILetter(name[0]) || (!isClosing && (name[0] == ':' || name[0] == '_'))
	if !beginsName {
		return 0
	}
	for p += len(rest) - len(name); ; {
		c := z.byteAt(p)
		switch class, size := z.character(p); {
		case class != noWord && class != mark, c == ':', c == '_', c == '.', c == '-':
			p += size
		case c == '/' && z.byteAt(p+1) == '>':
			return p + 2
		case c == '>':
			z.hide(z.text[start:p])
			return p + 1
		case isSpace(c):
			z.hide(z.text[start:p])
			return z.attributes(p + 1)
		default:
			return 0
		}
	}
}

// hide records whether a tag begins or ends a script or style element, whose content is not indexed.
func (z *Tokenizer) hide(name string) {
	switch strings.ToLower(name) {
	case "script", "style":
		z.hidden = true
	case "/script", "/style":
		z.hidden = false
	}
}

func isSpace(c byte) bool { return c == ' ' || (c >= '\t' && c <= '\r') }

// attributes scans the rest of a tag after its name. It returns the tag's end, or 0 if it is malformed.
func (z *Tokenizer) attributes(p int) int {
	for ; p < len(z.text); p++ {
		switch c := z.text[p]; {
		case c == '>':
			return p + 1
		case c == '"' || c == '\'':
			for p++; p < len(z.text) && z.text[p] != c; p++ {
				if z.text[p] == '\\' {
					p++
				}
			}
		case !isHostCharacter(c) && !isSpace(c) && strings.IndexByte("=-_#/:.&?%~", c) < 0:
			return 0
		}
	}
	return 0
}

// entity returns the end of an XML entity whose & is just before p, or 0 if there is none.
func (z *Tokenizer) entity(p int) int {
	if z.byteAt(p) == '#' {
		digits := z.digits(p + 1)
		if z.byteAt(p+1)|0x20 == 'x' {
			digits = p + 2
			for c := z.byteAt(digits); isDigit(c) || (c|0x20 >= 'a' && c|0x20 <= 'f'); c = z.byteAt(digits) {
				digits++
			}
			if digits == p+2 {
				return 0
			}
		}
		if digits == 0 || z.byteAt(digits) != ';' {
			return 0
		}
		return digits + 1
	}
	if c := z.byteAt(p); !isASCIILetter(c) && c != ':' && c != '_' {
		return 0
	}
	for {
		class, size := z.character(p)
		switch c := z.byteAt(p); {
		case class != noWord && class != mark, c == ':', c == '_', c == '.', c == '-':
			p += size
		case c == ';':
			return p + 1
		default:
			return 0
		}
	}
}
