package io.mirach.admin.backup.work;

import io.mirach.model.Printable;

/**
 * Names a job while it runs.
 *
 * @param subject has one job at a time
 * @param lane a worker runs only so many jobs of one
 * @param attempt tells the jobs of a subject apart: logged for a backup, else random
 */
public record JobId(String subject, String lane, long attempt) {
    public JobId {
        Printable.check("a job's subject", subject, 200);
        Printable.check("a job's lane", lane, 200);
    }
}
