// Package geometry implements PostgreSQL's geometric types: points, line segments, lines, boxes, paths, polygons and
// circles in the plane.
//
// Procedures holds the operations under their names in PostgreSQL's source, and sql/types and sql/types/functions
// register them as operators and functions. They take and return shapes in PostgreSQL's binary form, which is also how
// datums hold them. As in PostgreSQL, coordinates that differ by at most 1e-6 are equal. Errors are *pgerror.Error.
package geometry
