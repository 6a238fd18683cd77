// Package catalog holds the descriptors of databases, schemas, tables, views, sequences, roles, types and functions. It
// stores, caches and leases them, resolves names to them, locks tables, and checks privileges.
//
//	binder, executor → Resolver ─┬→ the node's cache (Manager) ─→ KV, once per schema change
//	                             └→ the transaction's own uncommitted changes
//
// Descriptors are immutable once they have been read. To change one, modify a copy from Clone and store it with
// Transaction.Write.
//
// # Storage
//
// A descriptor is a versioned JSON document under keys.DescriptorPrefix. Each name is a key under keys.NamespacePrefix,
// which makes it unique within its parent. Both are ordinary transactional keys, so DDL is as atomic as any other
// statement. A transaction that writes a descriptor also increments the schema epoch just before it commits
// (Transaction.BeforeCommit). A node can therefore tell with a single read whether its cache is current, and
// from the change log which descriptors it must read if not.
//
// # Leases
//
// As in F1 (Rae et al., VLDB 2013), at most two versions of a descriptor are in use at a time. Each node holds one
// lease for the whole catalog. The lease is a key under keys.LeasePrefix that records an expiration, the epoch of the
// node's cache, and the older versions that the node's running transactions still use. A transaction that has used the
// cache must commit before the lease expires, which its commit deadline enforces. A schema change takes its next step
// only when no unexpired lease can use an older version (Manager.WaitForVersion). An idle node lets its lease expire
// and then sends no requests.
//
// # Locks
//
// Package lock implements the table locks, and stores its marks in the descriptors. A lookup of a table takes
// AccessShare, so a descriptor that a transaction has seen can change only in ways that its lock permits. A change that
// is incompatible with running transactions calls Transaction.LockForSchemaChange.
//
// # Snapshots
//
// A statement uses the newest version of a table even if its snapshot is older, so that it cannot violate a newer
// constraint. Transaction.atSnapshot adapts that version to the rows of the snapshot.
//
// # IDs
//
// The ID of a descriptor is the object's OID. IDs of user objects start at 16384 and are never reused. Indexes and
// constraints take their OIDs from the same allocator. Although an ID is unique in the cluster, only the transactions
// of its own database can look it up; see Names.AllDatabases.
//
// # Errors
//
// Besides the errors that it names, a function that reads or writes the store may return those of package txn. The
// error is XX001 if a stored value is damaged, and 57P03 if the node cannot load the schema.
//
// # Files
//
//	descriptor.go, table.go, type.go, function.go, role.go, policy.go   descriptor types
//	kind.go, definition.go, part.go                  how a kind of object declares itself
//	event_trigger.go                                 event triggers, and the changes that they report
//	subscription.go                                  the definitions of subscriptions
//	rule.go                                          rewrite rules
//	hierarchy.go                                     inheritance and partitioning
//	trigger*.go                                      triggers, and the internal ones of foreign keys
//	storage.go, bootstrap.go                         stored form, initial catalog
//	manager.go, snapshot.go, lease.go                the node's cache and its lease
//	announcement.go                                  how a node tells the others of a change
//	cow_map.go, search.go, change_log.go             the cache's trees, their index, and the log that updates them
//	footprint.go                                     the objects on which a cached plan depends
//	oid.go, copy_database.go                         derived OIDs, and copies of databases with new OIDs
//	image.go, restore.go                             the schema in a backup, and the creation of its objects
//	transaction*.go, amend.go                        a transaction's view, its changes and its commit
//	resolver.go, resolve.go, list.go                 name resolution and listing
//	lock_statement.go, lock_change.go, lock_marks.go the locks of statements and of DDL; the store of their marks
//	table_snapshot.go, backdate.go                   tables as an older snapshot may read them
//	privilege.go, rights.go, password.go             ACLs, privilege checks and SCRAM verifiers
//	statistics.go, row_counters.go                   planner statistics and the counters for auto-analyze
//	sequence*.go, rowid.go                           sequences and hidden row IDs
//	stored_sql.go, type_set.go                       SQL and user-defined types in descriptors
//	dependency.go, graph.go                          the dependency graph
//	row_type.go                                      the row types of tables and views
//	virtual.go                                       the interface of pg_catalog and information_schema
package catalog
