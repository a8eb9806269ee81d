package org.lockspring.once.internal;

/**
 * How the work of one method is done once.
 *
 * @param name equal for jobs whose keys can be equal. Up to the first <code>{}</code>,
 * which stands for a part that depends on the call, it is the key
 * @param periods the periods
 * @param repeatFailed whether a run that has failed or crashed is repeated
 * @param fromNextTick whether the period is left out in which an instance with the job
 * starts for the first time
 */
public record OnceJob(String name, RunPeriods periods, boolean repeatFailed, boolean fromNextTick) {

}
