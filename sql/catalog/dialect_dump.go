package catalog

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// The attributes that only MySQL's dialect has must survive pg_dump. The system catalogs therefore show each of them in
// a place that pg_dump copies, and the statements of the dump take it from there. The order of columns needs no such
// place, because their attribute numbers follow it.

const (
	// DialectParameter is the storage parameter of a table or view that has a dumpedTable or a dumpedView as JSON. It
	// is accepted only when the relation is created, and is not stored as a parameter. The column option of the
	// same name has the column's Dialect.
	DialectParameter = "mysql"
	// LabelParameter is the storage parameter that stands for Index.Label.
	LabelParameter = "mysql_name"
	// dialectMark precedes the shown body of a function in MySQL's dialect.
	dialectMark = "/*dialect=mysql*/ "
)

// ShownOptions returns the column's pg_attribute.attoptions. They include its Dialect.
func (c *Column) ShownOptions() []string {
	if c.Dialect == nil || c.Dropped {
		return c.Options
	}
	text, _ := json.Marshal(c.Dialect) // It has only strings, integers and Booleans.
	// pg_dump copies the value without quoting it, and its meaning must not depend on standard_conforming_strings.
	literal := "'" + strings.ReplaceAll(string(text), "'", "''") + "'"
	if strings.Contains(literal, `\`) {
		literal = "E" + strings.ReplaceAll(literal, `\`, `\\`)
	}
	return append(slices.Clip(c.Options), DialectParameter+"="+literal)
}

// ShownParameters returns the index's pg_class.reloptions. They include its Label.
func (ix *Index) ShownParameters() []string {
	if ix.Label == "" {
		return ix.Parameters
	}
	return append(slices.Clip(ix.Parameters), LabelParameter+"="+ix.Label)
}

// SetShownParameters is the inverse of ShownParameters.
func (ix *Index) SetShownParameters(parameters []string) {
	ix.Parameters, ix.Label = nil, ""
	for _, setting := range parameters {
		if label, found := strings.CutPrefix(setting, LabelParameter+"="); found {
			ix.Label = label
		} else {
			ix.Parameters = append(ix.Parameters, setting)
		}
	}
}

// withDialectParameter adds DialectParameter to some parameters.
func withDialectParameter(parameters []string, attributes any) []string {
	text, _ := json.Marshal(attributes) // They have only strings, integers and Booleans.
	return append(slices.Clip(parameters), DialectParameter+"="+string(text))
}

func invalidDialectParameter() error {
	return pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for parameter %q", DialectParameter)
}

// dumpedTable has the attributes of a table's constraints.
type dumpedTable struct {
	// Checks maps the names of checks to their SourceExpr.
	Checks map[string]string `json:"checks,omitempty"`
	// OptionalKeys names the foreign keys with ChecksOptional.
	OptionalKeys   []string               `json:"optionalKeys,omitempty"`
	UnresolvedKeys []UnresolvedForeignKey `json:"unresolvedKeys,omitempty"`
}

// ShownParameters returns the table's pg_class.reloptions. They include DialectParameter.
func (t *Table) ShownParameters() []string {
	if t.Foreign != nil { // CREATE FOREIGN TABLE accepts no parameters.
		return t.Parameters
	}
	d := dumpedTable{OptionalKeys: slices.Clip(t.OptionalKeys), UnresolvedKeys: t.UnresolvedKeys}
	for _, k := range t.Checks {
		if k.SourceExpr == "" {
			continue
		}
		if d.Checks == nil {
			d.Checks = map[string]string{}
		}
		d.Checks[k.Name] = k.SourceExpr
	}
	for _, f := range t.ForeignKeys {
		if f.ChecksOptional && f.Parent == 0 {
			d.OptionalKeys = append(d.OptionalKeys, f.Name)
		}
	}
	if d.Checks == nil && len(d.OptionalKeys)+len(d.UnresolvedKeys) == 0 {
		return t.Parameters
	}
	return withDialectParameter(t.Parameters, d)
}

// RestoreDialect applies the value of DialectParameter to a new table that has its checks. The error is 22023.
func (t *Table) RestoreDialect(text string) error {
	var d dumpedTable
	if json.Unmarshal([]byte(text), &d) != nil {
		return invalidDialectParameter()
	}
	for _, k := range d.UnresolvedKeys {
		if len(k.Columns) == 0 || k.Schema == "" || k.Table == "" {
			return invalidDialectParameter()
		}
	}
	for i := range t.Checks {
		t.Checks[i].SourceExpr = d.Checks[t.Checks[i].Name]
	}
	t.OptionalKeys, t.UnresolvedKeys = d.OptionalKeys, d.UnresolvedKeys
	return nil
}

// TakeOptionalKey removes the name of a new foreign key from OptionalKeys, and reports whether it was there.
func (t *Table) TakeOptionalKey(name string) bool {
	i := slices.Index(t.OptionalKeys, name)
	if i >= 0 {
		t.OptionalKeys = slices.Concat(t.OptionalKeys[:i], t.OptionalKeys[i+1:])
	}
	return i >= 0
}

// dumpedView has the attributes of a view.
type dumpedView struct {
	// Columns maps the names of columns to their Dialect.
	Columns  map[string]*declaration.Column `json:"columns,omitempty"`
	Source   *declaration.View              `json:"source,omitempty"`
	Orphaned bool                           `json:"orphaned,omitempty"`
}

// ShownParameters returns the view's pg_class.reloptions. They include DialectParameter.
func (v *View) ShownParameters() []string {
	parameters := v.Parameters
	if v.Check != "" {
		parameters = append(slices.Clip(parameters), "check_option="+v.Check)
	}
	d := dumpedView{Orphaned: v.Orphaned != ""}
	if v.Source != nil && v.Source.Text != "" {
		d.Source = &declaration.View{Text: v.Source.Text, Mode: v.Source.Mode, Columns: v.Source.Columns}
	}
	for _, c := range v.Columns {
		if c.Dialect == nil {
			continue
		}
		if d.Columns == nil {
			d.Columns = map[string]*declaration.Column{}
		}
		d.Columns[c.Name] = c.Dialect
	}
	if d.Columns == nil && d.Source == nil && !d.Orphaned {
		return parameters
	}
	return withDialectParameter(parameters, d)
}

// RestoreDialect applies the value of DialectParameter to the columns of a new view. It returns the source that the
// value claims, or nil, which the caller must verify. fits reports whether a column can have a declared type. Errors
// are 22023, 0A000 and those of fits.
func (v *View) RestoreDialect(
	text string, fits func(*Column, *declaration.Type) (bool, error),
) (*declaration.View, error) {
	var d dumpedView
	if json.Unmarshal([]byte(text), &d) != nil {
		return nil, invalidDialectParameter()
	}
	if d.Orphaned { // Its query has conversions for types that the columns may no longer have.
		return nil, pgerror.Unsupported("restoring a view that could not be used when it was dumped").
			WithHint("Replace the view in MySQL's dialect.")
	}
	for i := range v.Columns {
		c := &v.Columns[i]
		declared := d.Columns[c.Name]
		if declared == nil {
			continue
		}
		if declared.Type.Name != "" {
			ok, err := fits(c, &declared.Type)
			if err != nil {
				return nil, err
			}
			if !ok {
				return nil, invalidDialectParameter()
			}
		}
		c.Declare(&declaration.Column{Type: declared.Type, Spelling: declared.Spelling})
	}
	return d.Source, nil
}

// ShownBody returns the function's Body, after a mark if it is in MySQL's dialect.
func (f *Function) ShownBody() string {
	if f.MySQL {
		return dialectMark + f.Body
	}
	return f.Body
}

// SetShownBody is the inverse of ShownBody.
func (f *Function) SetShownBody(text string) {
	f.Body = text
	if body, isMarked := strings.CutPrefix(text, dialectMark); isMarked && f.Language == LanguageSQL {
		f.Body, f.MySQL = body, true
	}
}
