package catalog

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog/extension"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// The packages of extensions belong to the whole cluster. They are not descriptors, because every node would keep
// megabytes of scripts in memory that only CREATE and ALTER EXTENSION read. Their keys follow keys.ExtensionPrefix:
//
//	p<name>           the extension.Package, whose lock also covers its scripts
//	s<name>/<file>    the script as a JSON string

func packageKey(name string) []byte { return slices.Concat(keys.ExtensionPrefix, []byte("p"+name)) }

func scriptKey(name, file string) []byte {
	return slices.Concat(keys.ExtensionPrefix, []byte("s"+name+"/"+file))
}

// PackageSpan returns the keys of all stored packages.
func PackageSpan() kvpb.Span {
	return kvpb.Span{Key: keys.ExtensionPrefix, EndKey: keys.PrefixEnd(keys.ExtensionPrefix)}
}

// PackageOfKey returns the name of the extension to which a key of PackageSpan belongs.
func PackageOfKey(key []byte) string {
	name, _, _ := bytes.Cut(key[min(len(key), len(keys.ExtensionPrefix)+1):], []byte("/"))
	return string(name)
}

func decodePackageValue(key, value []byte, into any) error {
	if err := json.Unmarshal(value, into); err != nil {
		return pgerror.Newf(pgerror.DataCorrupted, "the package of extension %q is damaged: %v", PackageOfKey(key), err)
	}
	return nil
}

// UnavailableExtension returns error 0A000 for an extension that has no package.
func UnavailableExtension(name string) error {
	return pgerror.Newf(pgerror.FeatureNotSupported, "extension %q is not available", name).
		WithHint(`See pg_available_extensions. "cairn extension install" adds extensions that are written in SQL.`)
}

// Package returns the built-in or stored package with a name, or nil. It locks a stored one with the given strength.
func (x *Transaction) Package(ctx context.Context, name string, lock kvpb.LockStrength) (*extension.Package, error) {
	e := types.ExtensionNamed(name)
	if e != nil {
		return extension.BuiltIn(e), nil
	}
	get := kvpb.Request{Kind: kvpb.Get, Key: packageKey(name), Lock: lock}
	found, err := x.txn.Send(ctx,
		&txn.Batch{Requests: []kvpb.Request{get}, AllWrites: true, Latest: lock != kvpb.LockNone})
	if err != nil || found[0].Value == nil {
		return nil, err
	}
	p := &extension.Package{}
	return p, decodePackageValue(get.Key, found[0].Value, p)
}

// EachPackage visits the built-in packages, and then the stored ones in the order of their names.
func (x *Transaction) EachPackage(ctx context.Context, visit func(*extension.Package)) error {
	for _, e := range types.Extensions() {
		visit(extension.BuiltIn(e))
	}
	const pageBytes = 1 << 20
	for rest := (&kvpb.Span{Key: packageKey(""), EndKey: keys.PrefixEnd(packageKey(""))}); rest != nil; {
		scan := kvpb.Request{Kind: kvpb.Scan, Key: rest.Key, EndKey: rest.EndKey}
		found, err := x.txn.Send(ctx, &txn.Batch{Requests: []kvpb.Request{scan}, TargetBytes: pageBytes})
		if err != nil {
			return err
		}
		for _, row := range found[0].Rows {
			p := &extension.Package{}
			if err := decodePackageValue(row.Key, row.Value, p); err != nil {
				return err
			}
			visit(p)
		}
		rest = found[0].Resume
	}
	return nil
}

// PackageScript returns the text of a script of a stored package, which the transaction must have locked.
func (x *Transaction) PackageScript(ctx context.Context, p *extension.Package, s extension.Script) (string, error) {
	get := kvpb.Request{Kind: kvpb.Get, Key: scriptKey(p.Name, p.FileName(s))}
	found, err := x.txn.Send(ctx,
		&txn.Batch{Requests: []kvpb.Request{get}, AllWrites: true, Latest: true, Untracked: true})
	var text string
	if err == nil {
		err = decodePackageValue(get.Key, found[0].Value, &text)
	}
	return text, err
}

// StorePackage stores a package in place of any other with its name. The error is 42939 if that is built in.
func (x *Transaction) StorePackage(ctx context.Context, p *extension.Package, files extension.Files) error {
	put := func(key []byte, content any) error {
		value, err := json.Marshal(content)
		if err == nil {
			_, err = x.txn.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Put, Key: key, Value: value}}})
		}
		return err
	}
	if _, err := x.DeletePackage(ctx, p.Name); err != nil {
		return err
	}
	for _, s := range p.Scripts {
		if err := put(scriptKey(p.Name, p.FileName(s)), files[p.FileName(s)]); err != nil {
			return err
		}
	}
	return put(packageKey(p.Name), p)
}

// DeletePackage deletes a package and reports whether it existed. The error is 42939 if it is built in.
func (x *Transaction) DeletePackage(ctx context.Context, name string) (bool, error) {
	if types.ExtensionNamed(name) != nil {
		return false, pgerror.Newf(pgerror.ReservedName, "extension %q is built into Cairn", name)
	}
	p, err := x.Package(ctx, name, kvpb.LockUpdate)
	if err != nil || p == nil {
		return false, err
	}
	batch := &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Delete, Key: packageKey(name)}}}
	for _, s := range p.Scripts {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Delete, Key: scriptKey(name, p.FileName(s))})
	}
	_, err = x.txn.Send(ctx, batch)
	return true, err
}
