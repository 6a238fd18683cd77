package release

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/printer"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/cairndb/cairn/kv/version"
)

// inventory collects the declarations that define formats. Types are named as in Go, such as "catalog.Table".
type inventory struct {
	formats []string            // the result
	roots   []string            // the types that have a JSON tag or are part of a generated message
	custom  []string            // the types that encode themselves, so that their fields are no format
	lines   map[string][]string // the fields or the constants of each type
	uses    map[string][]string // the types in the fields of each type
}

// declaredFormats returns a sorted line for each field of a .proto file, for each field and constant of the types that
// can be reached from those fields or from a struct with a JSON tag, and for each constant and key of package keys.
func declaredFormats(t *testing.T, source fs.FS, dirs ...string) []string {
	v := &inventory{lines: map[string][]string{}, uses: map[string][]string{}}
	for _, dir := range dirs {
		check(t, fs.WalkDir(source, dir, func(name string, _ fs.DirEntry, err error) error {
			isGo := path.Ext(name) == ".go" && !strings.HasSuffix(name, "_test.go")
			if err != nil || (!isGo && path.Ext(name) != ".proto") {
				return err
			}
			text, err := fs.ReadFile(source, name)
			if err != nil || !isGo {
				v.addProto(path.Base(path.Dir(name)), string(text))
				return err
			}
			file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
			if err == nil {
				v.addGo(file, strings.HasSuffix(name, ".pb.go"))
			}
			return err
		}))
	}
	for i := 0; i < len(v.roots); i++ {
		name := v.roots[i]
		if slices.Contains(v.custom, name) {
			continue
		}
		v.formats, v.roots = append(v.formats, v.lines[name]...), append(v.roots, v.uses[name]...)
		delete(v.lines, name)
		delete(v.uses, name)
	}
	slices.Sort(v.formats)
	return slices.Compact(v.formats)
}

var protoDeclaration = regexp.MustCompile(`(?m)^\s*(?:(?:message|enum) (\w+)|([\w.<>, ]+= *\d+))`)

func (v *inventory) addProto(pkg, text string) {
	message := ""
	for _, m := range protoDeclaration.FindAllStringSubmatch(text, -1) {
		if m[1] != "" {
			message = m[1]
		} else {
			v.formats = append(v.formats, pkg+"."+message+": "+strings.Join(strings.Fields(m[2]), " "))
		}
	}
}

