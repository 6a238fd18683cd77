use v5.36;
use lib '.';
use DBI;
use Steps;

# connect_cached checks the connection, and replaces it if it is lost.
sub db { DBI->connect_cached('dbi:Pg:', '', '', { RaiseError => 1, PrintError => 0 }) }
my $db = db;
ok 'connect';

$db->do(slurp '../up.sql');
ok 'migrate';

equal $db->table_info(undef, 'public', 'books', 'TABLE')->fetchrow_hashref->{REMARKS}, 'The catalog';
my $columns = $db->column_info(undef, 'public', 'books', undef)->fetchall_hashref('COLUMN_NAME');
equal "$columns->{price}{pg_type} @{$columns->{status}{pg_enum_values}}", 'numeric(8,2) draft published';
equal join(',', $db->primary_key(undef, 'public', 'books')), 'id';
equal $db->foreign_key_info(undef, 'public', 'authors', undef, 'public', 'books')->fetchrow_hashref->{FK_COLUMN_NAME},
    'author_id';
my $indexes = $db->statistics_info(undef, 'public', 'authors', 1, 0)->fetchall_hashref('INDEX_NAME');
equal $indexes->{authors_name_key}{COLUMN_NAME}, 'name';
ok 'introspect';

$db->do('INSERT INTO authors (name) VALUES (?)', undef, 'Ann');
my $author = $db->last_insert_id(undef, undef, 'authors', undef);
my $insert = $db->prepare('INSERT INTO books (author_id, title, tags) VALUES (?, ?, ?)');
$insert->execute($author, $_, [$_, 'b c']) for qw(Stones Paths Hills);
undef $insert;
equal $db->do('UPDATE books SET price = ? WHERE ? = ANY (tags)', undef, 12.5, 'Stones'), 1;
equal $db->do('DELETE FROM books WHERE price IS NULL'), 2;
equal join('|', $db->selectrow_array('SELECT tags FROM books')->@*), 'Stones|b c';
ok 'crud';

$db->begin_work;
$db->pg_savepoint('attempt');
eval { $db->do(q{INSERT INTO authors (name) VALUES ('Ann')}) };
equal $db->state, '23505';
$db->pg_rollback_to('attempt');
$db->do('COPY authors (name) FROM STDIN');
$db->pg_putcopydata("Cy\n");
$db->pg_putcopyend;
$db->commit;
ok 'transactions';

equal survive(sub { db->selectrow_array('SELECT count(*) FROM authors') }), 2;
equal db->do('DELETE FROM authors'), 2;
ok 'reconnect';

db->do(slurp '../down.sql');
ok 'revert';
