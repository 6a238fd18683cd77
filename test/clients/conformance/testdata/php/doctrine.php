<?php
require 'Doctrine/DBAL/autoload.php';
require 'steps.php';

use Doctrine\DBAL\DriverManager;
use Doctrine\DBAL\Exception\UniqueConstraintViolationException;
use Doctrine\DBAL\Schema\Schema;

// Returns the first or the second version of the schema.
function library(bool $second): Schema
{
    $schema = new Schema();
    $authors = $schema->createTable('authors');
    $authors->addColumn('id', 'integer', ['autoincrement' => true]);
    $authors->addColumn('name', 'string', ['length' => $second ? 200 : 100]);
    $authors->setPrimaryKey(['id'])->addUniqueIndex(['name']);
    $books = $schema->createTable('books');
    $books->addColumn('id', 'bigint', ['autoincrement' => true]);
    $books->addColumn('author_id', 'integer');
    $books->addColumn('status', 'string', ['default' => 'draft', 'comment' => 'The stage']);
    $books->addColumn('price', $second ? 'decimal' : 'integer', ['precision' => 8, 'scale' => 2, 'notnull' => false]);
    if ($second) {
        $books->addColumn('details', 'json', ['notnull' => false, 'platformOptions' => ['jsonb' => true]]);
    }
    $books->setPrimaryKey(['id'])->addForeignKeyConstraint('authors', ['author_id'], ['id'], ['onDelete' => 'CASCADE']);
    return $schema;
}

$db = DriverManager::getConnection([
    'driver' => 'pdo_pgsql', 'dbname' => getenv('PGDATABASE'),
    'user' => getenv('PGUSER'), 'password' => getenv('PGPASSWORD'),
]);
$db->setNestTransactionsWithSavepoints(true);
$manager = $db->createSchemaManager();
ok('connect');

$changes = fn (Schema $to) => $db->getDatabasePlatform()->getAlterSchemaSQL(
    $manager->createComparator()->compareSchemas($manager->introspectSchema(), $to)
);
$migrate = fn (Schema $to) => $db->transactional(fn () => array_map($db->executeStatement(...), $changes($to)));
$migrate(library(false));
$migrate(library(true));
ok('migrate');

equal($changes(library(true)), []);
ok('introspect');

$db->insert('authors', ['name' => 'Ann']);
$author = $db->lastInsertId('authors_id_seq');
$db->insert('books', ['author_id' => $author, 'details' => ['lang' => 'en']], ['details' => 'json']);
$db->insert('books', ['author_id' => $author]);
equal($db->update('books', ['price' => 12.5], ['id' => 1]), 1);
equal($db->delete('books', ['price' => null]), 1);
$query = $db->createQueryBuilder()->select('name', 'price')->from('books', 'b')
    ->join('b', 'authors', 'a', 'a.id = author_id');
equal($query->fetchAllKeyValue(), ['Ann' => '12.50']);
ok('crud');

$db->transactional(function () use ($db) {
    $failure = thrown(fn () => $db->transactional(fn () => $db->insert('authors', ['name' => 'Ann'])));
    equal($failure::class, UniqueConstraintViolationException::class);
    $db->insert('authors', ['name' => 'Cy']);
});
ok('transactions');

equal(survive(function () use ($db) {
    try {
        return $db->fetchOne('SELECT count(*) FROM authors');
    } finally {
        $db->close();
    }
}), 2);
equal($db->delete('authors', ['name' => 'Cy']), 1);
ok('reconnect');

$migrate(library(false));
$migrate(new Schema());
equal($manager->listTableNames(), []);
ok('revert');
