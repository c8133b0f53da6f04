//! Tests reading pauses from logs in all supported formats. The Java samples follow JEP 158, JEP 271 and
//! published logs; the figures are our own.

use fencepost_jobfile::{GcLog, parse_gc_log};
use fencepost_model::Span;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

/// A sample log of the G1 collector with `-Xlog:gc*`.
const G1: &str = "\
[0.005s][info][gc,init] CardTable entry size: 512
[0.008s][info][gc     ] Using G1
[1.000s][info][gc,start    ] GC(0) Pause Young (Normal) (G1 Evacuation Pause)
[1.001s][info][gc,task     ] GC(0) Using 2 workers of 2 for evacuation
[1.004s][info][gc,phases   ] GC(0)   Pre Evacuate Collection Set: 0.1ms
[1.005s][info][gc,heap     ] GC(0) Eden regions: 65->0(56)
[1.005s][info][gc,metaspace] GC(0) Metaspace: 26116K->26116K(278528K)
[1.005s][info][gc          ] GC(0) Pause Young (Normal) (G1 Evacuation Pause) 24M->4M(256M) 5.123ms
[1.005s][info][gc,cpu      ] GC(0) User=0.02s Sys=0.01s Real=0.01s
[2.000s][info][gc          ] GC(1) Concurrent Mark Cycle
[2.100s][info][gc,marking  ] GC(1) Concurrent Mark (2.010s, 2.100s) 90.001ms
[2.101s][info][gc,start    ] GC(1) Pause Remark
[2.102s][info][gc          ] GC(1) Pause Remark 24M->24M(64M) 1.250ms
[2.104s][info][gc          ] GC(1) Pause Cleanup 24M->24M(64M) 0.050ms
[2.105s][info][gc          ] GC(1) Concurrent Mark Cycle 104.9ms
[9.505s][info][gc          ] GC(2) Pause Full (System.gc()) 200M->20M(256M) 1234.567ms
";

/// A sample log with `-Xlog:gc,safepoint`, from JDK 13 or later.
const SAFEPOINTS: &str = "\
[0.500s][info][gc       ] GC(0) Pause Young (Normal) (G1 Evacuation Pause) 24M->4M(256M) 5.123ms
[0.500s][info][safepoint] Safepoint \"G1CollectForAllocation\", Time since last: 228071482 ns, Reaching safepoint: 104050 ns, At safepoint: 4960664 ns, Total: 5064714 ns
[0.700s][info][safepoint] Safepoint \"Cleanup\", Time since last: 1000140224 ns, Reaching safepoint: 196482 ns, Cleanup: 99 ns, At safepoint: 16740 ns, Leaving safepoint: 1459 ns, Total: 214780 ns, Threads: 1 runnable, 12 total
";

/// A sample log with `-Xlog:gc,safepoint`, from JDK 9 to 12.
const REGIONS: &str = "\
[2022-10-04T15:44:48.045-0400][0.997s][info ][safepoint      ] Leaving safepoint region
[2022-10-04T15:44:48.045-0400][0.997s][info ][safepoint      ] Total time for which application threads were stopped: 0.0061608 seconds, Stopping threads took: 0.0000084 seconds
[2022-10-04T15:44:48.046-0400][0.998s][info ][safepoint      ] Application time: 0.0001907 seconds
[2022-10-04T15:44:58.046-0400][10.997s][info ][safepoint      ] Entering safepoint region: RevokeBias
[2022-10-04T15:44:58.046-0400][10.997s][info ][safepoint      ] Total time for which application threads were stopped: 0.0001255 seconds, Stopping threads took: 0.0000450 seconds
";

/// Sample log lines of generational ZGC and of Shenandoah.
const LOW_PAUSE: &str = "\
[0.187s][info][gc,phases   ] GC(0) Y: Young Generation
[0.188s][info][gc,phases   ] GC(0) Y: Pause Mark Start (Major) 0.004ms
[0.190s][info][gc,phases   ] GC(0) Y: Concurrent Mark 57.581ms
[0.191s][info][gc,phases   ] GC(0) O: Pause Mark End 0.016ms
[0.195s][info][gc          ] GC(0) Major Collection (Proactive) 74M(9%)->71M(9%) 0.755s
[0.300s][info][gc          ] GC(1) Pause Init Mark (unload classes) 0.086ms
[0.301s][info][gc          ] GC(1) Concurrent marking (unload classes) 0.955ms
[0.301s][info][gc          ] GC(1) Pause Degenerated GC (Mark) 20M->10M(64M) 12.5ms
";

