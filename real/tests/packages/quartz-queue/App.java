import org.quartz.*;
import org.quartz.impl.StdSchedulerFactory;

/** A node of a Quartz cluster with a job in every minute. */
public class App implements Job {
    @Override
    public void execute(JobExecutionContext context) throws JobExecutionException {
        long minute = context.getScheduledFireTime().getTime() / 60_000;
        System.out.println("start minute " + minute);
        try {
            Thread.sleep(2000);
        } catch (InterruptedException interrupted) {
            throw new JobExecutionException(interrupted);
        }
        System.out.println("fired minute " + minute);
    }

    public static void main(String[] args) throws SchedulerException {
        Scheduler scheduler = StdSchedulerFactory.getDefaultScheduler();
        JobDetail job = JobBuilder.newJob(App.class).withIdentity("report").requestRecovery().build();
        Trigger trigger = TriggerBuilder.newTrigger().withIdentity("report")
            .withSchedule(CronScheduleBuilder.cronSchedule("10 * * * * ?")).build();
        try {
            scheduler.scheduleJob(job, trigger);
        } catch (JobPersistenceException exists) {
            System.out.println("another node has stored the job");
        }
        scheduler.start();
    }
}
