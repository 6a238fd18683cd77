package catalog

// FindTable exposes the retry loop of lookups, for tests that publish a new schema in the middle of a lookup.
var FindTable = find[Table]