/// A sample JDK 8 log of the G1 collector with decimal commas. Its options are `-XX:+PrintGCDetails`,
/// `-XX:+PrintTenuringDistribution`, `-XX:+PrintAdaptiveSizePolicy` and `-XX:+PrintGCApplicationStoppedTime`.
const G1_COMMAS: &str = "\
2015-02-20T14:50:39.533+0100: 16576,607: Total time for which application threads were stopped: 0,0003060 seconds
2015-02-20T14:50:41.432+0100: 16578,506: [GC pause (G1 Evacuation Pause) (young)
Desired survivor size 8912896 bytes, new threshold 15 (max 15)
- age   1:     481952 bytes,     481952 total
 16578,506: [G1Ergonomics (CSet Construction) start choosing CSet, _pending_cards: 1887, target pause time: 50,00 ms]
, 0,0282200 secs]
   [Parallel Time: 24,5 ms, GC Workers: 4]
      [GC Worker Start (ms): Min: 16578506,5, Avg: 16578506,6, Max: 16578506,7, Diff: 0,2]
   [Eden: 124,0M(124,0M)->0,0B(126,0M) Survivors: 12,0M->11,0M Heap: 214,9M(256,0M)->90,4M(256,0M)]
 [Times: user=0,10 sys=0,00, real=0,03 secs]
2015-02-20T14:50:41.461+0100: 16578,607: Total time for which application threads were stopped: 0,0292120 seconds
";

/// A JDK 8 log without "threads were stopped" lines: entries of the Parallel and CMS collectors, mixed with
/// other lines.
const DETAILS: &str = "\
OpenJDK 64-Bit Server VM (25.292-b10) for linux-amd64 JRE (1.8.0_292-b10), built on Apr 20 2021 by \"x\" with gcc 4.4
Memory: 4k page, physical 16265036k(9000000k free), swap 2097148k(2097148k free)
CommandLine flags: -XX:+PrintGC -XX:+PrintGCDateStamps -XX:+PrintGCDetails
2021-10-08T20:22:22.788-0600: 668.806: [GC (Allocation Failure) [PSYoungGen: 328070K->55019K(503808K)] 649122K->396284K(1078272K), 0.3093583 secs] [Times: user=0.43 sys=0.12, real=0.31 secs]
2021-10-08T20:22:23.788-0600: 669.806: [Full GC (Ergonomics) [PSYoungGen: 8K->0K(9K)] [ParOldGen: 6K->5K(9K)] 14K->5K(18K), [Metaspace: 3K->3K(1056768K)], 1.2345678 secs] [Times: user=4.00 sys=0.12, real=1.23 secs]
2021-10-08T20:22:24.788-0600: 670.806: [GC (Allocation Failure) 2021-10-08T20:22:24.788-0600: 670.806: [ParNew[CMS-concurrent-abortable-preclean: 0.003/0.105 secs] [Times: user=0.52 sys=0.03, real=0.11 secs]
: 314559K->34943K(314560K), 0.1233112 secs] 676204K->484658K(1013632K), 0.1233621 secs] [Times: user=1.02 sys=0.05, real=0.12 secs]
670.900: [CMS-concurrent-mark-start]
670.950: [CMS-concurrent-mark: 0.012/0.012 secs] [Times: user=0.00 sys=0.00, real=0.01 secs]
671.000: [GC (CMS Final Remark) [YG occupancy: 292006 K (1179648 K)][Rescan (parallel) , 0.0397261 secs][weak refs processing, 0.0954205 secs][1 CMS-remark: 1101173K(1835008K)] 1393180K(3014656K), 34.3796360 secs] [Times: user=0.92 sys=0.38, real=34.37 secs]
710.000: [Full GC (Metadata GC Threshold) 710.000: [CMS710.100: [CMS-concurrent-mark: 1.499/1.501 secs] [Times: user=3.02 sys=0.00, real=1.50 secs]
 (concurrent mode failure): 1393211K->1393200K(2621440K), 5.7310715 secs] 1405136K->1393200K(4037056K), [Metaspace: 495957K->495957K(1490944K)], 5.7317209 secs] [Times: user=7.23 sys=0.00, real=5.73 secs]
