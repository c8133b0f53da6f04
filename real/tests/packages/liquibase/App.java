import java.sql.DriverManager;
import liquibase.Liquibase;
import liquibase.database.jvm.JdbcConnection;
import liquibase.resource.ClassLoaderResourceAccessor;

/** Validates and then migrates, as Quarkus does at each start. With an argument, it applies only the first change. */
public class App {
    public static void main(String[] args) throws Exception {
        var connection = new JdbcConnection(DriverManager.getConnection("jdbc:postgresql://localhost/shop?user=shop"));
        try (var liquibase = new Liquibase("changelog.sql", new ClassLoaderResourceAccessor(), connection)) {
            liquibase.validate();
            if (args.length > 0) liquibase.update(1, "");
            else liquibase.update("");
        }
    }
}
