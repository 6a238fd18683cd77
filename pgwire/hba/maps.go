package hba

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/pgwire/identity"
)

// Mapping is one line of a file in the format of pg_ident.conf (PostgreSQL's manual, "User Name Maps"). It lets some
// identities log in as some roles. It is immutable.
type Mapping struct {
	line       int
	mapName    string
	name, role pattern
	claim      string // if it is set, name is compared with the values of this claim
}

// pattern is a word that is a regular expression if it begins with a slash, even in quotes.
type pattern struct {
	word
	expression *regexp.Regexp
}

// MappingDescription is a mapping in the terms of PostgreSQL's view pg_ident_file_mappings.
type MappingDescription struct {
	Line                int
	Map, Identity, Role string
}

// Describe returns the mapping's fields.
func (m Mapping) Describe() MappingDescription {
	d := MappingDescription{Line: m.line, Map: m.mapName, Identity: m.name.text, Role: m.role.text}
	if m.claim != "" {
		d.Identity += " claim=" + m.claim
	}
	return d
}

// ParseMappings reads the text of a file of maps. An error names the line.
func ParseMappings(text string) (all []Mapping, _ error) {
	err := eachLine(text, func(line int, fields [][]word) error {
		m, err := parseMapping(fields)
		m.line = line
		all = append(all, m)
		return err
	})
	if err != nil {
		return nil, err
	}
	return all, nil
}

func parseMapping(fields [][]word) (m Mapping, err error) {
	malformed := errors.New("a mapping has the form MAP IDENTITY ROLE [claim=NAME]; put commas and spaces in quotes")
	words := slices.Concat(fields...)
	if len(words) != len(fields) || len(words) < 3 || len(words) > 4 {
		return m, malformed
	}
	m = Mapping{mapName: words[0].text, name: pattern{word: words[1]}, role: pattern{word: words[2]}}
	if len(words) == 4 {
		claim, ok := strings.CutPrefix(words[3].text, "claim=")
		if !ok || claim == "" {
			return m, malformed
		}
		m.claim = claim
	}
	for _, p := range []*pattern{&m.name, &m.role} {
		if strings.HasPrefix(p.text, "/") {
			if p.expression, err = regexp.Compile(p.text[1:]); err != nil {
				return m, err
			}
		}
	}
	if m.substitutes() && m.name.expression.NumSubexp() == 0 {
		return m, errors.New(`the role refers to \1, but the regular expression has no parentheses`)
	}
	return m, nil
}

// substitutes reports whether the role is built from a part of the identity.
func (m Mapping) substitutes() bool {
	isGroup := !m.role.quoted && m.role.text[0] == '+'
	return m.name.expression != nil && m.role.expression == nil && !isGroup && strings.Contains(m.role.text, `\1`)
}

func (m Mapping) permits(who identity.Identity, c Client) bool {
	values := []string{who.Name}
	if m.claim != "" {
		values = who.Claims[m.claim]
	}
	return slices.ContainsFunc(values, func(value string) bool {
		var parts []string
		if m.name.expression != nil {
			parts = m.name.expression.FindStringSubmatch(value)
		} else if value == m.name.text {
			parts = []string{value}
		}
		switch {
		case parts == nil:
			return false
		case m.substitutes():
			// The result is never a keyword, or a user named "all" could become any role.
			return c.User == strings.ReplaceAll(m.role.text, `\1`, parts[1])
		case m.role.expression != nil:
			return m.role.expression.MatchString(c.User)
		case m.role.is("sameuser"):
			return c.User == who.Name
		}
		return c.matchesUser(m.role.word)
	})
}

// Permits reports whether an identity may log in as the client's role. Without a map, the names must be equal.
func (r *Rule) Permits(who identity.Identity, c Client) bool {
	if !r.mapped {
		return who.Name == c.User
	}
	return who.Name != "" && slices.ContainsFunc(r.mappings, func(m Mapping) bool { return m.permits(who, c) })
}

// Terms returns a string that changes whenever the rule could judge a client's proof differently: with its method, its
// options other than secrets, or its map.
func (r *Rule) Terms(c Client) string {
	terms := fmt.Appendf(nil, "%s %q", r.Method, r.options)
	for _, m := range r.mappings {
		terms = fmt.Appendf(terms, " %q %q %q %t %t",
			m.claim, m.name.text, m.role.text, m.role.quoted, c.matchesUser(m.role.word))
	}
	return string(terms)
}
