DROP TABLE books, authors;
DROP TYPE book_status;
