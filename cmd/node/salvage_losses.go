package node

import (
	"bytes"
	"context"
	"fmt"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// describeLosses says what the gaps of a state engine held, in the user's terms.
func describeLosses(state engine.Reader, gaps engine.Gaps) (losses []string) {
	if len(gaps.Within(kvpb.Span{EndKey: keys.Min})) > 0 {
		losses = append(losses, "the latest transactions, which may survive in part in any table")
	}
	catalogHasGaps := len(gaps.Within(kvpb.Span{Key: keys.Min, EndKey: keys.TableMin})) > 0
	if catalogHasGaps {
		losses = append(losses, "the system catalog: schemas, roles and jobs (dump the data into a new store)")
	}
	gaps = gaps.Without(kvpb.Span{EndKey: keys.TableMin})
	if len(gaps) == 0 {
		return losses
	}
	unnamed := gaps
	schema, err := readSchema(state)
	if err != nil {
		losses = append(losses, fmt.Sprintf("the names of the following relations, which cannot be read: %v", err))
	} else {
		for _, d := range schema.All() {
			losses = append(losses, describeLossesOf(schema, d, gaps)...)
			unnamed = unnamed.Without(prefixSpan(keys.Table(uint32(d.Head().ID))))
		}
	}
	// These keys may have belonged to relations whose descriptors are lost too.
	if len(unnamed) > 0 && (err != nil || catalogHasGaps) {
		first, _ := keys.TableOf(unnamed[0].Key)
		losses = append(losses, fmt.Sprintf("possibly relations without a readable name, from OID %d on", first))
	}
	return losses
}

func prefixSpan(prefix []byte) kvpb.Span {
	return kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)}
}

func readSchema(state engine.Reader) (catalog.Image, error) {
	rows, err := readLatest(state, catalog.DescriptorSpan())
	if err != nil {
		return catalog.Image{}, err
	}
	return catalog.NewDetachedImage(rows)
}

func describeLossesOf(schema catalog.Image, d catalog.Descriptor, gaps engine.Gaps) (losses []string) {
	id := uint32(d.Head().ID)
	relation, isRelation := d.(catalog.Relation)
	table, isTable := d.(*catalog.Table)
	if !isRelation || (!isTable && len(gaps.Within(prefixSpan(keys.Table(id)))) == 0) {
		return nil
	}
	name := d.Head().Name
	for _, parentID := range []catalog.ID{relation.SchemaOf(), catalog.DatabaseOf(d)} {
		parent := schema.Get(parentID)
		if parent != nil {
			name = parent.Head().Name + "." + name
		}
	}
	if !isTable {
		return []string{fmt.Sprintf("%s %s", d.Kind(), name)}
	}
	for _, index := range append([]catalog.Index{table.Primary}, table.Indexes...) {
		what := fmt.Sprintf("index %s of table %s: entries", index.Name, name)
		if index.ID == table.Primary.ID {
			what = fmt.Sprintf("table %s: rows", name)
		}
		for _, gap := range gaps.Within(prefixSpan(table.IndexPrefix(&index))) {
			layout := rowenc.NewLayout(table, &index)
			losses = append(losses, fmt.Sprintf("%s from %s to %s", what,
				describeBound(layout, gap.Key, "the first"), describeBound(layout, gap.EndKey, "the last")))
		}
	}
	if len(gaps.Within(prefixSpan(keys.LargeValues(id, uint32(table.Primary.ID))))) > 0 {
		losses = append(losses, fmt.Sprintf("table %s: large values, whose rows cairn.check lists", name))
	}
	return losses
}

// describeBound returns the columns of a key, or outer if the key is not that of an entry.
func describeBound(l *rowenc.Layout, key []byte, outer string) string {
	if !bytes.HasPrefix(key, l.Prefix()) || len(key) == len(l.Prefix()) {
		return outer
	}
	columns, err := rowenc.Describe(&types.Context{Ctx: context.Background()}, l, key)
	if err != nil {
		return outer
	}
	return columns
}
