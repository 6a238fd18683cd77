package extension

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Expand returns the SQL of a script, without its \echo lines and with its placeholders replaced. owner is the role
// that runs CREATE or ALTER EXTENSION. schemas has the schema of the extension, and then those of Control.Requires.
//
// A placeholder can stand inside a string or a comment, where quoting does not protect it. The error is therefore 22P02
// if the name of the owner or of a schema could end one of those (CVE-2023-39417).
func (p *Package) Expand(s Script, text, owner string, schemas []string) (string, error) {
	var kept strings.Builder
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, `\echo`) {
			line = "\n"
		}
		kept.WriteString(line)
	}
	type placeholder struct{ text, name, meaning string }
	c, all := p.ControlOf(s.To), []placeholder{{"@extowner@", owner, "owner"}}
	if !c.Relocatable {
		all = append(all, placeholder{"@extschema@", schemas[0], fmt.Sprintf("%q schema", p.Name)})
	}
	for i, required := range c.Requires {
		all = append(all, placeholder{"@extschema:" + required + "@", schemas[i+1], fmt.Sprintf("%q schema", required)})
	}
	var pairs []string
	for _, h := range all {
		if !strings.Contains(kept.String(), h.text) {
			continue
		}
		if err := checkSubstitute(h.name, h.meaning); err != nil {
			return "", err
		}
		pairs = append(pairs, h.text, types.QuoteIdentifier(h.name))
	}
	if c.ModulePathname != "" {
		pairs = append(pairs, "MODULE_PATHNAME", c.ModulePathname)
	}
	return strings.NewReplacer(pairs...).Replace(kept.String()), nil
}

func checkSubstitute(name, meaning string) error {
	const quotes = `"$'\`
	if strings.ContainsAny(name, quotes) {
		return pgerror.Newf(pgerror.InvalidTextRepresentation,
			`invalid character in extension %s: must not contain any of "%s"`, meaning, quotes)
	}
	var forbidden string
	switch holds := func(part string) bool { return strings.Contains(name, part) }; {
	case slices.ContainsFunc([]string{"\n", "\r", "--", "/*", "*/"}, holds):
		forbidden = `newline, carriage return, "--", "/*", or "*/"`
	case slices.ContainsFunc([]string{"@extowner@", "@extschema", "MODULE_PATHNAME"}, holds):
		forbidden = `"@extowner@", "@extschema", or "MODULE_PATHNAME"`
	default:
		return nil
	}
	return pgerror.Newf(pgerror.InvalidTextRepresentation, "invalid string in extension %s: must not contain %s",
		meaning, forbidden)
}
