package schemachange

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// maxIndexColumns is the largest number of key and included columns of an index, as in PostgreSQL.
const maxIndexColumns = 32

// indexMethod returns the access method of a new index, and checks that it allows the index's clauses.
func (env *Env) indexMethod(ctx context.Context, s *parser.CreateIndex) (*access.Method, error) {
	m := access.MethodNamed(s.Method)
	if s.Method == "rtree" {
		m = access.MethodNamed("gist")
		env.report.notice(pgerror.SuccessfulCompletion, `substituting access method "gist" for obsolete method "rtree"`)
	}
	if m != nil && m.Extension != "" {
		if installed, err := catalog.ExtensionNamed(ctx, env.catalog, m.Extension); err != nil {
			return nil, err
		} else if installed == nil {
			m = nil
		}
	}
	lacks := ""
	switch {
	case len(s.Elements)+len(s.Including) > maxIndexColumns:
		return nil, pgerror.Newf(pgerror.TooManyColumns, "cannot use more than %d columns in an index", maxIndexColumns)
	case m == nil:
		return nil, pgerror.Newf(pgerror.UndefinedObject, "access method %q does not exist", s.Method)
	case s.Unique && !m.CanUnique:
		lacks = "unique indexes"
	case len(s.Including) > 0 && !m.CanInclude:
		lacks = "included columns"
	case len(s.Elements) > 1 && !m.CanMultiColumn:
		lacks = "multicolumn indexes"
	case s.Exclusion != nil && !m.CanExclude:
		lacks = "exclusion constraints"
	case !m.CanOrder:
		if i := slices.IndexFunc(s.Elements, func(e parser.IndexElement) bool { return e.OrderClause != "" }); i >= 0 {
			lacks = s.Elements[i].OrderClause + " options"
		}
	}
	if lacks != "" {
		return nil, pgerror.Newf(pgerror.FeatureNotSupported, "access method %q does not support %s", m.Name, lacks)
	}
	return m, nil
}

// setOperatorClass sets the operator class of a key column of type t from its element in CREATE INDEX.
func (env *Env) setOperatorClass(
	ctx context.Context, m *access.Method, key *catalog.IndexColumn, t *types.T, e *parser.IndexElement,
) (err error) {
	if len(e.Class) == 0 {
		return env.checkIndexedType(ctx, m, key, "", t)
	}
	name, schema := e.Class[len(e.Class)-1], ""
	if len(e.Class) > 1 {
		schema = e.Class[len(e.Class)-2]
	}
	class := m.Class(name)
	visible := class != nil && (schema == "" || schema == catalog.PgCatalogSchemaName)
	if class != nil && class.Extension != "" {
		_, visible, err = catalog.ExtensionPosition(ctx, env.catalog, types.ExtensionNamed(class.Extension), schema)
	}
	switch {
	case err != nil:
		return err
	case !visible:
		return pgerror.Newf(pgerror.UndefinedObject, "operator class %q does not exist for access method %q",
			strings.Join(e.Class, "."), m.Name)
	case name == "record_image_ops":
		return pgerror.Unsupported("operator class record_image_ops")
	}
	if len(e.ClassOptions) > 0 {
		known := classParameters(class)
		if known == nil {
			return pgerror.Newf(pgerror.InvalidParameterValue, "operator class %s has no options", name)
		}
		if key.ClassParameters, err = setParameters(nil, e.ClassOptions, known); err != nil {
			return err
		}
	}
	if class != m.DefaultClass(t) || key.ClassParameters != nil {
		key.Class = name
	}
	return env.checkIndexedType(ctx, m, key, name, t)
}

// checkIndexedType verifies that a method can index a column of type t with the named operator class, or with the
// default one if the name is empty. It sets the ExtensionClass of the key.
func (env *Env) checkIndexedType(
	ctx context.Context, m *access.Method, key *catalog.IndexColumn, className string, t *types.T,
) error {
	class := m.Class(className)
	key.ExtensionClass = catalog.ExtensionClass{}
	switch {
	case className != "" && !class.Accepts(t):
		return pgerror.Newf(pgerror.DatatypeMismatch, "operator class %q does not accept data type %s", className,
			t.WithTypmod(-1))
	case m.Name == catalog.BTree:
		return rowenc.CanBeKey(t)
	case className == "":
		class = m.DefaultClass(t)
		if class == nil {
			return m.NoDefaultClass(t)
		}
	}
	if class.Extension != "" {
		installed, err := catalog.ExtensionNamed(ctx, env.catalog, class.Extension)
		if err != nil {
			return err
		}
		if installed == nil {
			return m.NoDefaultClass(t)
		}
		key.ExtensionClass = catalog.ExtensionClass{OID: catalog.ID(class.OID), Extension: installed.ID}
	}
	switch {
	case t.Family == types.ArrayFamily || t.Family == types.TupleFamily:
		return rowenc.CanBeKey(t)
	case m.IsVector():
		return m.Vector.CheckColumn(t)
	}
	return nil
}

