package backup

import (
	"context"
	"maps"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
)

// The members of an extension are restored like other objects, without running its scripts. Its package comes along so
// that the extension can still be updated, and a dump of the database loaded. A package that the cluster has is kept.

// addPackages adds the packages of the history's extensions, or all packages if the whole cluster is selected.
func (h *history) addPackages(ctx context.Context, s selection, start, end hlc.Timestamp) error {
	used := map[string]bool{}
	err := h.eachDescriptor(func(d catalog.Descriptor, _ *kvpb.KeyValue, _ hlc.Timestamp) error {
		if d.Kind() == catalog.ExtensionKind {
			used[d.Head().Name] = true
		}
		return nil
	})
	if err != nil {
		return err
	}
	first := len(h.versions)
	err = h.read(ctx, catalog.PackageSpan(), start, end, nil)
	kept := slices.DeleteFunc(h.versions[first:], func(v kvpb.KeyValue) bool {
		return s.Databases != nil && !used[catalog.PackageOfKey(v.Key)]
	})
	h.versions = h.versions[:first+len(kept)]
	return err
}

// choosePackages sets restorePlan.Packages.
func (p *restorePlanner) choosePackages() {
	used := map[string]bool{}
	for _, f := range catalog.Only[*catalog.Extension](p.objects) {
		used[f.Name] = true
	}
	p.plan.Packages = map[string][]kvpb.KeyValue{}
	for _, pair := range p.history.visible(catalog.PackageSpan(), p.request.At) {
		name := catalog.PackageOfKey(pair.Key)
		if used[name] || p.request.Scope.Database == "" {
			p.plan.Packages[name] = append(p.plan.Packages[name], pair)
		}
	}
}

// installPackages stores those of the plan's packages that the cluster lacks.
func (plan *restorePlan) installPackages(ctx context.Context, x *catalog.Transaction) error {
	for _, name := range slices.Sorted(maps.Keys(plan.Packages)) {
		existing, err := x.Package(ctx, name, kvpb.LockUpdate)
		for i := 0; existing == nil && err == nil && i < len(plan.Packages[name]); i++ {
			err = insert(ctx, x.Txn(), plan.Packages[name][i:i+1]) // A script can fill a request by itself.
		}
		if err != nil {
			return err
		}
	}
	return nil
}
