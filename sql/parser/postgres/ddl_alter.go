package postgres

import (
	"strings"

	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
)

func (c *converter) alterTable(s *pg.AlterTableStmt) parser.Node {
	out := &parser.AlterTable{Kind: c.objectKind(s.Objtype), Table: c.tableName(s.Relation), IfExists: s.MissingOk}
	for _, n := range s.Cmds {
		out.Commands = append(out.Commands, c.alterCommand(n.GetAlterTableCmd()))
	}
	return out
}

func (c *converter) alterCommand(a *pg.AlterTableCmd) parser.AlterCommand {
	out := parser.AlterCommand{
		Position: parser.NoPosition, Name: a.Name, IfExists: a.MissingOk,
		Cascade: a.Behavior == pg.DropBehavior_DROP_CASCADE,
	}
	if kind, ok := hierarchySubcommands[a.Subtype]; ok {
		out.Kind = kind
		c.hierarchyOperands(&out, a.Def)
		return out
	}
	switch a.Subtype {
	case pg.AlterTableType_AT_AddColumn:
		out.Kind, out.Column = parser.AddColumn, c.columnDefinition(a.Def.GetColumnDef())
	case pg.AlterTableType_AT_DropColumn:
		out.Kind = parser.DropColumn
	case pg.AlterTableType_AT_AlterColumnType:
		d := a.Def.GetColumnDef()
		out.Kind, out.Type, out.Using = parser.AlterColumnType, c.typeName(d.GetTypeName()), c.expression(
			d.GetRawDefault())
		out.Collation = names(d.GetCollClause().GetCollname())
	case pg.AlterTableType_AT_ColumnDefault:
		out.Kind = parser.DropColumnDefault
		if a.Def != nil {
			out.Kind, out.Default = parser.SetColumnDefault, c.expression(a.Def)
		}
	case pg.AlterTableType_AT_SetNotNull:
		out.Kind = parser.SetNotNull
	case pg.AlterTableType_AT_DropNotNull:
		out.Kind = parser.DropNotNull
	case pg.AlterTableType_AT_AddConstraint:
		out.Kind, out.Constraint = parser.AddConstraint, c.constraint(a.Def.GetConstraint())
		if out.Constraint.Kind == parser.NotNull {
			out.Kind, out.Name = parser.SetNotNull, out.Constraint.Columns[0]
		}
	case pg.AlterTableType_AT_DropConstraint:
		out.Kind = parser.DropConstraint
	case pg.AlterTableType_AT_ValidateConstraint:
		out.Kind = parser.ValidateConstraint
	case pg.AlterTableType_AT_AlterConstraint:
		k := a.Def.GetConstraint()
		out.Kind, out.Constraint = parser.AlterConstraint, &parser.Constraint{
			Position: parser.NoPosition, Name: k.GetConname(), Deferrable: k.GetDeferrable(),
			InitiallyDeferred: k.GetInitdeferred(),
		}
	case pg.AlterTableType_AT_ChangeOwner:
		out.Kind, out.Owner = parser.ChangeOwner, roleName(a.Newowner)
	case pg.AlterTableType_AT_AddIdentity:
		out.Kind, out.Constraint = parser.AddIdentity, c.constraint(a.Def.GetConstraint())
	case pg.AlterTableType_AT_SetIdentity:
		out.Kind = parser.SetIdentity
		var sequence []*pg.Node
		for _, n := range a.Def.GetList().GetItems() {
			if d := n.GetDefElem(); d.GetDefname() == "generated" {
				out.Constraint = &parser.Constraint{
					Position: position(d.Location), Kind: parser.Identity,
					Always: d.GetArg().GetInteger().GetIval() == 'a',
				}
			} else {
				sequence = append(sequence, n)
			}
		}
		out.Sequence = c.sequenceOptions(sequence)
	case pg.AlterTableType_AT_DropIdentity:
		out.Kind = parser.DropIdentity
	case pg.AlterTableType_AT_SetExpression:
		out.Kind, out.Default = parser.SetExpression, c.expression(a.Def)
	case pg.AlterTableType_AT_DropExpression:
		out.Kind = parser.DropExpression
	case pg.AlterTableType_AT_EnableRowSecurity:
		out.Kind = parser.EnableRowSecurity
	case pg.AlterTableType_AT_DisableRowSecurity:
		out.Kind = parser.DisableRowSecurity
	case pg.AlterTableType_AT_ForceRowSecurity:
		out.Kind = parser.ForceRowSecurity
	case pg.AlterTableType_AT_NoForceRowSecurity:
		out.Kind = parser.NoForceRowSecurity
	default:
		if c.storageCommand(a, &out) {
			break
		}
		if kind, ok := ruleSubcommands[a.Subtype]; ok {
			out.Kind = kind
		} else if out.Kind, ok = triggerSubcommands[a.Subtype]; !ok {
			out.Kind = parser.OtherAlter
		}
		out.What = alterName(a.Subtype)
		out.UserTriggers = strings.HasSuffix(out.What, "TRIGGER USER")
	}
	return out
}