720.000: [GC concurrent-root-region-scan-start]
720.001: [GC concurrent-mark-end, 0.0123000 secs]
720.100: [GC remark [Finalize Marking, 0.0001 secs] 720.100: [GC ref-proc, 0.0001 secs], 0.0023000 secs]
720.200: [GC cleanup 24M->24M(64M), 0.0004000 secs]
{Heap before GC invocations=0 (full 0):
 PSYoungGen      total 76288K, used 65536K [0x000000076b380000, 0x0000000770880000, 0x00000007c0000000)
  eden space 65536K, 100% used [0x000000076b380000,0x000000076f380000,0x000000076f380000)
}
721.000: [Pause Init Mark (process weakrefs), start]
721.001: [Pause Init Mark (process weakrefs), 0.401 ms]
721.002: [Concurrent reset 32854K->32983K(34816K), 0.401 ms]
";

const ALL: [&str; 6] = [G1, SAFEPOINTS, REGIONS, LOW_PAUSE, G1_COMMAS, DETAILS];

fn read(log: &str) -> GcLog {
    let found = parse_gc_log(log.as_bytes());
    assert_eq!(found.lines(), log.lines().count());
    found
}

/// Returns the pauses in a log, and asserts that every line was understood.
fn pauses(log: &str) -> Vec<u64> {
    let found = read(log);
    assert_eq!((found.unreadable_lines, &found.examples), (0, &Vec::new()));
    found.pauses.iter().map(|pause| pause.0).collect()
}

#[test]
fn pauses_of_the_form_since_jdk_9() {
    assert_eq!(pauses(G1), [50_000, 1_250_000, 5_123_000, 1_234_567_000]);
    assert_eq!(read(G1).covered_time, Some(Span::from_millis(9_500)));
    assert_eq!(read(G1).pause_lines, 4);
    assert_eq!(pauses(LOW_PAUSE), [4_000, 16_000, 86_000, 12_500_000]);
}

#[test]
fn safepoint_times_replace_gc_pauses() {
    assert_eq!(pauses(SAFEPOINTS), [214_780, 5_064_714]);
    assert_eq!(pauses(REGIONS), [125_500, 6_160_800]);
    assert_eq!(read(REGIONS).covered_time, Some(Span::from_secs(10)), "by the time since the start");
    assert_eq!(pauses(G1_COMMAS), [306_000, 29_212_000]);
    assert_eq!(read(G1_COMMAS).covered_time, Some(Span::from_secs(2)));
    assert_eq!(read(G1_COMMAS).pause_lines, 3, "the pause of the collector was understood too");
}

#[test]
fn pauses_of_the_form_before_jdk_9() {
    let expected =
        [401_000, 400_000, 2_300_000, 123_362_100, 309_358_300, 1_234_567_800, 5_731_720_900, 34_379_636_000];
    let mut expected = expected.to_vec();
    expected.sort();
    assert_eq!(pauses(DETAILS), expected);
    assert_eq!(read(DETAILS).covered_time, Some(Span::from_millis(721_002 - 668_806)));
}

/// A CMS remark with a nested young collection counts as one pause, although it spans two lines.
#[test]
fn a_pause_within_a_pause_is_one() {
    let log = "\
        0.347: [GC[YG occupancy: 24286 K (43008 K)]0.347: [GC0.347: [ParNew: 24286K->9K(43008K), 0.0000496 secs] \
        98052K->9K(138624K), 0.0002310 secs] [Times: user=0.00 sys=0.00, real=0.00 secs] \n\
        0.348: [Rescan (parallel) , 0.0004158 secs]0.348: [weak refs processing, 0.0000188 secs] \
        [1 CMS-remark: 73765K(95616K)] 98052K(138624K), 0.0015702 secs] [Times: user=0.00 sys=0.00, real=0.00 secs] \n";
    assert_eq!(pauses(log), [1_570_200]);
}

