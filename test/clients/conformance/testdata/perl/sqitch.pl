use v5.36;
use lib '.';
use DBI;
use Steps;

@ENV{qw(SQITCH_FULLNAME SQITCH_EMAIL)} = ('Ann', 'ann@example.org');

sub sqitch ($arguments) {
    my $output = `sqitch $arguments`;
    die $output if $?;
    return $output;
}

# Adds a change with its three scripts to the plan.
sub add ($name, %scripts) {
    sqitch "add $name --note $name";
    for my $kind (keys %scripts) {
        open my $file, '>', "$kind/$name.sql" or die $!;
        print $file "BEGIN;\n$scripts{$kind};\nCOMMIT;\n";
    }
}

sub db { DBI->connect_cached('dbi:Pg:', '', '', { RaiseError => 1, PrintError => 0 }) }
db;
ok 'connect';

sqitch "init library --engine pg --target db:pg:$ENV{PGDATABASE}";
add 'library', deploy => slurp('../up.sql'), revert => slurp('../down.sql'), verify => 'SELECT price FROM books';
sqitch 'tag v1 --note first';
add 'pages', deploy => 'ALTER TABLE books ADD pages integer', revert => 'ALTER TABLE books DROP pages',
    verify => 'SELECT pages FROM books';
sqitch 'deploy --verify';
ok 'migrate';

sqitch 'verify';
sqitch('status --show-tags') =~ /\@v1.*up-to-date/s or die 'wrong status';
equal sqitch('log --no-headers --format format:%n'), "pages\nlibrary\n";
ok 'introspect';

add 'rows', deploy => q{INSERT INTO authors (name) VALUES ('Ann'), ('Bo'); UPDATE authors SET name = upper(name)},
    revert => 'DELETE FROM authors', verify => q{SELECT 1 / count(*) FROM authors WHERE name = 'ANN'};
sqitch 'deploy --verify';
sqitch 'rebase -y --onto pages';
ok 'crud';

add 'broken', deploy => q{DELETE FROM authors; DROP TABLE books; SELECT 1 / 0};
eval { sqitch 'deploy' } and die 'the broken change was deployed';
equal db->selectrow_array('SELECT count(*) FROM authors LEFT JOIN books ON false'), 2;
ok 'transactions';

survive sub { sqitch 'status' };
sqitch 'revert -y --to @v1';
ok 'reconnect';

sqitch 'revert -y';
equal scalar(my @tables = db->tables(undef, 'public')), 0;
ok 'revert';
