package org.lockspring.autoconfigure.internal.check;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

import org.lockspring.internal.report.Mistakes;
import org.lockspring.internal.report.StartCheck;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;

/** Runs every {@link StartCheck}, and stops the start once for all their mistakes. */
public record StartChecks(ListableBeanFactory beans) implements SmartInitializingSingleton, AopInfrastructureBean {

	@Override
	public void afterSingletonsInstantiated() {
		List<StartCheck> checks = new ArrayList<>(this.beans.getBeansOfType(StartCheck.class, false, false).values());
		// A misspelled property can cause any other mistake
		checks.sort(Comparator.comparing((check) -> !(check instanceof PropertyCheck)));
		Mistakes mistakes = new Mistakes();
		mistakes.checkEach(checks, (check) -> check.check(mistakes));
		mistakes.finish();
	}

}
