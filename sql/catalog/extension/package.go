// Package extension reads the packages of extensions: their control files, the graph of their versions, and the
// placeholders in their scripts. The rules are those of "Packaging Related Objects into an Extension" in the PostgreSQL
// manual.
//
//	ReadDirectory → Files → Parse → Package, which sql/catalog stores → Expand, for each script that runs
package extension

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// The limits of a package.
const (
	maxNameBytes    = 63
	maxControlBytes = 8 << 10
	maxFileBytes    = 8 << 20
	maxPackageBytes = 64 << 20
	maxFiles        = 1000
)

// Files maps the names of a package's control files and scripts, without directories, to their contents.
type Files map[string]string

// Package describes an extension that can be created. It lacks the texts of the scripts, and is immutable.
type Package struct {
	Name    string  `json:"name"`
	Control Control `json:"control"`
	// Secondary has the complete parameters of the versions that have a control file of their own.
	Secondary map[string]Control `json:"secondary,omitempty"`
	Scripts   []Script           `json:"scripts"`
}

// Script identifies the script that leads From one version To another. From is empty for an installation script.
type Script struct {
	From string `json:"from,omitempty"`
	To   string `json:"to"`
}

// FileName returns the name of a script's file.
func (p *Package) FileName(s Script) string {
	if s.From == "" {
		return p.Name + "--" + s.To + ".sql"
	}
	return p.Name + "--" + s.From + "--" + s.To + ".sql"
}

// ControlOf returns the parameters of a version.
func (p *Package) ControlOf(version string) Control {
	if c, ok := p.Secondary[version]; ok {
		return c
	}
	return p.Control
}

// BuiltIn describes a built-in extension as a package. Each version can be installed, and updated to the next one.
func BuiltIn(e *types.Extension) *Package {
	p := &Package{Name: e.Name, Control: Control{
		DefaultVersion: e.DefaultVersion(), Comment: e.Comment, Schema: e.Schema, Requires: strings.Fields(e.Requires),
		Superuser: true, Trusted: !e.Untrusted, Relocatable: !e.Immovable && e.Schema == "",
	}}
	for i, version := range e.Versions {
		p.Scripts = append(p.Scripts, Script{To: version})
		if i > 0 {
			p.Scripts = append(p.Scripts, Script{e.Versions[i-1], version})
		}
	}
	return p
}

// primaryName returns the extension of which a file is the primary control file, and reports whether it is one.
func primaryName(file string) (string, bool) {
	name, ok := strings.CutSuffix(file, ".control")
	return name, ok && !strings.Contains(name, "--")
}

// Parse checks the files of one extension, except for the SQL in them. The error is 42601 or 22023 if they are
// malformed, 22021 if one is not text, and 54000 if they are too large.
func Parse(files Files) (_ *Package, err error) {
	p, names, bytes := &Package{Secondary: map[string]Control{}}, slices.Sorted(maps.Keys(files)), 0
	var primaries []string
	for _, file := range names {
		bytes += len(files[file])
		if err := checkSize(file, int64(len(files[file]))); err != nil {
			return nil, err
		}
		if err := checkText(file, files[file]); err != nil {
			return nil, err
		}
		if name, ok := primaryName(file); ok {
			p.Name, primaries = name, append(primaries, file)
		}
	}
	switch {
	case len(files) > maxFiles || bytes > maxPackageBytes:
		return nil, pgerror.Newf(pgerror.ProgramLimitExceeded,
			"an extension can have at most %d files with %d bytes together", maxFiles, maxPackageBytes)
	case len(primaries) != 1:
		return nil, pgerror.Newf(pgerror.InvalidParameterValue,
			"an extension must have one file NAME.control, but there are %d", len(primaries))
	}
	if err := CheckName(p.Name); err != nil {
		return nil, err
	}
	p.Control, err = parseControl(primaries[0], files[primaries[0]], nil)
	for i := 0; i < len(names) && err == nil; i++ {
		if names[i] != primaries[0] {
			err = p.add(names[i], files[names[i]])
		}
	}
	switch {
	case err != nil:
	case p.Control.DefaultVersion != "":
		_, err = p.InstallPath(p.Control.DefaultVersion)
	case !slices.ContainsFunc(p.Scripts, func(s Script) bool { return s.From == "" }):
		err = pgerror.Newf(pgerror.InvalidParameterValue, "extension %q has no installation script", p.Name)
	}
	return p, err
}

// add records a script or a secondary control file.
func (p *Package) add(file, text string) (err error) {
	rest, isOwn := strings.CutPrefix(file, p.Name+"--")
	versions, isScript := strings.CutSuffix(rest, ".sql")
	version, isControl := strings.CutSuffix(rest, ".control")
	from, to, isUpdate := strings.Cut(versions, "--")
	switch {
	case !isOwn || (!isScript && !isControl):
		return pgerror.Newf(pgerror.InvalidParameterValue,
			"file %q is neither a script nor a control file of extension %q", file, p.Name)
	case isControl:
		p.Secondary[version], err = parseControl(file, text, &p.Control)
		return cmp.Or(CheckVersion(version), err)
	case isUpdate:
		p.Scripts = append(p.Scripts, Script{from, to})
		if err := CheckVersion(from); err != nil {
			return err
		}
		return CheckVersion(to)
	}
	p.Scripts = append(p.Scripts, Script{To: versions})
	return CheckVersion(versions)
}

func checkSize(file string, bytes int64) error {
	most := int64(maxFileBytes)
	if strings.HasSuffix(file, ".control") {
		most = maxControlBytes
	}
	if bytes > most {
		return pgerror.Newf(pgerror.ProgramLimitExceeded, "file %q has more than %d bytes", file, most)
	}
	return nil
}

func checkText(file, text string) error {
	if !utf8.ValidString(text) || strings.ContainsRune(text, 0) {
		return pgerror.Newf(pgerror.CharacterNotInRepertoire, "file %q is not valid text in UTF-8", file)
	}
	return nil
}

// CheckName returns error 22023 unless an extension can have the name.
func CheckName(name string) error { return checkPartOfFileName("extension name", "Extension", name) }

// CheckVersion returns error 22023 unless a version can have the name.
func CheckVersion(name string) error {
	return checkPartOfFileName("extension version name", "Version", name)
}

func checkPartOfFileName(what, kind, name string) error {
	var flaw string
	switch {
	case name == "":
		flaw = "be empty"
	case strings.Contains(name, "--"):
		flaw = `contain "--"`
	case strings.Trim(name, "-") != name:
		flaw = `begin or end with "-"`
	case strings.ContainsAny(name, "/\x00"):
		flaw = "contain directory separator characters"
	case len(name) > maxNameBytes:
		flaw = "be longer than an identifier"
	default:
		return nil
	}
	return pgerror.Newf(pgerror.InvalidParameterValue, "invalid %s: %q", what, name).
		WithDetail("%s names must not %s.", kind, flaw)
}
