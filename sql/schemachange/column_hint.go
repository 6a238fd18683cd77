package schemachange

import (
	"cmp"
	"math"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// The storage mode, compression method and options of a column are validated and recorded, so that a schema reads back
// as it was written. They have no effect, because the storage engine compresses whole blocks.

var (
	storageModes       = map[string]byte{"plain": 'p', "external": 'e', "extended": 'x', "main": 'm'}
	compressionMethods = map[string]byte{"pglz": 'p', "lz4": 'l'}
	columnOptions      = map[string]storageParameter{
		"n_distinct":           {kind: "floating point", low: -1, high: math.MaxFloat64},
		"n_distinct_inherited": {kind: "floating point", low: -1, high: math.MaxFloat64},
	}
)

// alterHint runs SET STORAGE, SET COMPRESSION, SET (...) or RESET (...) for a column.
func (env *Env) alterHint(t *catalog.Table, c *parser.AlterCommand) (err error) {
	column := t.ColumnNamed(c.Name)
	switch {
	case catalog.IsSystemColumn(c.Name):
		return pgerror.Newf(pgerror.FeatureNotSupported, "cannot alter system column %q", c.Name)
	case column == nil || column.Hidden:
		return catalog.UndefinedColumn(t, c.Name)
	}
	switch c.Kind {
	case parser.SetColumnStorage:
		return setStorageMode(column, c.Value)
	case parser.SetCompression:
		return env.setCompression(column, c.Value)
	case parser.SetColumnOptions:
		column.Options, err = setParameters(column.Options, c.Options, columnOptions)
	default:
		column.Options = resetParameters(column.Options, c.Options)
	}
	return err
}

func setStorageMode(column *catalog.Column, name string) error {
	mode := storageModes[strings.ToLower(name)]
	switch {
	case strings.EqualFold(name, "default"):
	case mode == 0:
		return pgerror.Newf(pgerror.InvalidParameterValue, "invalid storage type %q", name)
	case mode != 'p' && catalog.DefaultStorage(column.Type) == 'p':
		return pgerror.Newf(pgerror.FeatureNotSupported, "column data type %s can only have storage PLAIN",
			column.Type.WithTypmod(-1))
	}
	column.Storage = mode
	return nil
}

// setCompression records a compression method. An empty name stands for the default.
func (env *Env) setCompression(column *catalog.Column, name string) error {
	column.Compression = compressionMethods[name]
	if name == "" || name == "default" {
		return nil
	}
	switch {
	case catalog.DefaultStorage(column.Type) == 'p':
		return pgerror.Newf(pgerror.FeatureNotSupported, "column data type %s does not support compression",
			column.Type.WithTypmod(-1))
	case column.Compression == 0:
		return pgerror.Newf(pgerror.InvalidParameterValue, "invalid compression method %q", name)
	}
	return nil
}

// declareHints applies the clauses STORAGE and COMPRESSION. The latter must agree with an inherited method.
func (env *Env) declareHints(column *catalog.Column, d *parser.ColumnDefinition) (err error) {
	declared := *column
	if d.Compression != "" {
		err = env.setCompression(&declared, d.Compression)
	}
	if err == nil && d.Storage != "" {
		err = setStorageMode(&declared, d.Storage)
	}
	column.Storage = declared.Storage
	if err != nil {
		return err
	}
	return mergeHints("column", column, &declared)
}

// mergeHints gives a column the compression method of another definition, and fails if their hints conflict.
func mergeHints(what string, column, other *catalog.Column) error {
	storage := func(c *catalog.Column) string {
		return map[byte]string{'p': "PLAIN", 'e': "EXTERNAL", 'x': "EXTENDED", 'm': "MAIN"}[cmp.Or(c.Storage,
			catalog.DefaultStorage(c.Type))]
	}
	method := map[byte]string{'p': "pglz", 'l': "lz4"}
	switch {
	case storage(column) != storage(other):
		return mismatch("%s %q has a storage parameter conflict", what, column.Name).
			WithDetail("%s versus %s", storage(column), storage(other))
	case column.Compression == 0:
		column.Compression = other.Compression
	case other.Compression != 0 && other.Compression != column.Compression:
		return mismatch("column %q has a compression method conflict", column.Name).
			WithDetail("%s versus %s", method[column.Compression], method[other.Compression])
	}
	return nil
}
