package mysqlparser

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

func (l *lowering) statement(n ast.StmtNode) parser.Node {
	switch x := n.(type) {
	case *ast.SelectStmt, *ast.SetOprStmt:
		return l.query(x)
	case *ast.InsertStmt:
		return l.insert(x)
	case *ast.UpdateStmt:
		return l.update(x)
	case *ast.DeleteStmt:
		return l.delete(x)
	case *ast.ShowStmt:
		return l.show(x)
	case *ast.ExplainStmt:
		return l.explain(x)
	case *ast.SetStmt:
		return l.set(x)
	case *ast.UseStmt:
		return &parser.Use{Schema: folded(x.DBName)}
	case *ast.PrepareStmt:
		return l.prepare(x)
	case *ast.ExecuteStmt:
		return &parser.Execute{Name: folded(x.Name), Arguments: l.expressions(x.UsingVars)}
	case *ast.DeallocateStmt:
		return &parser.Deallocate{Name: folded(x.Name)}
	case *ast.AnalyzeTableStmt:
		l.refuseIf(
			x.HistogramOperation != ast.HistogramOperationNop || x.IndexFlag ||
				len(x.AnalyzeOpts)+len(x.PartitionNames)+len(x.ColumnNames) > 0,
			"ANALYZE TABLE with options",
		)
		out := &parser.Vacuum{Analyze: true}
		for _, t := range l.tableNames(x.TableNames) {
			out.Tables = append(out.Tables, parser.VacuumTable{Table: t})
		}
		return out
	}
	if out := l.transaction(n); out != nil {
		return out
	}
	return l.ddl(n)
}

// Modes of LOCK TABLE.
const (
	shareLock           = 5
	accessExclusiveLock = 8
)

// transaction lowers a transaction control or locking statement. It returns nil for any other statement.
func (l *lowering) transaction(n ast.StmtNode) parser.Node {
	switch x := n.(type) {
	// This is START TRANSACTION WITH CONSISTENT SNAPSHOT. The clause needs no action, because every transaction reads
	// from a consistent snapshot.
	case *ast.BeginStmt:
		l.refuseIf(x.CausalConsistencyOnly, "WITH CAUSAL CONSISTENCY ONLY")
		return &parser.Transaction{Kind: parser.Begin, Start: true}
	case *ast.CommitStmt:
		l.refuseIf(x.CompletionType == ast.CompletionTypeRelease, "COMMIT RELEASE")
		return &parser.Transaction{Kind: parser.Commit, Chain: x.CompletionType == ast.CompletionTypeChain}
	case *ast.RollbackStmt:
		l.refuseIf(x.CompletionType == ast.CompletionTypeRelease, "ROLLBACK RELEASE")
		if x.SavepointName != "" {
			return &parser.Transaction{Kind: parser.RollbackTo, Name: folded(x.SavepointName)}
		}
		return &parser.Transaction{Kind: parser.Rollback, Chain: x.CompletionType == ast.CompletionTypeChain}
	case *ast.SavepointStmt:
		return &parser.Transaction{Kind: parser.Savepoint, Name: folded(x.Name)}
	case *ast.ReleaseSavepointStmt:
		return &parser.Transaction{Kind: parser.Release, Name: folded(x.Name)}
	case *ast.UnlockTablesStmt:
		return &parser.LockTables{}
	case *ast.LockTablesStmt:
		out := &parser.LockTables{}
		for _, lock := range x.TableLocks {
			mode := accessExclusiveLock
			if lock.Type == ast.TableLockRead || lock.Type == ast.TableLockReadLocal {
				mode = shareLock
			}
			out.Locks = append(out.Locks, &parser.LockTable{
				Tables: []parser.TableName{l.tableName(lock.Table)}, Mode: mode,
			})
		}
		l.notice("LOCK TABLES begins a transaction, which UNLOCK TABLES commits")
		return out
	}
	return nil
}

func (l *lowering) insert(x *ast.InsertStmt) parser.Node {
	l.refuseIf(len(x.PartitionNames) > 0, "PARTITION")
	l.optimizerHints(x.TableHints)
	l.priority(x.Priority)
	table, ok := singleTable(l.from(x.Table))
	if !ok {
		l.unknownNode(x.Table)
		return nil
	}
	out := &parser.Insert{
		Table: table.TableName, Overriding: parser.OverridingSystem, MySQLSemantics: true, IgnoreErrors: x.IgnoreErr,
		Recomputed: l.mode&mysqltypes.Lax != 0,
	}
	for _, c := range x.Columns {
		out.Columns = append(out.Columns, parser.InsertColumn{Position: noPosition, Name: name(c.Name)})
	}
	if x.Select != nil {
		out.Source = l.query(x.Select)
	} else {
		values := &parser.Values{Position: noPosition, LooseCoercion: true}
		for _, row := range x.Lists {
			values.Rows = append(values.Rows, l.expressions(row))
		}
		out.Source = values
	}
	if x.IsReplace || x.IgnoreErr || len(x.OnDuplicate) > 0 {
		out.OnConflict = &parser.OnConflict{
			Position: noPosition, InOrder: true, Replace: x.IsReplace, Update: len(x.OnDuplicate) > 0,
		}
		l.proposed = func(c *ast.ColumnName) string { return l.proposedColumn(out, c) }
		out.OnConflict.Set = l.assignments(x.OnDuplicate)
		l.proposed = nil
	}
	return out
}

