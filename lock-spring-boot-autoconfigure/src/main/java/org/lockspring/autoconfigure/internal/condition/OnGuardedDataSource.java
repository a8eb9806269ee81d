package org.lockspring.autoconfigure.internal.condition;

import javax.sql.DataSource;

import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;

/**
 * Matches if there is a primary data source, or if a property names the guarded one.
 */
public class OnGuardedDataSource extends AnyNestedCondition {

	OnGuardedDataSource() {
		super(ConfigurationPhase.REGISTER_BEAN);
	}

	@ConditionalOnSingleCandidate(DataSource.class)
	static class SingleCandidate {

	}

	@ConditionalOnBean(DataSource.class)
	@ConditionalOnText("lock.fencing.jdbc.data-source")
	static class Named {

	}

}
