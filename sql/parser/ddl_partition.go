package parser

// PartitionKey is the PARTITION BY clause of CREATE TABLE.
type PartitionKey struct {
	// Strategy is 'r'ange, 'l'ist or 'h'ash.
	Strategy byte
	Elements []IndexElement
}

// PartitionBound is the FOR VALUES clause of a partition, or DEFAULT.
type PartitionBound struct {
	Position Position
	// Strategy is as in PartitionKey, and 0 for DEFAULT.
	Strategy byte
	// From and To have column references for MINVALUE and MAXVALUE.
	In, From, To       []Expression
	Modulus, Remainder int32
}
