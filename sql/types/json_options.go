package types

// SQLJSONPrefix begins the names of the functions to which the parser lowers the SQL/JSON constructs. The rest of the
// name is the construct's keyword. Each function takes a JSONOptions constant first, and then these arguments:
//
//	json, json_scalar, json_serialize, is_json    the value
//	json_array, json_arrayagg                     the elements
//	json_object, json_objectagg                   keys and values, alternating
//	json_exists, json_query, json_value           the document, the path, the defaults for ON EMPTY and ON ERROR, and
//	                                              the names and values of PASSING, alternating
//
// The last three are immutable. Each has a stable counterpart with the suffix ZoneSuffix.
const SQLJSONPrefix = "sql_"

// ZoneSuffix ends the name of an SQL/JSON query function whose result may depend on the session's settings.
const ZoneSuffix = "_tz"

// JSONOptions is a set of the clauses of an SQL/JSON construct. The values are never stored.
type JSONOptions int32

// The clauses of SQL/JSON constructs.
const (
	JSONAbsentOnNull JSONOptions = 1 << iota
	JSONUniqueKeys
	JSONIsObject
	JSONIsArray
	JSONIsScalar
	JSONUnconditionalWrapper
	JSONConditionalWrapper
	JSONOmitQuotes
	JSONErrorOnEmpty
	JSONArrayOnEmpty
	JSONObjectOnEmpty
	JSONErrorOnError
	JSONArrayOnError
	JSONObjectOnError
)

// Has reports whether o has any of the given clauses.
func (o JSONOptions) Has(clauses JSONOptions) bool { return o&clauses != 0 }