// storageCommand converts a subcommand about storage or statistics, and reports whether a is one.
func (c *converter) storageCommand(a *pg.AlterTableCmd, out *parser.AlterCommand) bool {
	out.Options = c.options(a.Def.GetList().GetItems())
	switch a.Subtype {
	case pg.AlterTableType_AT_DropOids:
		out.Kind, out.What = parser.AlterNothing, "SET WITHOUT OIDS"
	case pg.AlterTableType_AT_SetAccessMethod:
		c.checkAccessMethod(a.Name)
		out.Kind, out.What = parser.AlterNothing, "SET ACCESS METHOD"
	case pg.AlterTableType_AT_ClusterOn:
		out.Kind, out.What = parser.ClusterOn, "CLUSTER ON"
	case pg.AlterTableType_AT_DropCluster:
		out.Kind, out.What = parser.ClusterOn, "SET WITHOUT CLUSTER"
	case pg.AlterTableType_AT_SetLogged:
		out.Kind, out.What = parser.SetLogged, "SET LOGGED"
	case pg.AlterTableType_AT_SetUnLogged:
		out.Kind, out.What = parser.SetUnlogged, "SET UNLOGGED"
	case pg.AlterTableType_AT_SetStatistics:
		out.Kind, out.What = parser.SetStatistics, "ALTER COLUMN ... SET STATISTICS"
		out.Target, out.Number = a.Def.GetInteger().GetIval(), int(a.Num)
		if a.Def == nil { // DEFAULT
			out.Target = -1
		}
	case pg.AlterTableType_AT_SetRelOptions:
		out.Kind, out.What = parser.SetStorageOptions, "SET"
	case pg.AlterTableType_AT_ResetRelOptions:
		out.Kind, out.What = parser.ResetStorageOptions, "RESET"
	case pg.AlterTableType_AT_SetOptions:
		out.Kind, out.What = parser.SetColumnOptions, "ALTER COLUMN ... SET"
	case pg.AlterTableType_AT_ResetOptions:
		out.Kind, out.What = parser.ResetColumnOptions, "ALTER COLUMN ... RESET"
	case pg.AlterTableType_AT_SetStorage:
		out.Kind, out.What, out.Value = parser.SetColumnStorage, "ALTER COLUMN ... SET STORAGE", c.scalarText(a.Def)
	case pg.AlterTableType_AT_SetCompression:
		out.Kind, out.What, out.Value = parser.SetCompression, "ALTER COLUMN ... SET COMPRESSION", c.scalarText(a.Def)
	case pg.AlterTableType_AT_GenericOptions:
		out.Kind, out.What = parser.SetForeignOptions, "OPTIONS"
		out.Foreign = foreignOptions(a.Def.GetList().GetItems())
	case pg.AlterTableType_AT_SetTableSpace:
		out.Kind, out.What = parser.SetTablespace, "SET TABLESPACE"
	case pg.AlterTableType_AT_ReplicaIdentity:
		s := a.Def.GetReplicaIdentityStmt()
		out.Kind, out.What, out.Value, out.Name = parser.SetReplicaIdentity, "REPLICA IDENTITY", s.IdentityType, s.Name
	default:
		return false
	}
	return true
}

