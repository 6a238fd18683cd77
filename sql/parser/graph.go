package parser

import (
	"math"
	"slices"
)

// This file has the nodes of SQL/PGQ (ISO/IEC 9075-16), which presents tables as a graph of vertices and edges.

// PropertyGraph is the definition of a property graph. It is a Query because a graph is stored as a view whose query is
// its definition.
//
// A definition is complete if it has no defaults left: every element has an Alias, a Key and Labels, every label has a
// Name and a list of named Properties, and every EdgeEnd has its columns. The catalog stores complete definitions.
type PropertyGraph struct{ Vertices, Edges []*GraphElement }

// GraphElement is a vertex table or an edge table.
type GraphElement struct {
	Table *TableReference
	Alias string
	Key   []*ColumnReference
	// Source and Destination are nil for a vertex table.
	Source, Destination *EdgeEnd
	Labels              []*GraphLabel
}

// EdgeEnd is SOURCE or DESTINATION KEY (Key) REFERENCES Vertex (References).
type EdgeEnd struct {
	Position        Position
	Vertex          string // the alias of a vertex table
	Key, References []*ColumnReference
}

// GraphLabel is a label of a GraphElement, with the properties that it exposes.
type GraphLabel struct {
	Name string // "" for DEFAULT LABEL
	// AllColumns is PROPERTIES ALL COLUMNS, and Except lists the columns that it leaves out.
	AllColumns bool
	Except     []*ColumnReference
	Properties []*Target
}

// Elements returns the vertex tables followed by the edge tables, in a new slice.
func (g *PropertyGraph) Elements() []*GraphElement { return slices.Concat(g.Vertices, g.Edges) }

// Vertex returns the vertex table with an alias, or nil.
func (g *PropertyGraph) Vertex(alias string) *GraphElement {
	if i := slices.IndexFunc(g.Vertices, func(e *GraphElement) bool { return e.Alias == alias }); i >= 0 {
		return g.Vertices[i]
	}
	return nil
}

// Label returns the element's label with a name, or nil.
func (e *GraphElement) Label(name string) *GraphLabel {
	if i := slices.IndexFunc(e.Labels, func(l *GraphLabel) bool { return l.Name == name }); i >= 0 {
		return e.Labels[i]
	}
	return nil
}

// Property returns the expression of a property in any of the element's labels, or nil.
func (e *GraphElement) Property(name string) Expression {
	for _, l := range e.Labels {
		for _, p := range l.Properties {
			if p.Alias == name {
				return p.Expression
			}
		}
	}
	return nil
}

// CreateGraph is CREATE PROPERTY GRAPH.
type CreateGraph struct {
	Name                            TableName
	Replace, Temporary, IfNotExists bool
	Graph                           *PropertyGraph
}

// AlterGraph is an ALTER PROPERTY GRAPH that changes the graph's definition.
type AlterGraph struct {
	Name     TableName
	IfExists bool
	Action   GraphAction
	// Added holds the tables of AddElements.
	Added *PropertyGraph
	// Elements are the aliases of the tables to drop, or the alias of the one to alter. Edges is set if they are edge
	// tables.
	Elements []string
	Edges    bool
	// Labels are the labels to add, or the one to drop or alter. For AddProperties, it holds the new properties.
	Labels []*GraphLabel
	// Properties are the names of the properties to drop.
	Properties []string
	Cascade    bool
}

// GraphAction is the kind of an AlterGraph.
type GraphAction uint8

// The actions of ALTER PROPERTY GRAPH.
const (
	AddElements GraphAction = iota
	DropElements
	AddLabels
	DropLabel
	AddProperties
	DropProperties
)

// GraphTable is GRAPH_TABLE (Graph MATCH Paths WHERE Where COLUMNS (Columns)) in FROM.
type GraphTable struct {
	Position Position
	Graph    *TableReference
	Paths    []*PathPattern
	Where    Expression
	Columns  []*Target
	Alias    *Alias
}

// PathPattern is a sequence of vertex and edge patterns, which alternate. It begins and ends with a vertex.
type PathPattern struct {
	Position Position
	Variable string // "" if there is none
	Shortest bool   // ANY SHORTEST
	Elements []*ElementPattern
}

// ElementPattern is (Variable IS Labels WHERE Where) for a vertex, or the same in brackets for an edge. Each part is
// optional.
type ElementPattern struct {
	Position   Position
	Direction  EdgeDirection
	Variable   string
	Labels     *LabelExpression
	Where      Expression
	Quantifier *Quantifier
}

// EdgeDirection is the direction of an edge pattern.
type EdgeDirection uint8

// The directions. A vertex pattern has NotAnEdge.
const (
	NotAnEdge    EdgeDirection = iota
	PointsRight                // -[]->
	PointsLeft                 // <-[]-
	PointsAnyWay               // -[]-
)

// Quantifier is {Min,Max}, the number of times that an edge pattern is repeated.
type Quantifier struct{ Min, Max int }

// Unbounded is the Max of a Quantifier without an upper bound.
const Unbounded = math.MaxInt32

// LabelExpression is a condition on the labels of an element.
type LabelExpression struct {
	Position Position
	// Operator is '|', '&' or '!' with Operands, '%' for any label, or 0 for the label Name.
	Operator byte
	Name     string
	Operands []*LabelExpression
}

func (*PropertyGraph) statement()    {}
func (*PropertyGraph) query()        {}
func (*CreateGraph) statement()      {}
func (*AlterGraph) statement()       {}
func (*GraphTable) tableExpression() {}
