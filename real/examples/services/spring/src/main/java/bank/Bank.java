package bank;

import com.zaxxer.hikari.HikariDataSource;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;

/** Serves the accounts of a bank. With the argument {@code prepare}, it creates the tables and exits. */
@SpringBootApplication
public class Bank {
    private static final String SCHEMA = """
        create table accounts (id int primary key, cents int not null, version int not null default 0);
        insert into accounts (id, cents) values (1, 1000);
        create table entries (
            id bigserial primary key,
            account int not null,
            cents int not null,
            reference text unique,
            booked_at timestamptz not null default now()
        )""";

    public static void main(String[] args) {
        if (args.length == 1 && args[0].equals("prepare")) {
            try (HikariDataSource database = dataSource()) {
                new JdbcTemplate(database).execute(SCHEMA);
            }
        } else {
            SpringApplication.run(Bank.class, args);
        }
    }

    @Bean
    static HikariDataSource dataSource() {
        HikariDataSource database = new HikariDataSource();
        database.setJdbcUrl(setting("JDBC_URL", "jdbc:postgresql://localhost:5432/bank?user=bank&password=example"));
        return database;
    }

    @Bean(destroyMethod = "shutdown")
    static RedissonClient redisson() {
        Config config = new Config();
        config.useSingleServer().setAddress(setting("REDIS_URL", "redis://127.0.0.1:6379"));
        return Redisson.create(config);
    }

    private static String setting(String variable, String fallback) {
        return System.getenv().getOrDefault(variable, fallback);
    }
}
