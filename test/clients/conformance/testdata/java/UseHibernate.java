import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import javax.persistence.*;
import org.hibernate.LockOptions;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.StaleObjectStateException;
import org.hibernate.cfg.Configuration;
import org.hibernate.connection.DatasourceConnectionProvider;
import org.hibernate.dialect.PostgreSQLDialect;
import org.hibernate.exception.ConstraintViolationException;
import org.hibernate.tool.hbm2ddl.DatabaseMetadata;
import org.hibernate.tool.hbm2ddl.SchemaExport;
import org.hibernate.tool.hbm2ddl.SchemaUpdate;
import org.hibernate.tool.hbm2ddl.SchemaValidator;

public class UseHibernate extends Steps {
    @Entity(name = "Author")
    public static class Author {
        @Id @GeneratedValue Long id;
        @Column(unique = true, nullable = false) String name;
        @OneToMany(mappedBy = "author", cascade = CascadeType.ALL) List<Book> books = new ArrayList<>();
    }

    @Entity(name = "Book")
    public static class Book {
        @Id @GeneratedValue(strategy = GenerationType.IDENTITY) Long id;
        @Version int version;
        @ManyToOne Author author;
        @Column(precision = 8, scale = 2) BigDecimal price;
        @ElementCollection List<String> tags = new ArrayList<>();
        @Lob byte[] cover;
    }

    static final javax.sql.DataSource POOL = pool();

    /** Gives Hibernate the pool, which an application server would publish through JNDI. */
    public static class Connections extends DatasourceConnectionProvider {
        @Override
        public void configure(java.util.Properties properties) {
            setDataSource(POOL);
        }
    }

    public static void main(String[] arguments) throws Exception {
        var configuration = new Configuration().addAnnotatedClass(Author.class).addAnnotatedClass(Book.class)
            .setProperty("hibernate.connection.provider_class", Connections.class.getName())
            .setProperty("hibernate.dialect", PostgreSQLDialect.class.getName())
            .setProperty("javax.persistence.validation.mode", "none");
        var factory = configuration.buildSessionFactory();
        ok("connect");

        var export = new SchemaExport(configuration);
        export.execute(false, true, false, true);
        equal(export.getExceptions(), List.of());
        transact(factory, s -> s.createSQLQuery("ALTER TABLE Book DROP price").executeUpdate());
        var update = new SchemaUpdate(configuration);
        update.execute(false, true);
        equal(update.getExceptions(), List.of());
        ok("migrate");

        new SchemaValidator(configuration).validate();
        try (var connection = POOL.getConnection()) {
            var dialect = new PostgreSQLDialect();
            equal(List.of(configuration.generateSchemaUpdateScript(dialect, new DatabaseMetadata(connection, dialect))),
                List.of());
        }
        ok("introspect");

        changeRows(factory);

        equal(survive(() -> transact(factory, s -> s.createQuery("select name from Author").list())), List.of("Ann"));
        transact(factory, s -> s.save(author("Cy")));
        ok("reconnect");

        export.drop(false, true);
        equal(export.getExceptions(), List.of());
        ok("revert");
    }

    static void changeRows(SessionFactory factory) {
        var book = new Book();
        book.author = author("Ann");
        book.author.books.add(book);
        book.tags.add("a");
        book.cover = new byte[] {0, 7};
        transact(factory, s -> s.save(book.author));
        transact(factory, s -> s.save(author("Bo")));
        equal(transact(factory, s -> s.createQuery("delete Author a where a.books is empty").executeUpdate()), 1);
        transact(factory, s -> ((Book) s.get(Book.class, book.id, LockOptions.UPGRADE)).price = new BigDecimal("12.5"));
        var read = transact(factory, s -> (Book) s.createQuery("from Book b where 'a' in elements(b.tags)")
            .setMaxResults(5).uniqueResult());
        equal(List.of(read.author.name, read.price.toString(), read.cover[1]), List.of("Ann", "12.50", (byte) 7));
        ok("crud");

        equal(thrown(() -> transact(factory, s -> s.merge(book))).getClass(), StaleObjectStateException.class);
        equal(thrown(() -> transact(factory, s -> List.of(s.save(author("Di")), s.save(author("Ann"))))).getClass(),
            ConstraintViolationException.class);
        ok("transactions");
    }

    static Author author(String name) {
        var author = new Author();
        author.name = name;
        return author;
    }

    static <T> T transact(SessionFactory factory, Function<Session, T> work) {
        var session = factory.openSession();
        try {
            var transaction = session.beginTransaction();
            var result = work.apply(session);
            transaction.commit();
            return result;
        } finally {
            session.close(); // The pool rolls back an unfinished transaction.
        }
    }
}
