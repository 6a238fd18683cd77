import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.ArrayList;
import java.util.List;

public class UseJdbc extends Steps {
    public static void main(String[] arguments) throws Exception {
        var pool = pool();
        try (var connection = pool.getConnection(); var statement = connection.createStatement()) {
            ok("connect");
            statement.execute(Files.readString(Path.of("../up.sql")));
            ok("migrate");
            introspect(connection);
            ok("introspect");
            changeRows(connection);
            ok("crud");

            connection.setAutoCommit(false);
            var savepoint = connection.setSavepoint();
            var failure = thrown(() -> statement.execute("INSERT INTO authors (name) VALUES ('Ann')"));
            equal(((SQLException) failure).getSQLState(), "23505");
            connection.rollback(savepoint);
            statement.execute("INSERT INTO authors (name) VALUES ('Cy')");
            connection.commit();
            ok("transactions");
        }
        equal(survive(() -> {
            try (var connection = pool.getConnection()) {
                return column(connection.createStatement().executeQuery("TABLE authors ORDER BY name"), "name");
            }
        }), List.of("Ann", "Cy"));
        try (var connection = pool.getConnection(); var statement = connection.createStatement()) {
            equal(statement.executeUpdate("DELETE FROM authors"), 2);
            ok("reconnect");
            statement.execute(Files.readString(Path.of("../down.sql")));
            ok("revert");
        }
    }

    static void introspect(Connection connection) throws SQLException {
        var metadata = connection.getMetaData();
        equal(column(metadata.getTables(null, "public", "%", new String[] {"TABLE"}), "TABLE_NAME"),
            List.of("authors", "books"));
        equal(column(metadata.getColumns(null, "public", "books", "%"), "TYPE_NAME"),
            List.of("bigserial", "int8", "text", "book_status", "_text", "jsonb", "numeric", "timestamptz"));
        equal(column(metadata.getPrimaryKeys(null, "public", "books"), "PK_NAME"), List.of("books_pkey"));
        equal(column(metadata.getImportedKeys(null, "public", "books"), "PKTABLE_NAME"), List.of("authors"));
        equal(column(metadata.getIndexInfo(null, "public", "books", false, false), "COLUMN_NAME"),
            List.of("id", "author_id", "title", "details"));
    }

    static void changeRows(Connection connection) throws SQLException {
        var author = connection.prepareStatement(
            "INSERT INTO authors (name) VALUES ('Ann')", Statement.RETURN_GENERATED_KEYS);
        author.executeUpdate();
        equal(column(author.getGeneratedKeys(), "id"), List.of("1"));
        var insert = connection.prepareStatement(
            "INSERT INTO books (author_id, title, tags, details, price) VALUES (1, ?, ?, ?, ?)");
        for (int n = 0; n < 10; n++) {
            insert.setString(1, "Volume " + n);
            insert.setArray(2, connection.createArrayOf("text", new String[] {"a", "b c"}));
            insert.setObject(3, "{\"n\": " + n + "}", Types.OTHER);
            insert.setBigDecimal(4, BigDecimal.valueOf(n));
            insert.addBatch();
        }
        equal(insert.executeBatch().length, 10);
        var statement = connection.createStatement(ResultSet.TYPE_SCROLL_INSENSITIVE, ResultSet.CONCUR_UPDATABLE);
        equal(statement.executeUpdate("DELETE FROM books WHERE price <> 7"), 9);
        var rows = statement.executeQuery("SELECT id, title FROM books");
        rows.next();
        rows.updateString("title", "Stones");
        rows.updateRow();
        equal(column(statement.executeQuery("SELECT concat(title, tags, details) FROM books"), "concat"),
            List.of("Stones{a,\"b c\"}{\"n\": 7}"));
    }

    static List<String> column(ResultSet rows, String name) throws SQLException {
        var values = new ArrayList<String>();
        while (rows.next()) {
            values.add(rows.getString(name));
        }
        return values;
    }
}
