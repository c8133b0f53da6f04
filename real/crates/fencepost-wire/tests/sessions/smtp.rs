use crate::run;
use fencepost_wire::Fact;
use fencepost_wire::smtp::SmtpSession;
use serde_json::json;

#[test]
fn only_the_end_of_a_mail_is_a_statement() {
    let mail = |subject| {
        format!(
            "MAIL FROM:<a@x> SIZE=9\r\nRCPT TO:<b@x>\r\nrcpt to: <c@x>\r\nDATA\r\nDate: now\r\nSubject: {subject}\r\n\r\n..hi\r\n.\r\n"
        )
    };
    let program = format!(
        "STARTTLS\r\nAUTH LOGIN\r\ndQ==\r\ncA==\r\n{}{}QUIT\r\n",
        mail("Your\r\n order"),
        mail("fail")
    );
    let seen = run(|| SmtpSession::new("mail"), &program, "");
    let codes: Vec<_> = seen.to_program.lines().map(|line| &line[..3]).collect();
    assert_eq!(codes.join(" "), "220 334 334 235 250 250 250 354 250 250 250 250 354 451 221");
    assert!(seen.starts_tls && seen.closes && seen.statements.len() == 2);
    let [Fact::Called(call)] = &seen.answered[0].1[..] else { panic!("{seen:?}") };
    assert_eq!(call.target, "b@x, c@x");
    assert_eq!(call.body, json!({ "from": "a@x", "subject": "Your order", "text": ".hi" }));
}