/// The collector reports 42 ms, but was then blocked for 3.6 s writing its log. The whole time counts as the
/// pause.
#[test]
fn a_collector_that_cannot_write_its_log_stops_everybody() {
    let entry = |real: &str| {
        format!(
            "1146.367: [GC [PSYoungGen: 4055953K->75873K(4061440K)] 7195725K->3265948K(7271872K), 0.0423520 secs] \
             [Times: user=0.17 sys=1.81, real={real} secs] \n"
        )
    };
    assert_eq!(pauses(&entry("3.69")), [3_685_000_000], "at least this long, for the time is rounded");
    assert_eq!(pauses(&entry("0.05")), [42_352_000], "the rounded time says no more than the exact one");
    let concurrent = "1.0: [GC 1.1: [ParNew[CMS-concurrent-abortable-preclean: 0.036/0.592 secs] \
                      [Times: user=0.62 sys=0.06, real=0.59 secs] \n: 8K->1K(9K), 0.0300000 secs] 9K->2K(20K), 0.0310000 secs] \
                      [Times: user=0.03 sys=0.00, real=0.03 secs] \n";
    assert_eq!(pauses(concurrent), [31_000_000], "the program ran during the preclean phase");
}

#[test]
fn commas_line_ends_and_bare_messages() {
    let windows = G1.replace('\n', "\r\n");
    assert_eq!(pauses(&windows), pauses(G1));
    let commas = "[0,246s][info][gc] GC(3) Pause Young (Allocation Failure) 10M->3M(38M) 6,940ms\n";
    assert_eq!(pauses(commas), [6_940_000]);
    assert_eq!(pauses("GC(3) Pause Young (Allocation Failure) 10M->3M(38M) 6.940ms"), [6_940_000]);
    assert_eq!(pauses("[GC (Allocation Failure)  512K->400K(2M), 0.0007 secs]\n"), [700_000]);
    assert_eq!(
        pauses("[5355ms] GC(0) Pause Remark 1.0ms\n[9355ms] GC(0) Pause Remark 2.0ms\n"),
        [1_000_000, 2_000_000]
    );
    assert_eq!(pauses(""), [0u64; 0]);
}

#[test]
fn each_start_of_the_runtime_may_log_pauses_differently() {
    // The JVM restarts within this log and reports safepoints only afterwards. Pauses from both parts must
    // count.
    let found = read(&format!("{G1}{SAFEPOINTS}"));
    assert_eq!(found.pauses.len(), 4 + 2);
    assert_eq!(found.covered_time, Some(Span::from_millis(9_500 + 200)));
}

#[test]
fn a_pause_whose_stop_was_lost_is_kept_where_it_is_the_longest() {
    let lost = SAFEPOINTS.replacen("Total: 5064714 ns", "Total: 50", 1);
    let found = read(&lost);
    assert_eq!((found.unreadable_lines, found.pauses), (1, vec![Span(214_780), Span(5_123_000)]));
}

#[test]
fn an_entry_that_was_cut_off_swallows_nothing_of_what_follows() {
    let cut = "1.0: [GC (Allocation Failure) [PSYoungGen: 8K->\n";
    let found = read(&format!("{cut}{G1}"));
    assert_eq!((found.unreadable_lines, found.pauses.len()), (1, 4), "{:?}", found.examples);
    let found = read(&format!("{cut}{}", "nothing that belongs here\n".repeat(3)));
    assert_eq!((found.unreadable_lines, found.other_lines), (1, 3));
}

#[test]
fn a_log_of_dates_covers_what_lies_between_them() {
    let log = "2021-10-08T23:59:59.000-0600: [GC (Allocation Failure) 9K->1K(9K), 0.001 secs]\n\
               2021-10-09T06:00:01.500+0000: [GC (Allocation Failure) 9K->1K(9K), 0.001 secs]\n";
    assert_eq!(read(log).covered_time, Some(Span::from_millis(2_500)));
    assert_eq!(read(log.lines().next().expect("a line")).covered_time, None, "one stamp covers nothing");
}

