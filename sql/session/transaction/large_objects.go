package transaction

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// OpenLargeObjects holds the large object descriptors of a transaction, by their numbers. A free number has a nil
// object. The slice is copied for each change, so a retry or a savepoint can keep an earlier state.
type OpenLargeObjects []OpenLargeObject

// OpenLargeObject is a large object descriptor.
type OpenLargeObject struct {
	Object *catalog.LargeObject
	// View is nil if the descriptor is writable. Otherwise it is that of the statement that opened it.
	View     *txn.View
	Position int64
}

// MaxOpenLargeObjects limits the descriptors of a transaction.
const MaxOpenLargeObjects = 4096

// OpenedBefore returns l without the descriptors that were not open in an earlier state. As in PostgreSQL, ROLLBACK TO
// closes those, and leaves the positions of the others alone.
func (l OpenLargeObjects) OpenedBefore(earlier OpenLargeObjects) OpenLargeObjects {
	kept := slices.Clone(l[:min(len(l), len(earlier))])
	for i := range kept {
		if kept[i].Object != earlier[i].Object {
			kept[i] = OpenLargeObject{}
		}
	}
	return kept
}

// Set replaces or appends a descriptor, in a copy of the list.
func (l *OpenLargeObjects) Set(descriptor int, o OpenLargeObject) {
	old := *l
	*l = slices.Concat(old[:descriptor], OpenLargeObjects{o}, old[min(descriptor+1, len(old)):])
}

// Get returns an open descriptor. It returns error 42704 if there is none, and 55000 if it is needed for writing but
// was opened only for reading.
func (l OpenLargeObjects) Get(descriptor int, forWriting bool) (OpenLargeObject, error) {
	if descriptor < 0 || descriptor >= len(l) || l[descriptor].Object == nil {
		return OpenLargeObject{}, pgerror.Newf(pgerror.UndefinedObject, "invalid large-object descriptor: %d",
			descriptor)
	}
	if forWriting && l[descriptor].View != nil {
		return OpenLargeObject{}, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"large object descriptor %d was not opened for writing", descriptor)
	}
	return l[descriptor], nil
}

// WritableLargeObject is OpenLargeObjects.Get for a function that writes. It also returns error 25006 in a read-only
// transaction.
func (tx *Transaction) WritableLargeObject(descriptor int, function string) (OpenLargeObject, error) {
	if err := tx.CheckWritable(function); err != nil {
		return OpenLargeObject{}, err
	}
	return tx.LargeObjects.Get(descriptor, true)
}
