use super::*;

/// The value with its line, or the reason why there is none.
fn read_as(file: &str, text: &str, selector: Selector<'_>) -> String {
    match read(Path::new(file), text, selector) {
        Ok(Some(SourceValue { text, line })) => {
            format!("{} in {line}", text.parse::<Span>().map_or(text, |time| time.to_string()))
        }
        Ok(None) => "no match".to_owned(),
        Err(problem) => problem.why,
    }
}

#[test]
fn the_usual_spellings_of_a_duration_are_read() {
    for (file, text) in [
        ("a.go", "const ttl = 30 * time.Second"),
        ("a.go", "const ttl time.Duration = time.Minute / 2"),
        ("a.go", "ttl := time.Duration(30) * time.Second"),
        ("a.go", "options := Options{ttl: 20*time.Second + 10000*time.Millisecond, tries: 3}"),
        ("A.java", "static final Duration ttl = Duration.ofSeconds(30L);"),
        ("A.java", "@Lock(name = \"a, b\", ttl = \"PT30S\")"),
        ("A.java", "builder.ttl(30, TimeUnit.SECONDS).build();"),
        ("A.java", "ttl = java.time.Duration.of(30, ChronoUnit.SECONDS);"),
        ("A.kt", "val ttl: Duration = 30.seconds.toJavaDuration()"),
        ("A.scala", "val ttl = 30 seconds"),
        ("A.cs", "private static readonly TimeSpan ttl = TimeSpan.FromMinutes(0.5);"),
        ("a.py", "ttl: timedelta = datetime.timedelta(minutes=0, seconds=30)"),
        ("a.rb", "with_lock(:export, ttl: 0.5.minutes) do"),
        ("a.rs", "fn f<'a>() {} const ttl: Duration = Duration::from_millis(30_000u64);"),
        ("a.cpp", "constexpr auto ttl = 30s;"),
        ("a.cpp", "auto ttl = std::chrono::seconds(30);"),
        ("a.ts", "const options = { 'ttl': ms('30s') };"),
        ("a.php", "$options = ['ttl' => '30 seconds'];"),
        ("a.ex", "Lock.acquire(ttl: :timer.seconds(30))"),
        ("a.go", "var ttl = metav1.Duration{Duration: 30 * time.Second}"),
        ("a.go", "const ttl = half / 2; const half = 1 * time.Minute"),
    ] {
        assert_eq!(read_as(file, text, Selector::Key("ttl")), "30s in 1", "{text}");
    }
}

/// A duration that was turned into a number has lost its unit, which the job file has to give.
#[test]
fn numbers_stay_numbers() {
    for (file, text) in [
        ("a.ts", "export const ttl = 30_000 as const;"),
        ("a.js", "const SECOND = 1e3, ttl = (20 + 10) * SECOND;"),
        ("A.java", "long ttl = TimeUnit.SECONDS.toMillis(30);"),
        ("A.java", "long ttl = Duration.ofSeconds(30).toSeconds() * 1000;"),
        ("a.py", "lock(blocking_ttl=2, ttl=int(timedelta(seconds=30).total_seconds() * 1000))"),
        ("a.rb", "ttl = 500.minutes.to_i"),
    ] {
        assert_eq!(read_as(file, text, Selector::Key("ttl")), "30000 in 1", "{text}");
    }
}

#[test]
fn layout_comments_and_other_uses_of_the_name_change_nothing() {
    for (file, text, line) in [
        (
            "a.go",
            "// ttl = 1\n/* ttl = 2 */\nurl := \"http://x\"; ttl =\n\t30 * // seconds\n\ttime.Second\n",
            4,
        ),
        ("A.java", "x.ttl(\r\n  Duration\r\n    .ofSeconds(30),\r\n)\r\nif (ttl == 5 || ttl >= 6) {}", 2),
        ("a.py", "'''\nttl: in seconds\n'''\nttl = '30s'  # ttl = 1\nif ttl:\n    x = 5\nf(ttl=self.ttl)", 4),
        ("a.go", "const (\n\tttl = time.Minute /\n\t\t2\n\tretries = 3\n)", 2),
        ("a.go", "var (\n\thalf = 15\n\tttl = time.Duration(\n\t\thalf) * 2 * time.Second\n\tx = 3\n)", 3),
        ("A.java", "\nString MOST = \"PT30S\";\n@Lock(ttl = MOST)", 2),
        ("a.php", "# $ttl = 1;\n#[Lock(ttl: '30s')]\nlog('ttl = 5');\n$this->ttl = $ttl;", 2),
    ] {
        assert_eq!(read_as(file, text, Selector::Key("ttl")), format!("30s in {line}"), "{text}");
    }
}

#[test]
fn a_value_that_is_not_certain_is_refused_with_its_line() {
    let unknown = "has an unknown unit, name or function in line 2";
    let doubling: String = (0..40).map(|level| format!("a{level} = a{0} * a{0}\n", level + 1)).collect();
    for (text, why) in [
        ("\nttl = 30 * time.Fortnight", unknown),
        ("\nttl = 30 * seconds", unknown),
        ("\nttl = config.Seconds", unknown),
        ("\nttl = 30m", unknown),
        ("\nttl = Duration.ofSeconds(30).dividedBy(10)", unknown),
        ("\nttl = jitter(30)", unknown),
        ("\nttl = jitter(seconds=30)", unknown),
        ("\nttl = isSlow\n  ? 30 : 3", unknown),
        ("\nttl = 30 ** 2", unknown),
        ("\nttl(5, 30)", unknown),
        ("ttl = 30\nttl /= 10", unknown),
        ("ttl = 30\nttl = config.ttl", unknown),
        ("a = 30; a = 3\nttl = a", unknown),
        ("a = ttl\nttl = a", unknown),
        (&format!("\nttl = a0\n{doubling}a40 = 1"), unknown),
        (&format!("\nttl = {}30{}", "(".repeat(9_000), ")".repeat(9_000)), unknown),
        ("ttl = 30\nf(ttl=3)", "has different values in the lines 1 and 2"),
        ("// ttl = 30\nmy_ttl = 30", "no match"),
        ("", "no match"),
    ] {
        assert_eq!(read_as("a.js", text, Selector::Key("ttl")), why, "{text}");
    }
}

#[test]
fn a_pattern_selects_its_group_whatever_the_layout_is() {
    let call = r"tryLock\(5, (.*)\)";
    for (text, pattern, result) in [
        ("lock.tryLock(5, 30, TimeUnit.SECONDS);", call, "30s in 1"),
        ("lock.tryLock(\n  5,\n  30,\n  TimeUnit.SECONDS\n);\nother(1);", call, "30s in 3"),
        ("sql = `\nSET until = now() + interval '30 seconds'`", "interval '(.*)'", "30s in 2"),
        ("tryLock(5, 30);\ntryLock(5, 3);", call, "has different values in the lines 1 and 2"),
        ("tryLock(6, 30);", call, "no match"),
        ("", "ttl", "needs exactly one group"),
        ("", "(ttl", "is no valid regular expression"),
    ] {
        assert_eq!(read_as("A.java", text, Selector::Pattern(pattern)), result, "{text}");
    }
}