/// A full collection's pause is still found if a class histogram with unbalanced brackets, such as `[C`,
/// interrupts its entry.
#[test]
fn a_histogram_within_a_full_collection_hides_nothing() {
    let log = "\
7.000: [Full GC (System.gc()) 7.000: [Class Histogram (before full gc):
 num     #instances         #bytes  class name
----------------------------------------------
   1:         90000        9000000  [C
   2:         20000        1600000  [[Ljava.lang.Object;
Total        110000       10600000
, 1.5000000 secs]
8.500: [CMS: 420K->200K(800K), 28.0000000 secs] 430K->200K(900K), [Metaspace: 60K->60K(110K)], 30.0000000 secs] [Times: user=30.00 sys=0.00, real=30.00 secs]
40.000: [GC (Allocation Failure) 40.000: [ParNew: 90K->9K(100K), 0.0400000 secs] 290K->210K(900K), 0.0420000 secs]
";
    assert_eq!(pauses(log), [42_000_000, 30_000_000_000]);
}

/// Heap dumps logged before and after a full collection count towards its pause, because threads stay
/// stopped.
#[test]
fn dumps_around_a_full_collection_are_a_part_of_the_stop() {
    let classic = "\
7.000: [Heap Dump (before full gc): Dumping heap to java_pid7.hprof ...
, 20.0000000 secs]27.000: [Full GC (Ergonomics) [PSYoungGen: 8K->0K(9K)] 14K->5K(18K), 1.5000000 secs] [Times: user=4.00 sys=0.12, real=1.50 secs]
28.500: [Class Histogram (after full gc):
   1:         90000        9000000  [C
, 0.5000000 secs]
40.000: [GC (Allocation Failure) [PSYoungGen: 8K->1K(9K)] 9K->2K(20K), 0.0120000 secs]
";
    let unified = "\
[27.000s][info ][gc             ] GC(3) Heap Dump (before full gc) 20000.000ms
[27.000s][info ][gc,start       ] GC(3) Pause Full (Ergonomics)
[28.500s][info ][gc             ] GC(3) Pause Full (Ergonomics) 14M->5M(18M) 1500.000ms
[28.500s][trace][gc,classhisto,start] GC(3) Class Histogram (after full gc)
[28.500s][trace][gc,classhisto  ] GC(3)    1:         90000        9000000  [C (java.base@17)
[29.000s][trace][gc,classhisto  ] GC(3) Class Histogram (after full gc) 500.000ms
[40.000s][info ][gc             ] GC(4) Pause Young (Allocation Failure) 9M->2M(20M) 12.000ms
";
    for log in [classic, unified] {
        assert_eq!(pauses(log), [12_000_000, 22_000_000_000], "{log}");
    }
    // G1 logs the class histogram inside the pause, so its time must not be added again.
    let within = "\
[7.000s][info ][gc,start        ] GC(3) Pause Full (System.gc())
[8.000s][trace][gc,classhisto   ] GC(3) Class Histogram (before full gc) 1000.000ms
[9.000s][info ][gc              ] GC(3) Pause Full (System.gc()) 14M->5M(18M) 2000.000ms
";
    assert_eq!(pauses(within), [2_000_000_000]);
}

#[test]
fn entries_with_the_number_of_their_collection() {
    let log = "\
2022-08-01T17:16:33.170+0000: 0.169: #0: [GC (Allocation Failure) 2022-08-01T17:16:33.171+0000: 0.170: #0: [ParNew: 8678K->1081K(9792K), 0.0088699 secs] 8678K->8064K(31680K), 0.0106548 secs] [Times: user=0.02 sys=0.00, real=0.01 secs]
2022-08-01T17:16:33.200+0000: 0.199: #2: [CMS-concurrent-mark-start]
2022-08-01T17:16:33.213+0000: 0.212: #2: [CMS-concurrent-mark: 0.005/9.013 secs] [Times: user=0.01 sys=0.01, real=9.02 secs]
2022-08-01T17:16:33.230+0000: 0.229: #2: [GC (CMS Final Remark) [YG occupancy: 1868 K (9792 K)]2022-08-01T17:16:33.230+0000: 0.230: #2: [Rescan (parallel) , 0.0007821 secs]2022-08-01T17:16:33.231+0000: 0.231: #2: [weak refs processing, 0.0004025 secs][1 CMS-remark: 41674K(42048K)] 43542K(51840K), 1.2500000 secs] [Times: user=0.01 sys=0.00, real=1.25 secs]
";
    assert_eq!(pauses(log), [10_654_800, 1_250_000_000]);
}

/// A concurrent phase logged in the middle of a pause's entry is ignored, even if it lasts longer than the
/// pause.
#[test]
fn a_concurrent_phase_is_not_a_pause() {
    let log = "\
70.873: [GC pause (G1 Humongous Allocation) (young)70.887: [GC concurrent-root-region-scan-end, 9.0157002 secs]
70.887: [GC concurrent-mark-start]
, 0.0470136 secs]
   [Parallel Time: 23.4 ms, GC Workers: 10]
      [GC Worker Start (ms): Min: 70887.8, Avg: 70887.9, Max: 70888.0, Diff: 0.2]
400.737: [GC remark 400.737: [Finalize Marking, 0.0008144 secs] 400.745: [Unloading, 0.0904835 secs], 0.1005220 secs]
";
    assert_eq!(pauses(log), [47_013_600, 100_522_000]);
}

/// Stalls of single threads are counted in addition to stop-the-world pauses.
#[test]
fn a_thread_that_waits_for_memory_stands_still() {
    let log = format!(
        "{SAFEPOINTS}\
[112.400s][info][gc          ] Allocation Stall (order-worker-1) 11800.250ms
[112.410s][info][gc          ] Relocation Stall (Backend {{1}}) 0.720ms
[112.420s][info][gc,stats    ]   9000 of 10000 ms ( 90.0%): order-worker-2
[112.420s][info][gc,stats    ]   2129 of 23607 ms (  9.0%): order-worker-3
[112.420s][info][gc,stats    ]  11129 of 23607 ms ( 47.0%): <total>
[112.500s][info][gc          ] Allocation Stall (order-worker-1)
"
    );
    let found = read(&log);
    let longest: Vec<u64> = found.pauses.iter().rev().map(|pause| pause.0).collect();
    assert_eq!(longest, [11_800_250_000, 9_000_000_000, 5_064_714, 720_000, 214_780]);
    assert_eq!((found.unreadable_lines, found.examples[0].0), (1, found.lines()));
}

/// A line gives the same result after a container runtime or log shipper has wrapped it.
#[test]
fn lines_wrapped_by_log_shippers_are_read() {
    let unified = "[9.505s][info][gc] GC(2) Pause Full (System.gc()) 200M->20M(256M) 1234.500ms";
    let classic = "9.505: [Full GC (System.gc()) 200K->20K(256K), 1.2345000 secs]";
    for line in [unified, classic] {
        let quoted = serde_json::to_string(&format!("{line}\n")).expect("a text can be quoted");
        for carried in [
            format!("app-1  | {line}"),
            format!("2025-03-01T10:00:00.123456789Z stdout F {line}"),
            format!("2025-03-01T10:00:00.123456789Z {line}"),
            format!("[pod/orders-7d9/app] {line}"),
            format!("Mar  1 10:00:00 host java[7]: {line}"),
            format!("{{\"log\":{quoted},\"stream\":\"stdout\",\"time\":\"2025-03-01T10:00:00.123456789Z\"}}"),
            format!(
                "{{\"@timestamp\":\"2025-03-01T10:00:00.123Z\",\"message\":{quoted},\"host\":{{\"name\":\"a\"}}}}"
            ),
        ] {
            let shipped = format!("{carried}\nan order of 3 pieces took 12 ms\n{carried}\n");
            assert_eq!(pauses(&shipped), [1_234_500_000; 2], "{carried}");
        }
    }
}

/// Interleaved application lines, which have a date but no uptime, are not mistaken for a restart.
#[test]
fn lines_of_the_program_do_not_begin_a_new_run() {
    let with = |line: &str| SAFEPOINTS.lines().map(|log| format!("{log}\n{line}\n")).collect::<String>();
    let found = read(&with("2025-03-01 10:00:00.123 INFO Started"));
    assert_eq!((found.pauses.len(), found.covered_time), (2, Some(Span::from_millis(200))));
}

#[test]
fn stops_that_other_programs_report() {
    for (log, expected) in [
        (
            "gc 7 @1.234s 2%: 0.021+1.9+0.15 ms clock, 0.08+0.94/1.9/2.9+0 ms cpu, 4->4->1 MB, 5 MB goal, 4 P",
            &[21_000, 150_000][..],
        ),
        (
            "[2025-03-01T10:00:00,123][WARN ][o.e.m.j.JvmGcMonitorService] [node-1] [gc][old][3514][12] duration [1.2m], \
             collections [1]/[1.2m], total [1.2m]/[3m], memory [3.9gb]->[1.2gb]/[4gb], all_pools {[young] [1mb]->[2mb]/[3mb]}",
            &[72_000_000_000],
        ),
        (
            "{\"type\": \"server\", \"timestamp\": \"2025-03-01T10:00:00,123Z\", \"level\": \"WARN\", \"component\": \
             \"o.e.m.j.JvmGcMonitorService\", \"message\": \"[gc][3514] overhead, spent [7.2s] collecting in the last [7.9s]\" }",
            &[7_200_000_000],
        ),
        (
            "2025-03-01 10:00:00,123 WARN util.JvmPauseMonitor: Detected pause in JVM or host machine (eg GC): pause of \
             approximately 12345ms",
            &[12_345_000_000],
        ),
        (
            "<GC: 2 82.873346 2 424 32 64645320 0 107544576 0 0 13369344 3343624 11012320 268435456 9441152 9441152 9441280 0.354584 >",
            &[354_584_000],
        ),
        (
            r#"<exclusive-end id="9" timestamp="2025-03-01T10:00:00.123" durationms="1255.650" />"#,
            &[1_255_650_000],
        ),
    ] {
        assert_eq!(pauses(log), expected, "{log}");
    }
}

#[test]
fn what_looks_like_a_stop_and_is_in_no_known_form_is_counted() {
    let log =
        "WARN the virtual machine was suspended for 12 s\nINFO an order took 12 s\nJVM paused for 7ms\n";
    let found = read(log);
    assert_eq!((found.unreadable_lines, found.other_lines, found.pauses.len()), (2, 1, 0));
    assert_eq!(found.examples[1], (3, "JVM paused for 7ms".to_owned()));
}

#[test]
fn what_is_cut_off_is_not_understood() {
    for (log, lines) in [
        ("[1.005s][info][gc] GC(0) Pause Young (Normal) (G1 Evacuation Pause) 24M->4M(256M) 5.1\n", 1),
        ("[1.005s][info][gc] GC(0) Pause Young (Normal) (G1 Evacuation Pause) 24M->4M(256M)\n", 1),
        ("[0.500s][info][safepoint] Safepoint \"Cleanup\", Time since last: 1 ns, Reaching safep\n", 1),
        ("[0.500s][info][safepoint] Safepoint \"Cleanup\", Time since last: 1 ns, Total: 21", 1),
        ("1.0: Total time for which application threads were stopped: 0.00\n", 1),
        ("1.0: [GC (Allocation Failure) [PSYoungGen: 328070K->55019K(503808K)] 649122K->\n", 1),
        (
            "1.0: [GC (Allocation Failure) [PSYoungGen: 8K->\n2.0: [Full GC (Ergonomics) 9K->1K(9K), 0.1 secs]\n",
            1,
        ),
        ("1.0: [GC (Allocation Failure) 9K->1K(9K), 0.1 se]\n", 1),
        ("1.0: [Pause Init Mark, 0.4", 1),
        ("1.0: [GC (Allocation Failure) 9K->1K(9K), 99999999.0 secs]\n", 1),
    ] {
        let found = read(log);
        assert_eq!(found.unreadable_lines, lines, "{log}{:?}", found.examples);
        assert_eq!(found.examples.len(), lines.min(3));
    }
}

#[test]
fn examples_are_few_and_short() {
    let found = read(&"stopped for 3 s\n".repeat(2_000));
    assert_eq!(found.examples.len(), 3);
    assert_eq!(found.examples[2].0, 3);
    let long = read(&format!("stopped for 3 s {}", "é".repeat(100_000)));
    assert!(long.examples[0].1.chars().count() <= 101);
}

/// Text that may stand before and after a line.
const COLOURS: [(&str, &str); 5] = [
    ("", ""),
    ("\x1b[32m", "\x1b[0m"),
    ("\x1b[1;31m", "\x1b(B\x1b[m\x1b[K"),
    ("#033[32m", "#033[0m"),
    ("\0\0\u{feff}", ""),
];

#[test]
fn a_pause_is_found_wherever_an_export_has_put_it() {
    let [short, long] = ["5.000", "12345.678"]
        .map(|ms| format!("[1.000s][info][gc] GC(0) Pause Full (System.gc()) 24M->4M(256M) {ms}ms"));
    for log in [
        format!("{long}\r{short}\r"),
        format!("{long}{short}"),
        format!("{long}\n{short}").replace(' ', "\u{a0}"),
        format!("{long} {short}"),
        format!("time,message,host\n1,\"{long}\",a\n2,\"{short}\",a\n"),
        format!("{{\"message\":\"{long}\\n\\u001b[32m{short}\\u001b[0m\"}}"),
    ] {
        let found = parse_gc_log(log.as_bytes());
        assert_eq!(
            (found.pauses, found.unreadable_lines),
            (vec![Span(5_000_000), Span(12_345_678_000)], 0),
            "{log}"
        );
    }
    assert_eq!(read(&format!("{short}\n12.3s\n")).unreadable_lines, 1, "a list was appended");
    for damaged in [long.replace(" 24M", "\n24M"), long.replace("Pause ", "Pause\t")] {
        assert_eq!(read(&damaged).unreadable_lines, 1, "{damaged}");
    }
}

/// Applies random character edits to a log line.
fn mutated(line: &str, edits: &[(prop::sample::Index, u8, char)]) -> String {
    let mut letters: Vec<char> = line.chars().collect();
    for (index, edit, letter) in edits {
        if letters.is_empty() {
            break;
        }
        let at = index.index(letters.len());
        match edit {
            0 => letters.truncate(at),
            1 => letters[at] = *letter,
            2 => letters.insert(at, *letter),
            3 => {
                letters.remove(at);
            }
            4 => letters = letters.split_off(at),
            5 => letters.rotate_left(at),
            _ => {}
        }
    }
    letters.into_iter().collect()
}

fn edits() -> impl Strategy<Value = Vec<(prop::sample::Index, u8, char)>> {
    let letters =
        prop::sample::select("[](){}:,.-+ 0199999sm\r\n\t\u{0}éGCPause".chars().collect::<Vec<char>>());
    prop::collection::vec((any::<prop::sample::Index>(), 0..8u8, letters), 0..4)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 500, rng_seed: RngSeed::Fixed(34), failure_persistence: None, ..ProptestConfig::default() })]

    /// In a log of randomly mutated lines, the parser counts every line. It never finds more
    /// pauses than there are pause lines and unreadable lines.
    #[test]
    fn mutated_lines(picks in prop::collection::vec((any::<prop::sample::Index>(), edits()), 40)) {
        let lines: Vec<&str> = ALL.iter().flat_map(|log| log.lines()).collect();
        let mut log = picks.iter().map(|(pick, edits)| mutated(lines[pick.index(lines.len())], edits)).collect::<Vec<_>>().join("\n");
        log.push('\n');
        let found = parse_gc_log(log.as_bytes());
        prop_assert!(found.lines() >= log.split_terminator('\n').count());
        prop_assert_eq!(found.lines(), found.pause_lines + found.other_lines + found.unreadable_lines);
        prop_assert_eq!(found.examples.len(), found.unreadable_lines.min(3));
        // An unreadable line may still yield a pause, because the readable part of a truncated entry is kept.
        prop_assert!(found.pauses.len() <= found.pause_lines + found.unreadable_lines);
        prop_assert!(found.pauses.is_sorted());
        prop_assert!(found.pauses.iter().all(|pause| *pause <= Span::from_secs(86_400)));
    }

    /// The pauses of a log do not depend on its line ends, on colours, or on what a tool puts around each line.
    #[test]
    fn the_way_a_log_was_saved_changes_nothing(
        log in prop::sample::select(&ALL[..]),
        ends in prop::collection::vec(prop::sample::select(&["\n", "\r", "\r\n", "\r\r\n", " \n"][..]), 1..4),
        colours in prop::collection::vec(prop::sample::select(&COLOURS[..]), 1..4),
    ) {
        let lines = log.lines().zip(ends.iter().cycle()).zip(colours.iter().cycle());
        let saved: String = lines.map(|((line, end), (on, off))| format!("{on}{line}{off}{end}")).collect();
        prop_assert_eq!(parse_gc_log(saved.as_bytes()), read(log));
    }

    /// The parser counts every line of random bytes, and does not panic on a log that is cut in the middle of
    /// a character.
    #[test]
    fn any_bytes(bytes in prop::collection::vec(any::<u8>(), 0..400), from in 0..2_000usize, to in 0..2_000usize) {
        let found = parse_gc_log(&bytes);
        let ends = bytes.iter().filter(|byte| **byte == b'\n').count();
        let last = usize::from(bytes.last().is_some_and(|byte| *byte != b'\n'));
        let returns = bytes.iter().filter(|byte| **byte == b'\r').count();
        prop_assert!((ends + last..=ends + last + returns).contains(&found.lines()));
        let whole = ALL.concat();
        let mut torn = whole.as_bytes()[from.min(to)..from.max(to)].to_vec();
        torn.extend(&bytes);
        parse_gc_log(&torn);
    }
}
