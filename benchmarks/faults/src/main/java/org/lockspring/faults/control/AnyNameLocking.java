package org.lockspring.faults.control;

import java.util.List;

import org.lockspring.LockHolder;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.NamedLocks;

import org.springframework.context.annotation.Lazy;
import org.springframework.stereotype.Component;

/** Our named locks, but a user releases the lock under the name of whoever holds it. */
@Lazy
@Component("control-any-name")
class AnyNameLocking extends TemplateLocking {

	private final NamedLocks locks;

	AnyNameLocking(LockTemplate template, LockBackends backends) {
		super(template);
		this.locks = new NamedLocks(backends, new LockSettings("faults"), List.of()) {

			@Override
			public boolean release(String key, String name) {
				return super.release(key, template.findHolder(key).map(LockHolder::name).orElse(name));
			}

		};
	}

	@Override
	public NamedLocks named(NamedLocks configured) {
		return this.locks;
	}

}