// proposedColumn returns the column of the new row that a name refers to, either through the row alias or through the
// source query's select list. It returns "" if there is none.
func (l *lowering) proposedColumn(insert *parser.Insert, c *ast.ColumnName) string {
	table, column, place := name(c.Table), name(c.Name), -1
	switch q, _ := insert.Source.(*parser.Select); {
	case l.newRow != nil && (table == l.newRow.Name || table == ""):
		place = slices.Index(l.newRow.Columns, column)
		if len(l.newRow.Columns) == 0 && table != "" {
			return column
		}
	case q != nil && table != "" && table != insert.Table.Name:
		targets := q.Targets
		if derived, ok := cmp.Or(q.From...).(*parser.SubqueryReference); ok && len(q.From) == 1 && len(targets) == 1 &&
			targets[0].Alias == "" {
			if inner, ok := derived.Query.(*parser.Select); ok { // SELECT * FROM (SELECT … AS column …) AS table
				place = slices.IndexFunc(inner.Targets, func(t parser.Target) bool { return t.Alias == column })
				break
			}
		}
		place = slices.IndexFunc(targets, func(t parser.Target) bool {
			r, ok := t.Expression.(*parser.ColumnReference)
			return ok && (slices.Equal(r.Names, []string{table, column}) || slices.Equal(r.Names, []string{column}))
		})
	}
	if place < 0 {
		return ""
	}
	if place >= len(insert.Columns) {
		l.unsupported("other names for the new row's columns in an INSERT without a list of columns")
		return ""
	}
	return insert.Columns[place].Name
}

func (l *lowering) assignments(list []*ast.Assignment) (out []parser.Assignment) {
	for _, a := range list {
		column := parser.InsertColumn{Position: noPosition, Name: name(a.Column.Name), Table: name(a.Column.Table)}
		out = append(out, parser.Assignment{
			Position: l.at(a.Expr), Columns: []parser.InsertColumn{column}, Value: l.expression(a.Expr),
		})
	}
	return out
}

func (l *lowering) update(x *ast.UpdateStmt) parser.Node {
	l.refuseIf(x.IgnoreErr, "UPDATE IGNORE")
	l.optimizerHints(x.TableHints)
	l.priority(x.Priority)
	out := &parser.Update{
		With: l.with(x.With), From: l.from(x.TableRefs), Set: l.assignments(x.List), Where: l.condition(x.Where),
		Tail: l.tail(x.Order, x.Limit), MySQLSemantics: true,
	}
	table, single := singleTable(out.From)
	out.Joined = !single || len(table.Hints) > 0
	if out.Joined {
		if !single && (x.Order != nil || x.Limit != nil) {
			l.fail(mysqltypes.Error(1221, pgerror.Syntax, "an UPDATE of several tables has neither ORDER BY nor LIMIT"))
		}
		return out
	}
	for _, a := range out.Set {
		if c := a.Columns[0]; c.Table != "" && c.Table != visibleName(table) {
			l.fail(pgerror.Newf(pgerror.UndefinedColumn, "column %s.%s does not exist", c.Table, c.Name))
		}
	}
	out.Table, out.Alias, out.From = table.TableName, table.Alias, nil
	return out
}

func (l *lowering) delete(x *ast.DeleteStmt) parser.Node {
	l.refuseIf(x.IgnoreErr, "DELETE IGNORE")
	l.optimizerHints(x.TableHints)
	l.priority(x.Priority)
	out := &parser.Delete{
		With: l.with(x.With), Using: l.from(x.TableRefs), Where: l.condition(x.Where), Tail: l.tail(x.Order, x.Limit),
	}
	switch table, single := singleTable(out.Using); {
	case x.IsMultiTable:
		out.Targets = l.tableNames(x.Tables.Tables)
	case !single:
		l.unknownNode(x.TableRefs)
	case len(table.Hints) > 0:
		out.Targets = []parser.TableName{{Position: noPosition, Name: visibleName(table)}}
	default:
		out.Table, out.Alias, out.Using = table.TableName, table.Alias, nil
	}
	return out
}

