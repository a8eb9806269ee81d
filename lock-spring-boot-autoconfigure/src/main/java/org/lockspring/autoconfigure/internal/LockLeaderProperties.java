package org.lockspring.autoconfigure.internal;

import java.time.Duration;
import java.util.List;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;

/**
 * The properties of leader elections.
 *
 * @param participation Whether this instance takes part in elections. With 'auto', it
 * stays out of those whose work it cannot do.
 * @param excluded Names of the elections that this instance stays out of.
 * @param firstElectionTimeout How long calls wait for an election's first result, counted
 * from its start, from 0s to 1h.
 * @since 0.1.0
 */
@ConfigurationProperties("lock.leader")
public record LockLeaderProperties(@DefaultValue("auto") Participation participation,
		@DefaultValue List<String> excluded,
		@DefaultValue("10s") Duration firstElectionTimeout) implements AopInfrastructureBean {

	public LockLeaderProperties {
		excluded = excluded.stream().filter(StringUtils::hasText).map(String::strip).toList();
		Assert.isTrue(!firstElectionTimeout.isNegative() && firstElectionTimeout.compareTo(Duration.ofHours(1)) <= 0,
				"lock.leader.first-election-timeout must be between 0s and 1h");
	}

	/** Whether an instance takes part in elections. */
	public enum Participation {

		/** Unless all work of the election is scheduled, and is not scheduled here. */
		AUTO,

		/** In every election that is not excluded. */
		ALWAYS,

		/** In none. */
		NEVER

	}

}