// checkClassEquality refuses a named operator class that would change which values of type t a constraint or a
// partition key takes for equal, because keys are always encoded according to the column's type.
func checkClassEquality(m *access.Method, className string, t *types.T) error {
	if class := m.Class(className); class != nil && !class.HasEqualityOf(t) {
		return pgerror.Unsupported("operator class "+className+" for type "+t.WithTypmod(-1).String()+
			" in a constraint, a unique index or a partition key").
			WithHint("Use an expression that casts the column to %s.", class.InputType())
	}
	return nil
}

// retypeIndexes checks that the indexes on a column of the table can hold its new type, and adapts them.
func (a *alteration) retypeIndexes(ctx context.Context, id catalog.ColumnID, to *types.T) error {
	t := a.table
	if t.Primary.IsKeyColumn(id) {
		if err := rowenc.CanBeKey(to); err != nil {
			return err
		}
	}
	for i := range t.Indexes {
		ix := &t.Indexes[i]
		for position, key := range ix.Columns {
			if key.Column != id {
				continue
			}
			m := access.MethodOf(ix)
			if err := a.env.checkIndexedType(ctx, m, &ix.Columns[position], key.Class, to); err != nil {
				return err
			}
			if ix.Unique || ix.Exclusion != nil {
				if err := checkClassEquality(m, key.Class, to); err != nil {
					return err
				}
			}
			if ix.Centroids != nil && ix.Centroids.Dimensions != int(to.Typmod) {
				ix.Centroids = nil
			}
			if ix.Exclusion == nil {
				continue
			}
			ix.Exclusion = slices.Clone(ix.Exclusion)
			name := []string{access.OperatorName(ix.Exclusion[position])}
			var err error
			if ix.Exclusion[position], err = a.env.exclusionOperator(ctx, m, key.Class, to, name); err != nil {
				return err
			}
		}
	}
	return nil
}

// exclusionOperator resolves the operator of an exclusion constraint for a column of type t, which has the named
// operator class or the default one.
func (env *Env) exclusionOperator(
	ctx context.Context, m *access.Method, className string, t *types.T, name []string,
) (types.OID, error) {
	operator, err := env.binder.operatorOn(ctx, name, t)
	if err != nil {
		return 0, err
	}
	signature := operator.Name + "(" + operator.Overload.Args[0].String() + "," + operator.Overload.Args[1].String() +
		")"
	if operator.Commutator != operator.OID {
		return 0, pgerror.Newf(pgerror.WrongObjectType, "operator %s is not commutative", signature).
			WithDetail("Only commutative operators can be used in exclusion constraints.")
	}
	class := m.Class(className)
	if class == nil {
		class = m.DefaultClass(t)
	}
	if class == nil {
		return 0, m.NoDefaultClass(t)
	}
	if !class.CanExclude(t, operator.Overload) {
		return 0, pgerror.Newf(pgerror.WrongObjectType, "operator %s is not a member of operator family %q", signature,
			class.FamilyName).
			WithDetail("The exclusion operator must be related to the index operator class for the constraint.")
	}
	return operator.OID, nil
}

// train chooses the centroids of ix from the rows of t, if ix is a vector index. If separate is set, it reads them in
// transactions of its own.
func (env *Env) train(ctx context.Context, t *catalog.Table, ix *catalog.Index, separate bool) error {
	if !access.MethodOf(ix).IsVector() {
		return nil
	}
	trainer, err := env.sampleVectors(ctx, t, ix, separate)
	if err == nil {
		ix.Centroids, err = trainer.Centroids(env.types)
	}
	return err
}

// sampleVectors passes all rows of t to a new Trainer for the vector index ix. separate is as for train.
func (env *Env) sampleVectors(
	ctx context.Context, t *catalog.Table, ix *catalog.Index, separate bool,
) (access.Trainer, error) {
	trainer, err := access.NewIndex(t, ix).NewTrainer()
	if err != nil {
		return nil, err
	}
	derived, err := env.indexEvaluator(ctx, t)
	if err != nil {
		return nil, err
	}
	defer env.session.ActAs(t.Owner)()
	return trainer, env.eachRow(ctx, t, separate, nil, func(rows [][]types.Datum, _ *txn.Txn) error {
		for _, row := range rows {
			if err := derived.Row(row); err != nil {
				return err
			}
			if err := trainer.Add(env.types, row); err != nil {
				return err
			}
		}
		return nil
	})
}