func (v *inventory) addGo(file *ast.File, generated bool) {
	pkg := file.Name.Name
	for _, declaration := range file.Decls {
		if f, ok := declaration.(*ast.FuncDecl); ok && f.Recv != nil && f.Name.Name == "MarshalJSON" {
			v.custom = append(v.custom, pkg+"."+strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*"))
		}
		d, ok := declaration.(*ast.GenDecl)
		if !ok {
			continue
		}
		last := &ast.ValueSpec{} // A constant without a value repeats the previous one's expression.
		for position, spec := range d.Specs {
			switch s := spec.(type) {
			case *ast.TypeSpec:
				v.addType(pkg, s, generated)
			case *ast.ValueSpec:
				if len(s.Values) > 0 || d.Tok == token.VAR {
					last = s
				}
				for i, value := range last.Values {
					var source strings.Builder
					_ = printer.Fprint(&source, token.NewFileSet(), value) // A Builder does not fail.
					text := strings.ReplaceAll(source.String(), "iota", fmt.Sprint(position))
					line := pkg + "." + s.Names[i].Name + " = " + strings.Join(strings.Fields(text), " ")
					if pkg == "keys" && !strings.HasPrefix(text, "errors.") {
						v.formats = append(v.formats, line)
					} else if d.Tok == token.CONST && last.Type != nil && !generated {
						name := pkg + "." + types.ExprString(last.Type)
						v.lines[name] = append(v.lines[name], line)
					}
				}
			}
		}
	}
}

var (
	typeName = regexp.MustCompile(`[\w.]+`)
	jsonTag  = regexp.MustCompile(`json:"([^",]*)`)
)

func (v *inventory) addType(pkg string, s *ast.TypeSpec, generated bool) {
	name := pkg + "." + s.Name.Name
	add := func(key string, typ ast.Expr) {
		if generated {
			v.roots = append(v.roots, name)
		} else {
			v.lines[name] = append(v.lines[name], name+": "+strings.TrimSpace(key+" "+types.ExprString(typ)))
		}
		for _, used := range typeName.FindAllString(types.ExprString(typ), -1) {
			if types.Universe.Lookup(used) == nil {
				v.uses[name] = append(v.uses[name], used, pkg+"."+used)
			}
		}
	}
	switch typ := s.Type.(type) {
	case *ast.InterfaceType, *ast.FuncType:
	case *ast.StructType:
		for _, f := range typ.Fields.List {
			key := ""
			if f.Tag != nil && jsonTag.MatchString(f.Tag.Value) {
				key, v.roots = jsonTag.FindStringSubmatch(f.Tag.Value)[1], append(v.roots, name)
			}
			if key != "-" && (key != "" || len(f.Names) == 0) {
				add(key, f.Type)
			}
			for _, field := range f.Names {
				if key == "" && (field.IsExported() || generated) {
					add(field.Name, f.Type)
				}
			}
		}
	default:
		add("", typ)
	}
}

// differences returns the lines that only before has, marked "-", and those that only after has, marked "+".
func differences(before, after []string) []string {
	marked := map[string]bool{}
	for _, line := range before {
		marked["- "+line] = true
	}
	for _, line := range after {
		delete(marked, "- "+line)
		if !slices.Contains(before, line) {
			marked["+ "+line] = true
		}
	}
	return slices.Sorted(maps.Keys(marked))
}

const formatsHeader = "cluster version %d"

func releasedFormats(t *testing.T, release string) (v version.Version, formats []string) {
	lines := strings.Split(strings.TrimSpace(read(t, "testdata/"+release+"/formats.txt")), "\n")
	_, err := fmt.Sscanf(lines[0], formatsHeader, &v)
	check(t, err)
	return v, lines[1:]
}

// explainedChanges returns the lines of format-changes.txt that stand below a valid heading.
func explainedChanges(text string, released, own version.Version) (changes []string) {
	valid := false
	for line := range strings.SplitSeq(text, "\n") {
		var gate version.Version
		if !strings.HasPrefix(line, "+ ") && !strings.HasPrefix(line, "- ") {
			_, err := fmt.Sscanf(line, "gate %d:", &gate)
			valid = (err == nil && released < gate && gate <= own) || strings.HasPrefix(line, "compatible: ")
		} else if valid {
			changes = append(changes, line)
		}
	}
	return changes
}

func currentFormats(t *testing.T) []string {
	return declaredFormats(t, os.DirFS(root), "cmd/node", "kv", "raftstore", "sql", "txn")
}

func recordFormats(t *testing.T) {
	text := fmt.Sprintf(formatsHeader+"\n%s\n", version.This.Own, strings.Join(currentFormats(t), "\n"))
	write(t, recordedFile(t, "formats.txt"), text)
}

// TestFormatsChangeBehindGates requires an explanation for each declaration that differs from the latest release.
func TestFormatsChangeBehindGates(t *testing.T) {
	all := releases(t)
	first, _ := releasedFormats(t, all[len(all)-1])
	released, formats := releasedFormats(t, all[0])
	if first != version.First || version.This.Check(released, released) != nil {
		t.Errorf("version.First must stay %d, and the binary must support version %d", first, released)
	}
	explained := explainedChanges(read(t, "testdata/format-changes.txt"), released, version.This.Own)
	unexplained := slices.DeleteFunc(differences(formats, currentFormats(t)), func(line string) bool {
		return slices.Contains(explained, line)
	})
	if len(unexplained) > 0 {
		t.Errorf("these formats differ from release %s; see testdata/format-changes.txt:\n%s", all[0],
			strings.Join(unexplained, "\n"))
	}
}

func TestChangesAreNoticed(t *testing.T) {
	formats := func(edit ...string) []string {
		file := func(text string) *fstest.MapFile {
			return &fstest.MapFile{Data: []byte(strings.NewReplacer(edit...).Replace(text))}
		}
		return declaredFormats(t, fstest.MapFS{
			"p/a.proto": file("message M {\n  bytes key = 1;\n}"),
			"p/a.go": file("package p; type T struct { Field []U `json:\"tag\"`; cache int }\n" +
				"type U struct { Plain K }; type K uint8; const (A K = iota; B)"),
		}, "p")
	}
	for _, edit := range [][]string{{"= 1", "= 2"}, {"tag", "t"}, {"Plain", "P"}, {"; B", "; _; B"}, {"[]U", "U"}} {
		if len(differences(formats(), formats(edit...))) == 0 {
			t.Errorf("the change %q is not noticed", edit)
		}
	}
	if !slices.Equal(formats(), formats("Field", "Renamed", "cache int", "")) {
		t.Error("a change that is not encoded is reported")
	}
	got := explainedChanges("+ a\ngate 5: old\n+ b\ngate 6: new\n- c\ngate 7: none\n+ d\ncompatible: x\n+ e", 5, 6)
	if !slices.Equal(got, []string{"- c", "+ e"}) {
		t.Errorf("the explained changes are %q", got)
	}
}