func (c *converter) rename(s *pg.RenameStmt) parser.Node {
	out := &parser.Rename{
		ObjectName: c.objectName(s.RenameType, s.Relation, s.Object), NewName: s.Newname, IfExists: s.MissingOk,
		Cascade: s.Behavior == pg.DropBehavior_DROP_CASCADE,
	}
	if s.Relation == nil && s.Object == nil {
		out.Name.Name = s.Subname
	} else {
		out.Part = s.Subname
	}
	switch out.Altered = out.Kind; out.Kind {
	case parser.ObjectColumn, parser.ObjectAttribute:
		out.Altered = c.objectKind(s.RelationType)
	case parser.ObjectConstraint:
		out.Altered = parser.ObjectTable
	case parser.ObjectDomainConstraint:
		out.Altered = parser.ObjectDomain
	}
	return out
}

func (c *converter) alterDomain(s *pg.AlterDomainStmt) parser.Node {
	out := &parser.AlterDomain{Name: c.qualified(names(s.TypeName), -1)}
	out.Command = parser.AlterCommand{
		Position: parser.NoPosition, Name: s.Name, IfExists: s.MissingOk,
		Cascade: s.Behavior == pg.DropBehavior_DROP_CASCADE,
	}
	switch s.Subtype {
	case "T":
		out.Command.Kind = parser.DropColumnDefault
		if s.Def != nil {
			out.Command.Kind, out.Command.Default = parser.SetColumnDefault, c.expression(s.Def)
		}
	case "N":
		out.Command.Kind = parser.DropNotNull
	case "O":
		out.Command.Kind = parser.SetNotNull
	case "C":
		out.Command.Kind, out.Command.Constraint = parser.AddConstraint, c.constraint(s.Def.GetConstraint())
	case "X":
		out.Command.Kind = parser.DropConstraint
	case "V":
		out.Command.Kind = parser.ValidateConstraint
	}
	return out
}

func (c *converter) alterEnum(s *pg.AlterEnumStmt) *parser.AlterEnum {
	out := &parser.AlterEnum{Name: c.qualified(names(s.TypeName), -1), New: s.NewVal, After: s.NewValIsAfter,
		IfNotExists: s.SkipIfNewValExists}
	// libpg_query's tree has "" both for an omitted label and for the valid label ''. To tell them apart, scan the
	// statement for TO, BEFORE or AFTER following the first string.
	scanned, err := withoutComments(c.statementText, pg.Scan)
	if err != nil {
		c.fail(err)
	}
	afterLabel := false
	for _, t := range scanned.GetTokens() {
		switch {
		case t.Token == pg.Token_SCONST || t.Token == pg.Token_USCONST:
			afterLabel = true
		case afterLabel && t.Token == pg.Token_TO:
			out.Old = new(s.OldVal)
		case afterLabel && (t.Token == pg.Token_BEFORE || t.Token == pg.Token_AFTER):
			out.Neighbor = new(s.NewValNeighbor)
		}
	}
	return out
}

// alterName returns the SQL spelling of a subcommand, for example "ENABLE TRIGGER" for AT_EnableTrig.
func alterName(t pg.AlterTableType) string {
	name := strings.NewReplacer("Trig", "Trigger", "TableSpace", "Tablespace", "UnLogged",
		"Unlogged").Replace(strings.TrimPrefix(t.String(), "AT_"))
	var b strings.Builder
	for i, r := range name {
		if i > 0 && r >= 'A' && r <= 'Z' {
			b.WriteByte(' ')
		}
		b.WriteRune(r)
	}
	return strings.ToUpper(b.String())
}
