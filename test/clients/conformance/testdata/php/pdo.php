<?php
require 'steps.php';

$connect = fn () => new PDO(sprintf('pgsql:host=%s;port=%s', getenv('PGHOST'), getenv('PGPORT')));
$db = $connect();
ok('connect');

$db->exec(file_get_contents('../up.sql'));
ok('migrate');

$column = $db->query('SELECT status FROM books')->getColumnMeta(0);
equal([$column['native_type'], $column['table']], ['book_status', 'books']);
ok('introspect');

$db->prepare('INSERT INTO authors (name) VALUES (?)')->execute(['Ann']);
$insert = $db->prepare('INSERT INTO books (author_id, title, details) VALUES (:author, :title, :details)');
$author = $db->lastInsertId();
$insert->execute(['author' => $author, 'title' => 'Stones', 'details' => json_encode(['lang' => 'en'])]);
$insert->execute(['author' => $author, 'title' => 'Paths', 'details' => null]);
$db->prepare('UPDATE books SET price = ? WHERE details ?? ?')->execute([12.5, 'lang']);
equal($db->exec('DELETE FROM books WHERE price IS NULL'), 1);
$select = $db->prepare('SELECT id, title, price FROM books', [PDO::ATTR_CURSOR => PDO::CURSOR_SCROLL]);
$select->execute();
equal($select->fetch(PDO::FETCH_NUM, PDO::FETCH_ORI_LAST), [1, 'Stones', '12.50']);
$select = $insert = null;
ok('crud');

$db->beginTransaction();
$db->exec('DELETE FROM books');
equal(thrown(fn () => $db->exec("INSERT INTO authors (name) VALUES ('Ann')"))->getCode(), '23505');
$db->rollBack();
$db->beginTransaction();
$db->pgsqlCopyFromArray('authors', ['Cy'], fields: 'name');
$db->commit();
ok('transactions');

// PDO does not reconnect. Each request of a web application makes a new connection.
$db = survive($connect);
equal([$db->exec('DELETE FROM books'), $db->exec('DELETE FROM authors')], [1, 2]);
ok('reconnect');

$db->exec(file_get_contents('../down.sql'));
ok('revert');
