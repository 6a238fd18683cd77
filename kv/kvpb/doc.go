// Package kvpb defines the messages that the transaction layer, the router and the replicas exchange: requests,
// responses, transactions, range descriptors and errors. Every layer may import it.
//
// The .proto files are the source of the types and their documentation, and the .pb.go files are generated from them;
// see package wire.
//
//   - batch.proto has BatchRequest, BatchResponse and the semantics of each kind of request.
//   - data.proto has spans, transactions and range descriptors, which are also persisted.
//   - errors.proto has the errors that a replica returns.
//
// Requests are plain structs in a single slice, so a call within a node allocates little and is never serialized.
package kvpb
