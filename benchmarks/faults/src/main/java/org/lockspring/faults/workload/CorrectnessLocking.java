package org.lockspring.faults.workload;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.core.LockTemplate;
import org.lockspring.leader.LeaderElection;
import org.springframework.stereotype.Component;

/**
 * What this library is for.
 */
@Component("correctness")
public class CorrectnessLocking implements Locking {

	private final Map<String, LeaderElection> elections = new ConcurrentHashMap<>();

	private final LockTemplate template;

	CorrectnessLocking(LockTemplate template) {
		this.template = template;
	}

	@Override
	@DistributedLock(key = "#keys", mode = LockMode.CORRECTNESS)
	public void run(List<String> keys, Body body) throws Exception {
		body.run(new LockedByAnnotation());
	}

	@Override
	@DistributedLock(key = "#key", mode = LockMode.CORRECTNESS, minHold = "${faults.min-hold:600ms}", waitTime = "0",
			onBusy = OnBusy.SKIP)
	public void runOnce(String key, Body body) throws Exception {
		body.run(new LockedByAnnotation());
	}

	// An annotation would fail the startup on stores without shared locks
	@Override
	public void share(String key, Body body) throws Exception {
		this.template.execute(LockRequest.of(key).withMode(LockMode.EFFICIENCY).withShared(true), (lease) -> {
			body.run(new LockedByAnnotation());
			return true;
		});
	}

	@Override
	public boolean lead(String key, Body body) throws Exception {
		return this.elections.computeIfAbsent(key, this::join).<Boolean, Exception>executeInterruptibly((lease) -> {
			body.run(new Leading());
			return true;
		}).isPresent();
	}

	private LeaderElection join(String key) {
		LeaderElection election = new LeaderElection(LockRequest.of(key).withMode(LockMode.CORRECTNESS), this.template,
				(event) -> {
				});
		election.start();
		return election;
	}

	@Override
	public void resign() {
		this.elections.values().forEach(LeaderElection::stop);
		this.elections.clear();
	}

}