// listings are the supported forms of SHOW, each with the index of the column that LIKE filters on.
var listings = map[ast.ShowStmtType]parser.Listing{
	ast.ShowDatabases: {What: "databases"}, ast.ShowTables: {What: "tables"}, ast.ShowColumns: {What: "columns"},
	ast.ShowVariables: {What: "variables"}, ast.ShowIndex: {What: "index", Subject: -1},
	ast.ShowCreateTable: {What: "create table", Subject: -1}, ast.ShowCreateView: {What: "create view", Subject: -1},
	ast.ShowWarnings: {What: "warnings", Subject: -1}, ast.ShowErrors: {What: "errors", Subject: -1},
}

func (l *lowering) show(x *ast.ShowStmt) parser.Node {
	listing, ok := listings[x.Tp]
	if !ok || x.Extended {
		l.unsupported("SHOW " + strings.TrimSpace(l.word(1)+" "+l.word(2)))
		return nil
	}
	listing.Position, listing.Full = noPosition, x.Full
	if x.Table != nil {
		listing.Table = l.tableName(x.Table)
	}
	listing.Table.Schema = cmp.Or(folded(x.DBName), listing.Table.Schema)
	l.diagnostic = x.Tp == ast.ShowWarnings || x.Tp == ast.ShowErrors
	out := &parser.Select{
		Position: noPosition, Targets: star, From: []parser.TableExpression{&listing}, Where: l.condition(x.Where),
		Tail: l.tail(nil, x.Limit), MySQLSemantics: true,
	}
	subject := &parser.ColumnReference{Position: noPosition, Names: []string{parser.ListingSubject}}
	switch {
	case x.Pattern != nil:
		out.Where = l.like(subject, x.Pattern)
	case x.Column != nil:
		out.Where = call("like", noPosition, subject, stringConstant(x.Column.Name.O))
	case x.CountWarningsOrErrors:
		count := &parser.Call{Position: noPosition, Names: []string{"count"}, Star: true}
		out.Targets = []parser.Target{{
			Position: noPosition, Expression: count,
			Alias: "@@session." + strings.TrimSuffix(listing.What, "s") + "_count",
		}}
	}
	return out
}

func (l *lowering) explain(x *ast.ExplainStmt) parser.Node {
	switch x.Stmt.(type) {
	case *ast.ShowStmt:
		return l.statement(x.Stmt)
	case *ast.SelectStmt, *ast.SetOprStmt, *ast.InsertStmt, *ast.UpdateStmt, *ast.DeleteStmt:
	default:
		l.unsupported("EXPLAIN of this kind of statement")
		return nil
	}
	out := &parser.Explain{Statement: l.statement(x.Stmt)}
	if x.Analyze {
		out.Options = append(out.Options, parser.Option{Position: noPosition, Name: "analyze"})
	}
	switch format := strings.ToLower(x.Format); format {
	case "json":
		out.Options = append(out.Options, parser.Option{
			Position: noPosition, Name: "format", Value: format, HasValue: true,
		})
	case "row", "tree", "traditional":
	default:
		l.unsupported("EXPLAIN FORMAT=" + x.Format)
	}
	return out
}

func (l *lowering) set(x *ast.SetStmt) parser.Node {
	out := &parser.SetVariables{}
	add := func(variable string, system bool, value parser.Expression) {
		out.List = append(out.List, parser.VariableAssignment{
			Variable: parser.Variable{Position: noPosition, Name: strings.ToLower(variable), System: system},
			Value:    value,
		})
	}
	for _, v := range x.Variables {
		l.refuseIf(v.IsGlobal || v.IsInstance, "SET GLOBAL")
		value := l.expression(v.Value)
		switch c, isWord := value.(*parser.ColumnReference); {
		case v.Name == ast.SetNames || v.Name == ast.SetCharset:
			add("character_set_client", true, value)
			if v.ExtendValue != nil {
				add("collation_connection", true, l.expression(v.ExtendValue))
			}
		case isWord && v.IsSystem:
			add(v.Name, true, stringConstant(strings.Join(c.Names, ".")))
		default:
			add(v.Name, v.IsSystem, value)
		}
	}
	return out
}

func (l *lowering) prepare(x *ast.PrepareStmt) parser.Node {
	l.refuseIf(x.SQLVar != nil, "PREPARE from a variable")
	inner := scanner{text: x.SQLText, mode: l.mode}
	if first := inner.next(); l.err != nil || strings.EqualFold(x.SQLText[first.begin:first.end], "PREPARE") {
		l.unsupported("PREPARE of this statement")
		return nil
	}
	list, err := new(Parser).Parse(x.SQLText, l.mode|mysqltypes.EscapesKnown)
	switch e, ok := err.(*pgerror.Error); {
	case ok:
		e.Position = 0 // The position refers to the inner string.
		l.fail(e)
	case len(list) != 1:
		l.fail(pgerror.New(pgerror.Syntax, "PREPARE takes one statement"))
	default:
		l.notices = list[0].Notices
		return &parser.Prepare{Name: folded(x.Name), Query: list[0].AST, Replace: true, KeepsSearchPath: true}
	}
	return nil
}
