package catalog

import (
	"cmp"
	"context"
	"fmt"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// Initial holds the choices that are made when a cluster is created. The zero value stands for the defaults.
type Initial struct {
	// Isolation is the default_transaction_isolation of all roles, as SHOW prints it.
	Isolation string `json:"isolation,omitempty"`
	// Collate and CType are LC_COLLATE and LC_CTYPE of the first databases.
	Collate string `json:"collate,omitempty"`
	CType   string `json:"ctype,omitempty"`
}

// Locale returns the locale of the first databases. The errors are those of Locale.Collation.
func (i Initial) Locale() (Locale, error) {
	l := CLocale
	l.Collate, l.CType = cmp.Or(i.Collate, l.Collate), cmp.Or(i.CType, l.CType)
	if c, err := l.Collation(); err != nil || c == nil {
		return l, err
	}
	d, err := l.Definition().ForNewObject()
	l.Tailored = d.Tailored
	return l, err
}

// Bootstrap writes the initial catalog of a new cluster: the databases postgres, template0 and template1, the role
// postgres, and pg_database_owner, which owns the schemas public and whose only member is the owner of the current
// database. It does nothing if the catalog already exists.
func (i Initial) Bootstrap(ctx context.Context, t *txn.Txn) error {
	locale, err := i.Locale()
	if err != nil {
		return err
	}
	var common Settings
	if i.Isolation != "" {
		common = Settings{"default_transaction_isolation=" + i.Isolation}
	}
	responses, err := t.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: epochKey, Lock: kvpb.LockUpdate}},
	})
	if err != nil {
		return err
	}
	if responses[0].Value != nil {
		return nil
	}
	initial := []Descriptor{
		&Role{Header: Header{ID: BootstrapSuperuserID, Name: DefaultSuperuserName, Version: 1},
			Superuser: true, CreateDB: true, CreateRole: true, Login: true, Inherit: true, Replication: true,
			BypassRLS: true, ConnLimit: -1, CommonSettings: common},
		&Role{
			Header: Header{ID: DatabaseOwnerRoleID, Name: DatabaseOwnerRoleName, Version: 1}, Inherit: true,
			ConnLimit: -1,
		},
	}
	initial = append(initial, initialDatabases(locale)...)
	batch := &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Put, Key: epochKey, Value: encodeEpoch(1)}}}
	for _, d := range initial {
		value, err := encode(d)
		if err != nil {
			return err
		}
		batch.Requests = append(batch.Requests, kvpb.Request{
			Kind: kvpb.Put, Key: descriptorKey(d.Head().ID), Value: value,
		})
		for _, n := range namesOf(d) {
			batch.Requests = append(batch.Requests, kvpb.Request{
				Kind: kvpb.Put, Key: n.key(), Value: encodeID(d.Head().ID),
			})
		}
	}
	_, err = t.Send(ctx, batch)
	return err
}

// The schemas public of the templates have these IDs, because two descriptors cannot share PublicSchemaID.
const template0SchemaID, template1SchemaID ID = 13990, 13991

// initialDatabases returns the databases of a new cluster, each followed by its schema public.
func initialDatabases(locale Locale) (all []Descriptor) {
	add := func(id, schema ID, name, comment string) *Database {
		d := &Database{
			Header: Header{ID: id, Name: name, Version: 1, Owner: DefaultSuperuserName, Comment: comment},
			Locale: locale,
		}
		all = append(all, d, &Schema{Database: id, Header: Header{
			ID: schema, Name: PublicSchemaName, Version: 1, Owner: DatabaseOwnerRoleName,
			Comment: "standard public schema",
		}})
		return d
	}
	add(PostgresDatabaseID, PublicSchemaID, DefaultDatabaseName, "default administrative connection database")
	for _, d := range []*Database{
		add(Template1DatabaseID, template1SchemaID, Template1Name, "default template for new databases"),
		add(Template0DatabaseID, template0SchemaID, Template0Name, "unmodifiable empty database"),
	} {
		d.IsTemplate, d.RefusesConnections = true, d.ID == Template0DatabaseID
		d.Granted, d.Grants = true, ACL{
			{Grantor: d.Owner, Privileges: MayConnect},
			{Grantee: d.Owner, Grantor: d.Owner, Privileges: AllPrivileges(d)},
		}
	}
	return all
}

// The virtual schemas and their tables, which all databases share. They are
// filled in by init functions and constant afterwards.
var (
	virtualSchemas = map[string]*Schema{
		PgCatalogSchemaName: {
			Header: Header{
				ID: PgCatalogSchemaID, Name: PgCatalogSchemaName, Version: 1, Owner: DefaultSuperuserName,
				Comment: "system catalog schema",
			},
			Virtual: true,
		},
		InformationSchemaName: {
			Header: Header{
				ID: InformationSchemaID, Name: InformationSchemaName, Version: 1, Owner: DefaultSuperuserName,
			},
			Virtual: true,
		},
		CairnSchemaName: {
			Header:  Header{ID: cairnSchemaID, Name: CairnSchemaName, Version: 1, Owner: DefaultSuperuserName},
			Virtual: true,
		},
	}
	virtualByID = map[ID]Descriptor{
		cairnSchemaID:       virtualSchemas[CairnSchemaName],
		PgCatalogSchemaID:   virtualSchemas[PgCatalogSchemaName],
		InformationSchemaID: virtualSchemas[InformationSchemaName],
	}
	virtualNames = map[nameKey]ID{}
	// virtualDescriptors has the descriptors of virtualByID that the system catalogs list, for searches.
	virtualDescriptors = func() (m descriptorMap) {
		for id, schema := range virtualByID {
			if id != cairnSchemaID {
				m.set(id, schema)
			}
		}
		m.reindex()
		return m
	}()
)

func isVirtualSchema(id ID) bool {
	return id == PgCatalogSchemaID || id == InformationSchemaID || id == cairnSchemaID
}

// RegisterVirtual adds a virtual table to one of the virtual schemas in every database. The caller sets Name, ID,
// Columns (names and types) and Virtual, and RegisterVirtual fills in the rest. It may be called only during package
// initialization.
func RegisterVirtual(schema string, t *Table) {
	s := virtualSchemas[schema]
	if s == nil || t.ID == 0 || t.ID >= FirstUserID || virtualByID[t.ID] != nil {
		panic(fmt.Sprintf("catalog: virtual table %s.%s with id %d", schema, t.Name, t.ID))
	}
	t.Schema, t.Version, t.Owner = s.ID, 1, DefaultSuperuserName
	for i := range t.Columns {
		t.Columns[i].ID = ColumnID(i + 1)
	}
	t.NextColumn, t.NextIndex = ColumnID(len(t.Columns)+1), 1
	virtualByID[t.ID] = t
	virtualNames[nameKey{s.ID, relationNames, t.Name}] = t.ID
	if s.ID != cairnSchemaID {
		virtualDescriptors.set(t.ID, t)
		virtualDescriptors.reindex()
	}
}
