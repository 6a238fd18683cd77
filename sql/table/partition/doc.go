// Package partition searches and maintains the bounds of a partitioned table's partitions. It performs no I/O.
//
// The bounds are stored in the parent's descriptor as a sorted list of slots (catalog.Partitioning), in the encoding
// of index keys. Finding a row's partition is therefore a binary search that decodes nothing, and takes about the same
// time for any number of partitions.
//
//	slots.go   adding and removing partitions, and finding the partition of a key
//	prune.go   finding the partitions that can hold some ranges of keys
//	hash.go    the hash of a partition key
//	text.go    bounds and partition constraints as SQL
package partition
