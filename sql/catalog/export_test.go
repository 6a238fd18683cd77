package catalog

// FindTable is the loop in which lookups are repeated, for tests that publish a schema in the middle of one.
var FindTable = find[Table]
