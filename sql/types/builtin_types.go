package types

import "github.com/cairndb/cairn/sql/types/textsearch"

// The OIDs of the built-in types, for switches on T.OID.
const (
	BooleanOID               OID = 16
	ByteaOID                 OID = 17
	CharTypeOID              OID = 18
	NameOID                  OID = 19
	Int8OID                  OID = 20
	Int2OID                  OID = 21
	Int2VectorOID            OID = 22
	Int4OID                  OID = 23
	RegprocOID               OID = 24
	TextOID                  OID = 25
	OIDTypeOID               OID = 26
	TidOID                   OID = 27
	XidOID                   OID = 28
	CidOID                   OID = 29
	OIDVectorOID             OID = 30
	DDLCommandOID            OID = 32
	JSONOID                  OID = 114
	XMLOID                   OID = 142
	PgNodeTreeOID            OID = 194
	Float4OID                OID = 700
	Float8OID                OID = 701
	UnknownOID               OID = 705
	ACLItemOID               OID = 1033
	BPCharOID                OID = 1042
	VarcharOID               OID = 1043
	DateOID                  OID = 1082
	TimeOID                  OID = 1083
	TimestampOID             OID = 1114
	TimestampTZOID           OID = 1184
	IntervalOID              OID = 1186
	TimeTZOID                OID = 1266
	NumericOID               OID = 1700
	RefcursorOID             OID = 1790
	RegprocedureOID          OID = 2202
	RegoperOID               OID = 2203
	RegoperatorOID           OID = 2204
	RegclassOID              OID = 2205
	RegtypeOID               OID = 2206
	RegroleOID               OID = 4096
	RegnamespaceOID          OID = 4089
	RegcollationOID          OID = 4191
	RegconfigOID             OID = 3734
	RegdictionaryOID         OID = 3769
	UUIDOID                  OID = 2950
	PgLSNOID                 OID = 3220
	JSONBOID                 OID = 3802
	Xid8OID                  OID = 5069
	PgSnapshotOID            OID = 5038
	TxidSnapshotOID          OID = 2970
	JSONPathOID              OID = 4072
	BitOID                   OID = 1560
	VarbitOID                OID = 1562
	InetOID                  OID = 869
	CidrOID                  OID = 650
	MacaddrOID               OID = 829
	Macaddr8OID              OID = 774
	MoneyOID                 OID = 790
	PointOID                 OID = 600
	LsegOID                  OID = 601
	PathOID                  OID = 602
	BoxOID                   OID = 603
	PolygonOID               OID = 604
	LineOID                  OID = 628
	CircleOID                OID = 718
	TSVectorOID              OID = 3614
	TSQueryOID               OID = 3615
	RecordOID                OID = 2249
	CstringOID               OID = 2275
	AnyOID                   OID = 2276
	AnyArrayOID              OID = 2277
	VoidOID                  OID = 2278
	TriggerOID               OID = 2279
	InternalOID              OID = 2281
	AnyElementOID            OID = 2283
	AnyNonArrayOID           OID = 2776
	AnyEnumOID               OID = 3500
	AnyCompatibleOID         OID = 5077
	AnyRangeOID              OID = 3831
	AnyMultirangeOID         OID = 4537
	AnyCompatibleArrayOID    OID = 5078
	AnyCompatibleNonArrayOID OID = 5079
	AnyCompatibleRangeOID    OID = 5080
	EventTriggerOID          OID = 3838

	AnyCompatibleMultirangeOID OID = 4538
)

