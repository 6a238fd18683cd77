package exec

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// The OIDs of the built-in trigger functions; see "Trigger Functions" in the PostgreSQL manual.
const (
	suppressRedundantUpdates catalog.ID = 1291
	tsvectorUpdate           catalog.ID = 3752
	tsvectorUpdateColumn     catalog.ID = 3753
)

// callBuiltin calls a built-in trigger function.
func (s *triggerSet) callBuiltin(function catalog.ID, e *types.TriggerEvent) (types.Datum, error) {
	switch function {
	case suppressRedundantUpdates:
		return s.suppressRedundantUpdate(e)
	case tsvectorUpdate, tsvectorUpdateColumn:
		return s.updateTextVector(e, function == tsvectorUpdateColumn)
	}
	return types.DNull, internalf("trigger function %d does not exist", function)
}

// suppressRedundantUpdate skips an update that changes no value.
func (s *triggerSet) suppressRedundantUpdate(e *types.TriggerEvent) (types.Datum, error) {
	wrong := ""
	switch {
	case s.event != catalog.OnUpdate:
		wrong = "on update"
	case e.When != catalog.Before.String():
		wrong = "before update"
	case !e.ForEachRow:
		wrong = "for each row"
	}
	if wrong != "" {
		return types.DNull, pgerror.New(pgerror.TriggerProtocolViolated,
			"suppress_redundant_updates_trigger: must be called "+wrong)
	}
	for i, c := range s.visible {
		if c.Generated == "" && !identical(c.Type, e.Old.Tuple().Elems[i], e.New.Tuple().Elems[i]) {
			return e.New, nil
		}
	}
	return types.DNull, nil
}

// updateTextVector computes a tsvector column from text columns. The trigger's arguments name that column, the
// configuration or, if fromColumn is set, the column that holds it, and the text columns.
func (s *triggerSet) updateTextVector(e *types.TriggerEvent, fromColumn bool) (types.Datum, error) {
	wrong := ""
	switch {
	case !e.ForEachRow:
		wrong = "must be fired for row"
	case e.When != catalog.Before.String():
		wrong = "must be fired BEFORE event"
	case s.event == catalog.OnDelete:
		wrong = "must be fired for INSERT or UPDATE"
	case len(e.Arguments) < 3:
		wrong = "arguments must be tsvector_field, ts_config, text_field1, ...)"
	}
	if wrong != "" {
		return types.DNull, pgerror.New(pgerror.Internal, "tsvector_update_trigger: "+wrong)
	}
	fields := e.New.Tuple().Elems
	target, err := s.fieldNamed(e.Arguments[0], "tsvector column", "tsvector type", types.TSVector)
	if err != nil {
		return types.DNull, err
	}
	configuration, err := s.textSearchConfiguration(e.Arguments[1], fromColumn, fields)
	if err != nil {
		return types.DNull, err
	}
	var texts []string
	needed := s.event == catalog.OnInsert
	for _, name := range e.Arguments[2:] {
		i, err := s.fieldNamed(name, "column", "a character type", types.Text, types.Varchar)
		if err != nil {
			return types.DNull, err
		}
		needed = needed || slices.Contains(s.assigned, s.visible[i].ID)
		if !fields[i].Null {
			texts = append(texts, fields[i].S)
		}
	}
	if needed {
		fields[target], err = types.VectorOfTexts(s.rt.env.Types, configuration, texts)
	}
	return e.New, err
}

// fieldNamed returns the position of a column that must have one of the given types. role and wanted describe the
// column and those types in errors.
func (s *triggerSet) fieldNamed(name, role, wanted string, allowed ...*types.T) (int, error) {
	i := slices.IndexFunc(s.visible, func(c *catalog.Column) bool { return c.Name == name })
	if i < 0 {
		return 0, pgerror.Newf(pgerror.UndefinedColumn, "%s %q does not exist", role, name)
	}
	if !slices.ContainsFunc(allowed, func(t *types.T) bool { return t.OID == s.visible[i].Type.OID }) {
		return 0, pgerror.Newf(pgerror.DatatypeMismatch, "column %q is not of %s", name, wanted)
	}
	return i, nil
}

func (s *triggerSet) textSearchConfiguration(name string, isColumn bool, fields []types.Datum) (types.Datum, error) {
	if !isColumn {
		if !strings.Contains(name, ".") {
			return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue,
				"text search configuration name %q must be schema-qualified", name)
		}
		return types.Parse(s.rt.env.Types, types.Regconfig, name)
	}
	i, err := s.fieldNamed(name, "configuration column", "regconfig type", types.Regconfig)
	if err != nil {
		return types.DNull, err
	}
	if fields[i].Null {
		return types.DNull, pgerror.Newf(pgerror.NullValueNotAllowed, "configuration column %q must not be null", name)
	}
	return fields[i], nil
}
