<?php
require 'Illuminate/Database/autoload.php';
require 'Doctrine/DBAL/autoload.php';
require 'steps.php';

use Illuminate\Database\Capsule\Manager as DB;
use Illuminate\Database\Eloquent\Model;
use Illuminate\Database\Schema\Blueprint;

class Author extends Model
{
    protected $guarded = [];

    public function books()
    {
        return $this->hasMany(Book::class);
    }
}

class Book extends Model
{
    protected $guarded = [];
    protected $casts = ['details' => 'array'];
}

$capsule = new DB();
$capsule->addConnection([
    'driver' => 'pgsql', 'database' => getenv('PGDATABASE'), 'charset' => 'utf8', 'schema' => 'public',
]);
$capsule->setAsGlobal();
$capsule->bootEloquent();
DB::select('SELECT 1');
ok('connect');

DB::schema()->create('authors', function (Blueprint $table) {
    $table->id();
    $table->string('name', 100)->unique();
    $table->timestampsTz();
});
DB::schema()->create('books', function (Blueprint $table) {
    $table->id();
    $table->foreignId('author_id')->constrained()->cascadeOnDelete();
    $table->string('title')->fulltext();
    $table->jsonb('details')->nullable();
    $table->integer('price')->nullable();
    $table->timestamps();
});
DB::schema()->table('books', function (Blueprint $table) {
    $table->decimal('price', 8, 2)->nullable()->change();
    $table->enum('status', ['draft', 'published'])->default('draft');
});
ok('migrate');

equal([DB::schema()->hasColumn('books', 'status'), DB::schema()->getColumnType('books', 'price')], [true, 'decimal']);
ok('introspect');

$ann = Author::create(['name' => 'Ann']);
$ann->books()->createMany([['title' => 'Stones', 'details' => ['tags' => ['a']]], ['title' => 'Paths']]);
equal(Book::whereJsonContains('details->tags', 'a')->limit(1)->update(['price' => 12.5, 'details->lang' => 'en']), 1);
equal(Book::whereFullText('title', 'path')->delete(), 1);
$read = Author::with('books')->withCount('books')->first();
equal([$read->books_count, $read->books[0]->price, $read->books[0]->details['lang']], [1, '12.50', 'en']);
ok('crud');

DB::transaction(function () {
    Author::lockForUpdate()->first();
    equal(thrown(fn () => DB::transaction(fn () => Author::create(['name' => 'Ann'])))->getCode(), '23505');
    Author::upsert([['name' => 'Ann'], ['name' => 'Cy']], ['name']);
}, 3);
ok('transactions');

equal(survive(function () {
    try {
        return Author::count();
    } finally {
        DB::disconnect();
    }
}), 2);
$ann->delete();
ok('reconnect');

DB::schema()->dropColumns('books', ['status']);
DB::schema()->dropAllTables();
equal(DB::schema()->hasTable('books'), false);
ok('revert');