// The built-in types, without modifiers. Their names, sizes and categories come from pgdata/types.tsv.
var (
	Boolean       = builtin(BooleanOID, BoolFamily)
	Bytea         = builtin(ByteaOID, BytesFamily)
	CharType      = builtin(CharTypeOID, BytesFamily)
	Name          = builtin(NameOID, BytesFamily)
	Int8          = builtin(Int8OID, IntFamily)
	Int2          = builtin(Int2OID, IntFamily)
	Int2Vector    = builtin(Int2VectorOID, ArrayFamily)
	Int4          = builtin(Int4OID, IntFamily)
	Regproc       = builtin(RegprocOID, IntFamily)
	Text          = builtin(TextOID, BytesFamily)
	OIDType       = builtin(OIDTypeOID, IntFamily)
	Tid           = builtin(TidOID, BytesFamily)
	Xid           = builtin(XidOID, IntFamily)
	Cid           = builtin(CidOID, IntFamily)
	OIDVector     = builtin(OIDVectorOID, ArrayFamily)
	JSON          = builtin(JSONOID, BytesFamily)
	XML           = builtin(XMLOID, BytesFamily)
	PgNodeTree    = builtin(PgNodeTreeOID, BytesFamily)
	Float4        = builtin(Float4OID, FloatFamily)
	Float8        = builtin(Float8OID, FloatFamily)
	Unknown       = builtin(UnknownOID, UnknownFamily)
	ACLItem       = builtin(ACLItemOID, BytesFamily)
	BPChar        = builtin(BPCharOID, BytesFamily)
	Varchar       = builtin(VarcharOID, BytesFamily)
	Date          = builtin(DateOID, IntFamily)
	Time          = builtin(TimeOID, IntFamily)
	Timestamp     = builtin(TimestampOID, IntFamily)
	TimestampTZ   = builtin(TimestampTZOID, IntFamily)
	Interval      = builtin(IntervalOID, IntervalFamily)
	TimeTZ        = builtin(TimeTZOID, IntFamily)
	Numeric       = builtin(NumericOID, DecimalFamily)
	Refcursor     = builtin(RefcursorOID, BytesFamily)
	Regprocedure  = builtin(RegprocedureOID, IntFamily)
	Regoper       = builtin(RegoperOID, IntFamily)
	Regoperator   = builtin(RegoperatorOID, IntFamily)
	Regclass      = builtin(RegclassOID, IntFamily)
	Regtype       = builtin(RegtypeOID, IntFamily)
	Regrole       = builtin(RegroleOID, IntFamily)
	Regnamespace  = builtin(RegnamespaceOID, IntFamily)
	Regcollation  = builtin(RegcollationOID, IntFamily)
	Regconfig     = builtin(RegconfigOID, IntFamily)
	Regdictionary = builtin(RegdictionaryOID, IntFamily)
	UUID          = builtin(UUIDOID, BytesFamily)
	PgLSN         = builtin(PgLSNOID, IntFamily)
	JSONB         = builtin(JSONBOID, BytesFamily)
	Xid8          = builtin(Xid8OID, IntFamily)
	PgSnapshot    = builtin(PgSnapshotOID, BytesFamily)
	TxidSnapshot  = builtin(TxidSnapshotOID, BytesFamily)
	JSONPath      = builtin(JSONPathOID, BytesFamily)
	Bit           = builtin(BitOID, BytesFamily)
	Varbit        = builtin(VarbitOID, BytesFamily)
	Inet          = builtin(InetOID, BytesFamily)
	Cidr          = builtin(CidrOID, BytesFamily)
	Macaddr       = builtin(MacaddrOID, BytesFamily)
	Macaddr8      = builtin(Macaddr8OID, BytesFamily)
	Money         = builtin(MoneyOID, IntFamily)
	Point         = builtin(PointOID, BytesFamily)
	Lseg          = builtin(LsegOID, BytesFamily)
	Path          = builtin(PathOID, BytesFamily)
	Box           = builtin(BoxOID, BytesFamily)
	Polygon       = builtin(PolygonOID, BytesFamily)
	Line          = builtin(LineOID, BytesFamily)
	Circle        = builtin(CircleOID, BytesFamily)
	TSVector      = keyedType(TSVectorOID, func(s string) string {
		return textsearch.DecodeVector(s).SortKey()
	})
	TSQuery               = keyedType(TSQueryOID, textsearch.QuerySortKey)
	Record                = builtin(RecordOID, TupleFamily)
	Cstring               = builtin(CstringOID, BytesFamily)
	Any                   = builtin(AnyOID, BytesFamily)
	AnyArray              = builtin(AnyArrayOID, ArrayFamily)
	Void                  = builtin(VoidOID, VoidFamily)
	Trigger               = builtin(TriggerOID, BytesFamily)
	Internal              = builtin(InternalOID, BytesFamily)
	AnyElement            = builtin(AnyElementOID, BytesFamily)
	AnyNonArray           = builtin(AnyNonArrayOID, BytesFamily)
	AnyEnum               = builtin(AnyEnumOID, BytesFamily)
	AnyRange              = builtin(AnyRangeOID, RangeFamily)
	AnyMultirange         = builtin(AnyMultirangeOID, MultirangeFamily)
	AnyCompatible         = builtin(AnyCompatibleOID, BytesFamily)
	AnyCompatibleArray    = builtin(AnyCompatibleArrayOID, ArrayFamily)
	AnyCompatibleNonArray = builtin(AnyCompatibleNonArrayOID, BytesFamily)
	AnyCompatibleRange    = builtin(AnyCompatibleRangeOID, RangeFamily)
	EventTrigger          = builtin(EventTriggerOID, BytesFamily)
	DDLCommand            = builtin(DDLCommandOID, BytesFamily)

	// The result types of the handlers that pg_am and pg_language name. No value has one of these types.
	_ = []*T{builtin(269, BytesFamily), builtin(325, BytesFamily), builtin(2280, BytesFamily)}
	// SamplingHandler is the result type of the functions that stand for the methods of TABLESAMPLE.
	SamplingHandler = builtin(3310, BytesFamily)

	AnyCompatibleMultirange = builtin(AnyCompatibleMultirangeOID, MultirangeFamily)
)

// The range types, each with its subtype and the OID of its multirange type.
var (
	Int4Range = rangeType(3904, Int4, 4451)
	NumRange  = rangeType(3906, Numeric, 4532)
	TsRange   = rangeType(3908, Timestamp, 4533)
	TsTZRange = rangeType(3910, TimestampTZ, 4534)
	DateRange = rangeType(3912, Date, 4535)
	Int8Range = rangeType(3926, Int8, 4536)
)
