package org.lockspring.once;

/**
 * How the work of one method is done once.
 *
 * @param name the key as it is declared, with <code>{}</code> for each part that depends
 * on the call
 * @param periods the periods
 * @param repeatFailed whether a run that has failed or crashed is repeated
 * @param fromNextTick whether the period is left out in which an instance with the job
 * starts for the first time
 * @since 0.1.0
 */
public record OnceJob(String name, RunPeriods periods, boolean repeatFailed, boolean fromNextTick) {

}
