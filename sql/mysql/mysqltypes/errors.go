package mysqltypes

import (
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// numberDetail is the format of the last line of an error's DETAIL in MySQL mode.
const numberDetail = "MySQL error %d."

// Error returns an error with both a SQLSTATE and MySQL's error number.
func Error(number int, code, format string, args ...any) *pgerror.Error {
	return pgerror.Newf(code, format, args...).WithDetail(numberDetail, number)
}

// numbers maps Cairn's SQLSTATEs to the numbers in the MySQL 8.0 Error Reference.
var numbers = map[string]int{
	pgerror.FeatureNotSupported: 1235, pgerror.CardinalityViolation: 1242, pgerror.StringDataRightTruncation: 1406,
	pgerror.NumericValueOutOfRange: 1264, pgerror.InvalidDatetimeFormat: 1292, pgerror.DatetimeFieldOverflow: 1292,
	pgerror.DivisionByZero: 1365, pgerror.InvalidTextRepresentation: 1366, pgerror.CharacterNotInRepertoire: 1366,
	pgerror.InvalidParameterValue: 1210, pgerror.NotNullViolation: 1048, pgerror.ForeignKeyViolation: 1452,
	pgerror.UniqueViolation: 1062, pgerror.CheckViolation: 3819, pgerror.ReadOnlySQLTransaction: 1792,
	pgerror.ActiveSQLTransaction: 1568, pgerror.InvalidSQLStatementName: 1243, pgerror.DependentObjectsStillExist: 3730,
	pgerror.InvalidSchemaName: 1049, pgerror.InvalidSavepoint: 1305, pgerror.SerializationFailure: 1213,
	pgerror.DeadlockDetected: 1213, pgerror.StatementCompletionUnknown: 1180, pgerror.Syntax: 1064,
	pgerror.InsufficientPrivilege: 1142, pgerror.Grouping: 1055, pgerror.CollationMismatch: 1267,
	pgerror.IndeterminateCollation: 1267, pgerror.WindowingError: 3593, pgerror.InvalidForeignKey: 1822,
	pgerror.DatatypeMismatch: 3780, pgerror.WrongObjectType: 1347, pgerror.GeneratedAlways: 3105,
	pgerror.UndefinedColumn: 1054, pgerror.UndefinedFunction: 1305, pgerror.UndefinedTable: 1146,
	pgerror.UndefinedObject: 1091, pgerror.DuplicateColumn: 1060, pgerror.DuplicateFunction: 1304,
	pgerror.DuplicateSchema: 1007, pgerror.DuplicateTable: 1050, pgerror.DuplicateAlias: 1066,
	pgerror.DuplicateObject: 1826, pgerror.AmbiguousColumn: 1052, pgerror.InvalidColumnReference: 1054,
	pgerror.InvalidTableDefinition: 1068, pgerror.WithCheckOptionViolation: 1369, pgerror.DiskFull: 1114,
	pgerror.OutOfMemory: 1037, pgerror.StatementTooComplex: 1436, pgerror.LockNotAvailable: 1205,
	pgerror.SequenceLimitExceeded: 1467, pgerror.QueryCanceled: 1317, pgerror.AdminShutdown: 1053,
}

// closerNumbers distinguishes errors that share a SQLSTATE by a fragment of their message.
var closerNumbers = []struct {
	code, words string
	number      int
}{
	{pgerror.ForeignKeyViolation, "update or delete", 1451},
	{pgerror.NumericValueOutOfRange, "bigint out of range", 1690},
	{pgerror.NumericValueOutOfRange, "value out of range", 1690},
	{pgerror.Grouping, "aggregate function calls", 1111},
	{pgerror.Grouping, "are not allowed in", 1111},
	{pgerror.Syntax, "INSERT has more", 1136},
	{pgerror.Syntax, "VALUES lists", 1136},
	{pgerror.Syntax, "same number of columns", 1222},
	{pgerror.Syntax, "subquery ", 1241},
	{pgerror.Syntax, "unequal number of entries", 1241},
	{pgerror.UndefinedTable, "FROM-clause entry", 1054},
	{pgerror.UndefinedTable, "in multi-table statement", 1109},
	{pgerror.UndefinedObject, "doesn't exist in table", 1176},
	{pgerror.DuplicateTable, "Duplicate key name", 1061},
	{pgerror.NotNullViolation, "doesn't have a default value", 1364},
	{pgerror.FeatureNotSupported, "refers to a temporary table", 1352},
	{pgerror.UndefinedTable, `table "`, 1051},
	{pgerror.LockNotAvailable, "could not obtain lock", 3572},
	{pgerror.QueryCanceled, "statement timeout", 3024},
}

// unknownError is MySQL's number for an error without a more specific one.
const unknownError = 1105

// Number returns MySQL's number for an error, and whether its DETAIL already states it.
func Number(e *pgerror.Error) (number int, said bool) {
	if _, err := fmt.Sscanf(e.Detail[strings.LastIndexByte(e.Detail, '\n')+1:], numberDetail, &number); err == nil {
		return number, true
	}
	for _, c := range closerNumbers {
		if c.code == e.Code && strings.Contains(e.Message, c.words) {
			return c.number, false
		}
	}
	if number, ok := numbers[e.Code]; ok {
		return number, false
	}
	return unknownError, false
}

// Numbered returns an error with MySQL's number in its DETAIL.
func Numbered(e *pgerror.Error) *pgerror.Error {
	number, said := Number(e)
	if said {
		return e
	}
	numbered := *e
	numbered.Detail = strings.TrimPrefix(e.Detail+"\n"+fmt.Sprintf(numberDetail, number), "\n")
	return &numbered
}

// warn raises a warning. It returns an error if the statement must fail instead.
func warn(ctx *types.Context, e *pgerror.Error) error {
	if ctx == nil || ctx.Warn == nil {
		return e
	}
	return ctx.Warn(e)
}
